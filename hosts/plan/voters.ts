/**
 * Determines which of the declared voters are effective (deployed and reachable), and whether they reach the quorum.
 */

import { type CheckedInventory } from "../checkedInventory";
import { type HostDecision } from "./action";
import { type VoterPlan } from "./types";

/** Returns how many votes make a majority. We cannot ask the daemon, because its `voter_quorum_ok` is always true. */
export function quorumOf(declared: number): number {
  return Math.floor(declared / 2) + 1;
}

/** Returns `p2p_voters`, sorted and without duplicates. If that key is absent, the legacy `p2p_voter: true` counts. */
export function declaredVoters(fleet: Pick<CheckedInventory, "voters" | "hosts">): string[] {
  const declared =
    fleet.voters?.map((voter) => voter.node) ??
    [...fleet.hosts.values()].filter((host) => host.voterFlag).map((host) => host.name);
  return [...new Set(declared)].sort();
}

/** Returns whether a voter was rejected only because the other nodes have no address for it. */
export function isUnroutable({ action, skipKind }: HostDecision): boolean {
  return action === "deploy" || skipKind === "on-localhost";
}

/** Returns why a declared voter cannot vote; undefined if it can. */
function whyCannotVote(
  node: string,
  decisions: ReadonlyMap<string, HostDecision>,
  isReachable: (node: string) => boolean,
): string | undefined {
  const decision = decisions.get(node);
  if (!decision) return "no such host";
  if (decision.action === "refused") return `refused: ${decision.reason}`;
  if (decision.action === "skip")
    return isUnroutable(decision) ? "localhost, unroutable" : decision.reason;
  return isReachable(node) ? undefined : "unroutable: no tailnet address, tunnel or public address";
}

/** Splits the declared voters into effective and rejected ones. The quorum is a majority of all that are declared. */
export function planVoters(
  fleet: CheckedInventory,
  decisions: ReadonlyMap<string, HostDecision>,
  isReachable: (node: string) => boolean,
): VoterPlan {
  const declared = declaredVoters(fleet);
  const rejected = declared.flatMap((node) => {
    const reason = whyCannotVote(node, decisions, isReachable);
    return reason === undefined ? [] : [{ node, reason }];
  });
  const rejectedNames = new Set(rejected.map(({ node }) => node));
  const effective = declared.filter((node) => !rejectedNames.has(node));
  const quorum = quorumOf(declared.length);
  return { declared, effective, rejected, quorum, margin: effective.length - quorum };
}
