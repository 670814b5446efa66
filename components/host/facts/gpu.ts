/** Judges whether a host has the working GPUs that its entry lists, and what its jobs need. Pure. */

import * as z from "zod";
import { count, list, text } from "../../shared/untrusted";

/** Describes what payload/agent/machine/gpu.py reports. It is absent if the probe did not ask. */
export const gpuFact = z
  .object({
    expected: count,
    /** This is null if nvidia-smi gave no list. */
    found: count.nullable(),
    error: text(300).nullable(),
  })
  .optional();

/** Describes what a run has found out about the torch in use. It is absent without a torch or a working driver. */
export const torchFact = z
  .object({
    /** False if torch has not been checked with this venv and driver. */
    isChecked: z.boolean(),
    /** Says why torch cannot use the GPU or NumPy, with the remedy. */
    problem: text(400).nullable(),
  })
  .nullish();

const packages = list(text(64), 16).optional();

/** Names the packages that the deployed programs import and the venv lacks, by kind of work. */
export const lackedPackages = z.object({ training: packages, selfplay: packages, loop: packages });

type GpuFact = z.infer<typeof gpuFact>;

export interface GpuStatus {
  readonly expected: number;
  readonly found: number | null;
  /** This is null if all GPUs work. */
  readonly problem: string | null;
}

export function gpuStatus(fact: GpuFact): GpuStatus | undefined {
  if (fact === undefined) return undefined;
  const { expected, found, error } = fact;
  const tooFew = `nvidia-smi finds ${found ?? 0}, the inventory lists ${expected}`;
  return { expected, found, problem: error ?? ((found ?? 0) < expected ? tooFew : null) };
}

export const GPU_REMEDY =
  "reboot the host or repair its driver, replace a rental, or correct gpu in the inventory";

/** Returns the recap's note about a GPU problem, or none if nothing is wrong. */
export function gpuNotes(fact: GpuFact): string[] {
  const problem = gpuStatus(fact)?.problem;
  return problem ? [`GPU: ${problem}; ${GPU_REMEDY}`] : [];
}
