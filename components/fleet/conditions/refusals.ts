/** Says why a host's `prepare` is certain to fail. payload/agent/facts/refusals.py runs the checks. Pure. */

import { type Facts } from "../../host/facts";
import { type PrepareSpec } from "../../host/spec";

/** Returns the reasons, each with its remedy. */
export function refusalsOf(spec: PrepareSpec, facts: Facts | undefined): string[] {
  if (spec.state === "absent") return [];
  // A file that yields to the team's own is never replaced, whatever is in its place.
  const kept = spec.files.filter(({ yields }) => yields).map(({ path }) => path);
  return (facts?.refusals ?? []).filter(({ step }) => !kept.includes(step)).map(({ text }) => text);
}
