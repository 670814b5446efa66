/**
 * `fleet repair` has probed the fleet, and the leader may be lost. This decides whether the standby replaces it. Pure.
 * Example: two of three voters have missed hub-1 for 15 minutes, and hub-2's copy was a minute old when they last heard
 * it, so hub-2 is promoted. At 10 minutes the answer is `wait`; with a stale copy it is `refuse`.
 * Rules: components/fleet/leader/README.md
 */

import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { NOTABLE_SECONDS } from "../../fleet/checks/leaderContact";
import { whyNoStandby } from "../../fleet/settings/features/standby";
import { GRACE_SECONDS } from "../../fleet/voters/leadership";
import { CRASH_LOOP, isAlive } from "../../fleet/voters/quorum";
import { type Facts } from "../../host/facts";
import { findStorageProblem } from "../../host/facts/storage";
import { describeAge } from "../../shared/age";
import { describeCopy, isFresh, standbyCopyOf } from "../copies/standbyCopy";

/**
 * Says what this pass has done about a host's daemon. `waiting` means that its repair was held or deferred. `failed`
 * includes a daemon that has used up its starts for the day.
 */
export type RepairOutcome = "none" | "started" | "failed" | "waiting";

export interface FailoverSituation {
  readonly plan: FleetPlan;
  /** The named or the chosen standby. */
  readonly standby: string | undefined;
  readonly afterSeconds: number;
  /** undefined for a host that could not be probed. */
  readonly facts: (host: string) => Facts | undefined;
  readonly outcome: (host: string) => RepairOutcome;
}

export type FailoverDecision =
  /** Too few voters miss the leader. */
  | { readonly kind: "none" }
  | { readonly kind: "wait" | "refuse"; readonly why: string }
  | { readonly kind: "promote"; readonly from: string; readonly to: string; readonly why: string };

/** Only the voters' reports count. Otherwise a fault in the controller's own network would replace a working leader. */
export function decideFailover(situation: FailoverSituation): FailoverDecision {
  const { plan, standby, afterSeconds, facts } = situation;
  const leader = plan.coordinator;
  if (leader === null) return { kind: "none" };
  const absences = plan.voters.effective.flatMap((voter) => {
    const absence = facts(voter)?.paths?.absence;
    return absence?.leader === leader ? [absence] : [];
  });
  const longestFirst = absences.map(({ missedSeconds }) => missedSeconds).sort((a, b) => b - a);
  // A quorum has missed the leader for at least this long, so one voter with a broken path cannot replace it.
  const missed = longestFirst[plan.voters.quorum - 1] ?? 0;
  if (missed < Math.min(afterSeconds, NOTABLE_SECONDS)) return { kind: "none" };

  const absent = `most voters have missed the leader ${leader} for ${describeAge(missed)}`;
  const blocked = (kind: "wait" | "refuse", reason: string): FailoverDecision => ({
    kind,
    why: `${absent}, but ${reason}`,
  });
  if (missed < afterSeconds) return blocked("wait", `the limit is ${describeAge(afterSeconds)}`);
  const whyWait = whyLeaderReturns(leader, situation);
  if (whyWait !== undefined) return blocked("wait", whyWait);
  const unfit = whyNoFailover(plan, standby);
  if (unfit !== undefined || standby === undefined) return blocked("refuse", unfit ?? NO_STANDBY);
  // The copy's age counts up to the latest contact of any voter. If it counted up to the standby's own, a standby that
  // lost the leader a day before the others would pass with a copy that is a day old.
  const heard = absences.flatMap(({ heardSecondsAgo }) => heardSecondsAgo ?? []);
  const unready = whyUnready(
    standby,
    leader,
    heard.length > 0 ? Math.min(...heard) : missed,
    situation,
  );
  if (unready !== undefined) return blocked("refuse", `the standby ${standby} ${unready}`);
  return { kind: "promote", from: leader, to: standby, why: absent };
}

const STOPPED = "its daemon is only stopped";
const NO_STANDBY = "the fleet has no standby";

/** Why this fleet cannot fail over, whatever happens to its leader; undefined if it can. */
export function whyNoFailover(plan: FleetPlan, standby: string | undefined): string | undefined {
  if (plan.failover) return "the fleet has failed over once, and nobody has chosen a leader since";
  if (standby === undefined) return NO_STANDBY;
  const unfit = whyNoStandby(standby, plan);
  if (unfit !== undefined) return unfit;
  const host = probed(plan, standby);
  if (!host) return `the standby ${standby} is self-managed, so no run can promote it`;
  if (host.relay) return `the standby ${standby} is in relay mode, so it cannot lead`;
  if (!host.forwarded) return "without p2p:paths no voter keeps track of the leader";
  const { quorum } = plan.voters;
  const askable = votersToAsk(plan).length;
  return askable < quorum
    ? `${quorum} voters have to miss the leader, and a run can ask only ${askable}; add voters`
    : undefined;
}

/** Returns the voters that a run can ask whether they miss the leader. */
export function votersToAsk(plan: FleetPlan): string[] {
  return plan.voters.effective
    .filter((name) => name !== plan.coordinator && probed(plan, name))
    .sort();
}

function probed(plan: FleetPlan, name: string): DeployHostPlan | undefined {
  const host = plan.hosts.get(name);
  return host?.action === "deploy" && !host.selfManaged ? host : undefined;
}

/**
 * Returns why the leader may come back by itself or by a start of its daemon. Waiting for that is better than a
 * failover, which loses whatever the leader wrote after the standby's last copy.
 */
function whyLeaderReturns(leader: string, situation: FailoverSituation): string | undefined {
  const facts = situation.facts(leader);
  const outcome = situation.outcome(leader);
  if (outcome === "started") return "this pass has started its daemon";
  const unmounted = facts && findStorageProblem(facts, "unmounted");
  if (unmounted !== undefined) return `its daemon waits, because ${unmounted}`;
  const service = facts?.service;
  if (!facts || !service || outcome === "failed") return undefined;
  if (service.state === "stopped") return STOPPED;
  if (service.restarts >= CRASH_LOOP && !isAlive(leader, facts)) return undefined;
  // A daemon that is killed because it stops too slowly counts as failed.
  if (service.state === "failed") return STOPPED;
  // Both times are from the host's clock.
  const uptime = Date.parse(facts.at) / 1000 - (service.startedAt ?? -Infinity);
  return uptime < GRACE_SECONDS ? "its daemon has just started" : undefined;
}

/** @param goneSeconds how long ago any voter last heard the leader */
function whyUnready(
  standby: string,
  leader: string,
  goneSeconds: number,
  { facts, outcome }: FailoverSituation,
): string | undefined {
  const found = facts(standby);
  if (!found) return "cannot be reached";
  if (["failed", "waiting"].includes(outcome(standby))) return "needs a repair itself";
  const copy = standbyCopyOf(found);
  if (isFresh(copy, leader, goneSeconds)) return undefined;
  return `has no fresh copy${copy ? ` (${describeCopy(copy)})` : ""}; fleet leader ${standby} --write and fleet up move the leader all the same`;
}
