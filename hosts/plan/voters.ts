/** Declared voters, effective voters, and the margin to the quorum. */

import { type CheckedInventory } from "../checkedInventory";
import { type Decision, ON_LOCALHOST } from "./action";
import { type VoterPlan } from "./types";

/** Returns floor(n / 2) + 1. It is computed here, because the daemon's `voter_quorum_ok` is always true. */
export function quorumOf(declared: number): number {
  return Math.floor(declared / 2) + 1;
}

/**
 * Returns `p2p_voters`, sorted and without duplicates; if the key is absent, the hosts with the old `p2p_voter: true`.
 */
export function declaredVoters(fleet: Pick<CheckedInventory, "voters" | "hosts">): string[] {
  const declared =
    fleet.voters?.map((voter) => voter.node) ??
    [...fleet.hosts.values()].filter((host) => host.voterFlag).map((host) => host.name);
  return [...new Set(declared)].sort();
}

/** Returns whether a rejected voter lacks only an address at which the others reach it. */
export function isUnroutable({ action, reason }: Decision): boolean {
  return action === "deploy" || reason === ON_LOCALHOST;
}

/** Returns why a declared voter cannot vote; undefined if it can. */
function rejection(
  node: string,
  decisions: ReadonlyMap<string, Decision>,
  isReachable: (node: string) => boolean,
): string | undefined {
  const decision = decisions.get(node);
  if (!decision) return "no such host";
  if (decision.action === "refused") return `refused: ${decision.reason}`;
  if (decision.action === "skip")
    return isUnroutable(decision) ? "localhost, unroutable" : decision.reason;
  return isReachable(node) ? undefined : "unroutable: no tailnet address, tunnel or public address";
}

/** @param isReachable whether others can reach a deployed host */
export function planVoters(
  fleet: CheckedInventory,
  decisions: ReadonlyMap<string, Decision>,
  isReachable: (node: string) => boolean,
): VoterPlan {
  const declared = declaredVoters(fleet);
  const rejected = declared.flatMap((node) => {
    const reason = rejection(node, decisions, isReachable);
    return reason === undefined ? [] : [{ node, reason }];
  });
  const out = new Set(rejected.map(({ node }) => node));
  const effective = declared.filter((node) => !out.has(node));
  const quorum = quorumOf(declared.length);
  return { declared, effective, rejected, quorum, margin: effective.length - quorum };
}
