/** Decides what a run does about the voters: apply the inventory in a safe order, or hold it. Pure. */

import { type FleetPlan } from "../../../hosts/plan/types";
import { successorOf } from "../voters/successor";
import { isSameList, leaderList } from "./lease";
import { formerName } from "./machines";
import { describeAdvice, describeLoss, describeRename, type VoterRemedy } from "./messages";
import { type Seen } from "./running";
import { safeSteps } from "./safeSteps";
import { planVoterChange, type Running, type SafeChange, type WantedVoters } from "./voterChange";

export interface HeldChange extends VoterRemedy {
  readonly kind: "held";
  /** How the majority would be lost. */
  readonly loss: string;
}

export type VoterDecision = SafeChange | HeldChange;

/**
 * Returns a safe order for the change of voters, or why it is held.
 * @param changeable hosts whose daemon this run can start or restart
 */
export function decideVoters(
  plan: FleetPlan,
  running: Running,
  seen: Seen,
  changeable: ReadonlySet<string>,
): VoterDecision {
  const deployed = [...plan.hosts.values()].filter(({ action }) => action === "deploy");
  const wanted: WantedVoters = {
    voters: plan.voters.declared,
    leader: plan.coordinator,
    effective: new Set(plan.voters.effective),
    deployed: new Set(deployed.map(({ name }) => name)),
    changeable,
  };
  // Stopping the only coordinator on purpose is reported as a fleet without a leader.
  if (plan.coordinator === null && plan.hosts.get(running.leader)?.action === "skip")
    return { kind: "safe", steps: new Map(), waiting: [], after: running };
  const change = planVoterChange(running, wanted);
  if (change.kind === "safe") return change;
  const [renamed] =
    [...seen].find(([name, facts]) => formerName(name, facts, plan) === running.leader) ?? [];
  const remedy = renamed
    ? describeRename(running.leader, renamed, successorOf(plan.hosts, seen)?.name)
    : advise(running, wanted, seen);
  return { kind: "held", loss: describeLoss(change), ...remedy };
}

function advise(running: Running, wanted: WantedVoters, seen: Seen): VoterRemedy {
  const old = leaderList(running);
  const alive = old.filter((name) => running.lists.has(name));
  const missing = alive.filter((name) => !wanted.deployed.has(name));
  const reachable = [...seen].flatMap(([name, facts]) =>
    facts && wanted.deployed.has(name) ? [name] : [],
  );
  const restored: WantedVoters = {
    ...wanted,
    effective: new Set([...wanted.effective, ...missing.filter((n) => wanted.voters.includes(n))]),
    deployed: new Set([...wanted.deployed, ...missing]),
    // Former voters that are not probed belong to this stack again as soon as a step lists them.
    changeable: new Set([...reachable, ...missing, ...alive.filter((name) => !seen.has(name))]),
  };
  return describeAdvice({
    steps: safeSteps(running, restored),
    missing,
    down: wanted.voters.filter((n) => !restored.effective.has(n) || !restored.changeable.has(n)),
    isListChanged: !isSameList(old, wanted.voters),
  });
}
