/** Judges from the forwarders' records which nodes have lost the leader. Pure: `up`, preview and status all use it. */

import { type FleetPlan } from "../../../hosts/plan/types";
import { quorumOf } from "../../../hosts/plan/voters";
import { describeAge } from "../../shared/age";
import { hostList } from "../../shared/hostList";
import { condition } from "../conditions/catalogue";
import { byHand } from "../conditions/step";
import { type CheckedHosts } from "./judge";

export const LEADER_CUT_OFF = condition({
  code: "leader-cut-off",
  light: "red",
  text: "Most voters have no path to the leader, so it hands out no work.",
  remedy: "restore the leader's network, or move the leader with fleet leader",
  step: ({ command }) => ({
    ...byHand("Restore the leader's network, because the other hosts cannot reach it"),
    or: [{ advice: "see which host can take the lead", command: command("leader") }],
  }),
});

export const NO_PATH_TO_LEADER = condition({
  code: "no-path-to-leader",
  light: "yellow",
  text: "A node has no path to the leader, so it gets no work.",
  remedy:
    "restore one of the node's paths; behind NAT, it needs the tailnet, a tunnel or an open relay",
});

/** A shorter absence of the leader is an interruption. Forwarders hear of a living one every few seconds. */
export const NOTABLE_SECONDS = 60;

export interface LostContact {
  readonly leader: string;
  /** The nodes that have recorded that they miss the leader, and have no path to it now. */
  readonly hosts: readonly string[];
  /** All of them have missed it for at least this long. */
  readonly seconds: number;
  /** True if the leader is cut off from the fleet, and false if only these nodes are. */
  readonly isLeaderCutOff: boolean;
}

/** Returns undefined if no node is known to have lost the leader. A host without a record counts for neither side. */
export function findLostContact(
  {
    coordinator: leader,
    voters,
    hosts: planned,
  }: Pick<FleetPlan, "coordinator" | "voters" | "hosts">,
  seen: CheckedHosts,
): LostContact | undefined {
  if (leader === null) return undefined;
  const records = [...seen].flatMap(([host, facts]) => {
    const { absence, watched } = facts?.paths ?? {};
    if (absence?.leader !== leader) return [];
    // With a working path, it is the leader's daemon that is missing, which has a verdict of its own.
    return { host, seconds: watched?.[leader]?.up.length ? 0 : absence.missedSeconds };
  });
  const lost = records.filter(({ seconds }) => seconds >= NOTABLE_SECONDS);
  if (lost.length === 0) return undefined;
  const hosts = lost.map(({ host }) => host).sort();
  const witnesses = voters.effective.filter((voter) => voter !== leader);
  const votes = witnesses.filter((voter) => hosts.includes(voter)).length;
  // Beside the leader, there may be too few voters for a majority. Then all nodes that answer have to agree,
  // and they have to be a majority of the fleet.
  const nodes = [...planned.values()].filter(({ action }) => action === "deploy");
  const isUnanimous = votes === witnesses.length && lost.length === records.length;
  return {
    leader,
    hosts,
    seconds: Math.min(...lost.map(({ seconds }) => seconds)),
    isLeaderCutOff:
      votes >= voters.quorum || (isUnanimous && lost.length >= quorumOf(nodes.length)),
  };
}

export const conditionOf = ({ isLeaderCutOff }: LostContact) =>
  isLeaderCutOff ? LEADER_CUT_OFF : NO_PATH_TO_LEADER;

/** Returns the hosts whose failed paths are explained by the lost contact. */
export const cutOffHosts = ({ leader, hosts, isLeaderCutOff }: LostContact): readonly string[] =>
  isLeaderCutOff ? [leader] : hosts;

export const isAffected = (host: string, contact: LostContact): boolean =>
  [...contact.hosts, ...cutOffHosts(contact)].includes(host);

export function describeLostContact(contact: LostContact, shownHosts = 6): string {
  const { leader, hosts, seconds, isLeaderCutOff } = contact;
  const who = `${hostList(hosts, shownHosts)} ${hosts.length === 1 ? "has" : "have"} had no path to`;
  return isLeaderCutOff
    ? `the leader ${leader} is cut off: ${who} it for ${describeAge(seconds)}`
    : `${who} the leader ${leader} for ${describeAge(seconds)}`;
}
