/** Chooses the hosts that are trusted to report on a node that cannot be probed, such as a Mac. Pure. */

import { type Facts } from "../../host/facts";
import { ownVoters, type StackPlan, voterFactsOf } from "./voterFacts";

declare const ofWitnesses: unique symbol;

/** Has the facts of the voters that answer. Only in a stack without voters of its own does it have those of all hosts. */
export type Witnesses = ReadonlyMap<string, Facts | undefined> & { readonly [ofWitnesses]: true };

export function witnessesOf(
  plan: StackPlan,
  seen: ReadonlyMap<string, Facts | undefined>,
): Witnesses {
  return (ownVoters(plan).length > 0 ? voterFactsOf(plan, seen) : seen) as Witnesses;
}

export function witnessesAmong(
  plan: StackPlan,
  hosts: readonly { readonly name: string; readonly facts?: Facts | undefined }[],
): Witnesses {
  return witnessesOf(plan, new Map(hosts.map(({ name, facts }) => [name, facts])));
}
