import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type Facts } from "../facts";
import { abridged, type Note } from "./note";

/** `prepare` reports the same text about a venv that it has just built: payload/agent/python/runtime.py. */
export const NO_TORCH = abridged(
  "has a GPU and training enabled, but its Python has no torch",
  ": add it to p2p:requirements, or set venv_activate",
);

/** Returns why jobs will fail on a host whose daemon is healthy. These are notes, not failures. */
export function jobWarnings(host: Pick<DeployHostPlan, "trains">, facts: Facts): Note[] {
  const lacksTorch = host.trains === true && facts.jobs.hasTorch === false;
  // Of a venv that is going to be replaced, `prepare` reports the new one's.
  const problem = facts.jobs.changes.length === 0 ? facts.torch?.problem : null;
  return [...(lacksTorch ? [NO_TORCH] : []), ...(problem ? [{ text: problem }] : [])];
}

/** Returns why no job can train with the venv in use, or undefined if nothing is known against it. */
export function whyNoTraining({
  jobs,
  torch,
}: Partial<Pick<Facts, "jobs" | "torch">>): string | undefined {
  const lacksTorch = jobs?.hasTorch === false && jobs.needsTorch !== false;
  return lacksTorch ? NO_TORCH.text : (torch?.problem ?? undefined);
}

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
