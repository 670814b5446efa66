/** Whether a host has the working GPUs that its entry lists. Pure. */

import * as z from "zod";
import { count, text } from "../../untrusted";

/** What payload/agent/facts/gpu.py reports; absent where the probe did not ask. */
export const gpuFact = z
  .object({
    expected: count,
    /** null: nvidia-smi gave no list. */
    found: count.nullable(),
    error: text(300).nullable(),
  })
  .optional();

/** What a run has found out about the torch in use. Absent without a torch or a working driver. */
export const torchFact = z
  .object({
    /** false: not for this venv and driver. */
    isChecked: z.boolean(),
    /** Why it cannot use the GPU, with the remedy. */
    problem: text(400).nullable(),
  })
  .nullish();

type GpuFact = z.infer<typeof gpuFact>;

export interface GpuStatus {
  readonly expected: number;
  readonly found: number | null;
  /** null: all of them work. */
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

/** For the recap; empty if nothing is wrong. */
export function gpuNotes(fact: GpuFact): string[] {
  const problem = gpuStatus(fact)?.problem;
  return problem ? [`GPU: ${problem}; ${GPU_REMEDY}`] : [];
}
