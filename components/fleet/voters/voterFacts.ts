/**
 * Separates the voters' facts from those of other hosts. A worker may be a stranger's machine or a clone of another
 * disk, so what it reports decides only about that worker. Pure.
 */

import { type FleetPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";

declare const ofVoters: unique symbol;

/**
 * Has the facts of the voters that answer, by name. Only `voterFactsOf` makes one, so the compiler refuses other hosts'
 * facts wherever a decision about the whole fleet asks for this type.
 */
export type VoterFacts = ReadonlyMap<string, Facts> & { readonly [ofVoters]: true };

/** Stands for the plan of one stack, which is the `shardPlan` of a run or a command. */
export type StackPlan = Pick<FleetPlan, "hosts" | "voters">;

/** Returns this stack's voters, without those that a person installs, such as a Mac whose sudo needs a password. */
export function ownVoters({ hosts, voters }: StackPlan): string[] {
  return voters.declared.filter((name) => {
    const host = hosts.get(name);
    return host?.action === "deploy" && !host.selfManaged;
  });
}

/** @param seen has the facts of any hosts, and undefined for those that do not answer */
export function voterFactsOf(
  plan: StackPlan,
  seen: ReadonlyMap<string, Facts | undefined>,
): VoterFacts {
  const answers = ownVoters(plan).flatMap((name) => {
    const facts = seen.get(name);
    return facts ? [[name, facts] as const] : [];
  });
  return new Map(answers) as ReadonlyMap<string, Facts> as VoterFacts;
}
