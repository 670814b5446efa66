/** Which hosts' checkouts have known faults of the team's code, and how a stack remembers them. Pure. */

import * as z from "zod";
import { type Outputs } from "../../fleet/common/record";
import { type Facts } from "../../host/facts";
import { codeFaultsFact } from "../../host/facts/codeFaults";
import { text } from "../../shared/untrusted";

export interface CheckoutFaults {
  /** The commit; null where the folder is not in a git repository. */
  readonly commit: string | null;
  /** IDs of `FAULT_SIGNS`. */
  readonly faults: readonly string[];
}

/** The checkouts by host. A host whose code is unknown is left out. */
export type Checkouts = ReadonlyMap<string, CheckoutFaults>;

/** An entry of the output `codeFaults`. */
export interface FaultyCode extends CheckoutFaults {
  readonly hosts: readonly string[];
}

export function checkoutOf(facts: Facts | undefined): CheckoutFaults | undefined {
  return facts?.codeFaults && { commit: facts.source?.commit ?? null, faults: facts.codeFaults };
}

/** Groups the hosts that have the same commit and the same faults. Hosts without a fault are left out. */
export function faultyCode(checkouts: Checkouts): FaultyCode[] {
  const groups = new Map<string, CheckoutFaults & { hosts: string[] }>();
  for (const [host, { commit, faults }] of [...checkouts].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (faults.length === 0) continue;
    const key = JSON.stringify([commit, faults]);
    groups.getOrInsert(key, { commit, faults, hosts: [] }).hosts.push(host);
  }
  return [...groups.values()];
}

/**
 * Returns whether the fleet's set of faults has changed. Other commits and other hosts alone are no change.
 * @param last the checkouts with faults that the last `up` has left
 * @param before the checkouts when this run began
 */
export function haveFaultsChanged(last: Checkouts, before: Checkouts, now: Checkouts): boolean {
  const faultsIn = (all: Checkouts): string =>
    [...new Set([...all.values()].flatMap(({ faults }) => faults))].sort().join();
  if (faultsIn(last) !== faultsIn(now)) return true;
  // A host that is stuck on old code keeps a fixed fault in the set, and must not hide its return in a new commit.
  const reported = new Set([...last.values()].map(({ commit }) => commit));
  return [...now].some(([host, { commit, faults }]) => {
    const had = before.get(host)?.faults ?? faults;
    return !reported.has(commit) && faults.some((id) => !had.includes(id));
  });
}

const stored = z
  .array(
    z.object({ commit: text(64).nullable(), faults: codeFaultsFact, hosts: z.array(text(128)) }),
  )
  .catch([]);

/** Reads what the last run has found. Faults that this version does not know are left out. */
export function rememberedCheckouts(outputs: Outputs): Map<string, CheckoutFaults> {
  return new Map(
    stored
      .parse(outputs["codeFaults"])
      .flatMap(({ hosts, ...checkout }) => hosts.map((host) => [host, checkout] as const)),
  );
}
