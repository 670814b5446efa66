/** Reads from the probe's facts which voters the daemons really run with. Pure. */

import { type FleetPlan } from "../../../hosts/plan/types";
import { sha256 } from "../../host/digest";
import { type Facts } from "../../host/facts";
import { NODE_CONF } from "../../host/names";
import { renderVoterFile, voterFilePath } from "../../host/voterFile";
import { awaitsTakeover } from "../conditions/succession";
import { isSeenLeading, leads } from "../voters/leadership";
import { isAlive, isSilent, isSeenAlive } from "../voters/quorum";
import { trustedFactsOf } from "../voters/trustedFacts";
import { type Running } from "./voterChange";

/** A peer counts as heard for four heartbeats. Daemons themselves list a dead one as alive for minutes. */
const RECENT_SECONDS = 60;

/** Has the facts of this stack's hosts, and undefined for one that could not be probed. */
export type Seen = ReadonlyMap<string, Facts | undefined>;

/**
 * Returns the leader and each live daemon's list of voters.
 * @param lastVoters of the last run, for daemons that do not report theirs
 * @param installed self-managed nodes that run their present folder, and so the plan's voters
 * @returns undefined if no leader is up, so that there is no majority to lose
 */
export function runningOf(
  plan: FleetPlan,
  seen: Seen,
  lastVoters: readonly string[] | undefined,
  installed: readonly string[] = [],
): Running | undefined {
  const leader = findLeader(plan, seen);
  if (leader === undefined) return undefined;
  // The IDs and lists of old daemons need not be the inventory's. Their takeover keeps the majority by itself.
  if ([leader, ...plan.voters.declared].some((name) => awaitsTakeover(seen.get(name))))
    return undefined;
  const assumed = lastVoters ?? plan.voters.declared;
  const own = installed.includes(leader)
    ? plan.voters.declared
    : (listOf(seen.get(leader), plan) ?? assumed);
  const lists = new Map([[leader, own]]);
  for (const name of new Set([...own, ...plan.voters.declared])) {
    if (name === leader) continue;
    const facts = seen.get(name);
    if (isProbed(name, plan, seen)) {
      if (isUp(name, plan, seen)) lists.set(name, listOf(facts, plan) ?? assumed);
    } else if (installed.includes(name) && isSeenAlive(name, trustedFactsOf(plan, seen)))
      lists.set(name, plan.voters.declared);
    else if (own.includes(name) && isHeard(name, plan, seen)) lists.set(name, own);
  }
  return { leader, lists, reached: new Set(reachedNow(leader, [...lists.keys()], plan, seen)) };
}

/** A daemon that is too busy to answer still votes as long as other voters hear from it. */
function isUp(name: string, plan: FleetPlan, seen: Seen): boolean {
  const facts = seen.get(name);
  return isAlive(name, facts) || (isSilent(facts) && isHeard(name, plan, seen));
}

/** Returns false for hosts that are skipped, dropped, leaving or in another stack, whose daemon is not asked. */
function isProbed(name: string, plan: FleetPlan, seen: Seen): boolean {
  return seen.has(name) && plan.hosts.get(name)?.action === "deploy";
}

function findLeader(plan: FleetPlan, seen: Seen): string | undefined {
  const planned = plan.coordinator;
  const leading = [...seen].flatMap(([name, facts]) => (leads(name, facts) ? [name] : []));
  if (leading.length > 0) return leading.find((name) => name === planned) ?? leading[0];
  const named = new Set([...seen.values()].flatMap((facts) => facts?.health?.leaderId ?? []));
  // An unreachable leader that the inventory replaces counts as down.
  const candidates = [...named].filter((name) => name === planned || !isProbed(name, plan, seen));
  const probed = new Map([...seen].filter(([name]) => isProbed(name, plan, seen)));
  const trustedFacts = trustedFactsOf(plan, probed);
  const unseen = candidates.find((name) => isSeenLeading(name, trustedFacts, probed.get(name)));
  // A coordinator that has just started, or is busy, does not claim the role yet.
  return unseen ?? (planned !== null && isUp(planned, plan, seen) ? planned : undefined);
}

/** Returns the voters that a daemon reports, or else those in its node.conf. The probe omits an up-to-date file's text. */
function listOf(facts: Facts | undefined, plan: FleetPlan): readonly string[] | undefined {
  // A daemon that lists no voters says nothing about them.
  if (facts?.status?.error === null && facts.status.voters.length > 0) return facts.status.voters;
  const file = facts?.files[NODE_CONF];
  if (file === undefined) return undefined;
  if (file.text === undefined) return plan.voters.declared;
  const names = /^P2P_VOTERS="(.*)"$/m.exec(file.text)?.[1];
  return names?.split(",").filter((name) => name !== "");
}

function isHeard(name: string, plan: FleetPlan, seen: Seen): boolean {
  return [...trustedFactsOf(plan, seen).values()].some(
    (facts) =>
      (facts?.status?.heard[name] ?? Infinity) <= RECENT_SECONDS &&
      facts?.paths?.watched[name]?.up.length !== 0,
  );
}

/**
 * Returns the voters that the leader reaches now. An interrupted run may have given it the new config/cluster.yaml
 * already.
 */
function reachedNow(
  leader: string,
  alive: readonly string[],
  plan: FleetPlan,
  seen: Seen,
): readonly string[] {
  const host = plan.hosts.get(leader);
  const text = host?.action === "deploy" ? renderVoterFile(host) : null;
  if (host?.action === "deploy" && text !== null) {
    const file = seen.get(leader)?.files[voterFilePath(host)];
    if (file?.digest === sha256(text)) return plan.voters.effective;
  }
  const rejected = new Set(plan.voters.rejected.map(({ node }) => node));
  return alive.filter((name) => !rejected.has(name) || isHeard(name, plan, seen));
}
