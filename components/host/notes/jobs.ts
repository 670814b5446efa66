import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type Facts } from "../facts";

/** `prepare` reports the same text about a venv that it has just built: host/runtime.py. */
export const NO_TORCH =
  "has a GPU and training enabled, but its Python has no torch: add it to p2p:requirements, or set venv_activate";

/** Why jobs will fail on a host whose daemon is healthy. These are notes, not failures. */
export function jobWarnings(host: Pick<DeployHostPlan, "trains">, facts: Facts): string[] {
  return host.trains === true && facts.jobs.hasTorch === false ? [NO_TORCH] : [];
}
