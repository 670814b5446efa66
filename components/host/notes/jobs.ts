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

/** Warns in `fleet status` that torch is unchecked. A run makes the check instead. */
export function uncheckedTorch({ torch }: Pick<Facts, "torch">): string[] {
  return torch?.isChecked === false ? ["torch was not checked with this GPU driver: run up"] : [];
}
