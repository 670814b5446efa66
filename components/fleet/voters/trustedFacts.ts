/**
 * Some nodes cannot be probed, such as a Mac, so a run has to ask other hosts whether they are alive or lead. This
 * chooses whose answers count: the voters', because a worker may be a stranger's machine. Pure.
 * Example: the rented gpu-1 says that the old leader still runs, and no voter does. The run ignores it.
 * Rules: components/fleet/leader/README.md
 */

import { type Facts } from "../../host/facts";
import { ownVoters, type StackPlan, voterFactsOf } from "./voterFacts";

declare const isTrusted: unique symbol;

/** Has the facts of the voters that answer. Only in a stack without voters of its own does it have those of all hosts. */
export type TrustedFacts = ReadonlyMap<string, Facts | undefined> & { readonly [isTrusted]: true };

export function trustedFactsOf(
  plan: StackPlan,
  seen: ReadonlyMap<string, Facts | undefined>,
): TrustedFacts {
  return (ownVoters(plan).length > 0 ? voterFactsOf(plan, seen) : seen) as TrustedFacts;
}

export function trustedFactsAmong(
  plan: StackPlan,
  hosts: readonly { readonly name: string; readonly facts?: Facts | undefined }[],
): TrustedFacts {
  return trustedFactsOf(plan, new Map(hosts.map(({ name, facts }) => [name, facts])));
}
