import { type Facts } from "../facts";
import { type Note } from "./note";

/** Returns why torch will fail on a host whose daemon is healthy. This is a note, not a failure. */
export function torchWarnings({ jobs, torch }: Facts): Note[] {
  // Of a venv that is going to be replaced, `prepare` reports the new one's.
  return jobs.changes.length === 0 && torch?.problem ? [{ text: torch.problem }] : [];
}

/** Names each missing package once, for a sentence. It is empty if none is missing. */
export const packageNames = (byWork: readonly (readonly string[] | undefined)[]): string =>
  [...new Set(byWork.flatMap((packages) => packages ?? []))].sort().join(", ");

/** Names, for `fleet status`, a CPU quota of at most half of the cores by which jobs size themselves. */
export function cpuQuotaWarnings({ cores, cpuQuota }: Pick<Facts, "cores" | "cpuQuota">): string[] {
  if (!cpuQuota || cpuQuota > cores / 2) return [];
  return [
    `its CPU quota is ${cpuQuota} of the ${cores} cores that jobs see; OMP_NUM_THREADS in its p2p_env limits their threads`,
  ];
}

/** Warns in `fleet status` that torch is unchecked. A run makes the check instead. */
export function uncheckedTorch({ torch }: Pick<Facts, "torch">): string[] {
  return torch?.isChecked === false
    ? ["torch was not checked with this GPU driver and NumPy: run up"]
    : [];
}
