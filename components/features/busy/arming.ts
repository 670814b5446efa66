/**
 * At the end of a run, a worker still has a job, and so lacks the run's release. This makes the request `arm`, which
 * stores a pending switch on that host, with all that it needs to switch without the run. Pure.
 * Example: w1 has prepared B, and trains. The request has B's specification, the leader's name, and 12 hours.
 * Rules: components/features/busy/README.md
 */

import { isPlanned } from "../../fleet/run/forecast";
import { type RunEnd, type RunStart } from "../../fleet/run/hooks";
import { isActivated, type Task } from "../../fleet/run/task";
import { operatorName } from "../../fleet/settings/operator";
import { codeDigest } from "../../host/facts/prepared";
import { commitOf } from "../../host/restart";
import { type ArmRequest, PENDING_HOURS, withdrawalOn } from "./request";

function isLeaderDone(name: string, { results }: RunEnd): boolean {
  const result = results.get(name);
  return isActivated(result) || isPlanned(result) || result?.activateDecision.kind === "in-order";
}

export function armRequest(
  { name, prepare, activate: { spec }, facts, heldRelease }: Task,
  { plan, shardPlan, now }: RunStart,
  end: RunEnd,
): ArmRequest | undefined {
  if (spec.state === "absent" || prepare.spec.state === "absent" || !facts) return undefined;
  const leader = plan.coordinator ?? "";
  const commit = heldRelease ? (facts.release.goodCommit ?? null) : commitOf(spec.release);
  const deploy = heldRelease ? undefined : end.runDeploy?.deployOn(name);
  return {
    action: "arm",
    spec: { ...spec, keepsClaims: true, operator: operatorName(), runStart: now, deploy },
    commit,
    needsCommit: commit !== null && commit !== facts.source?.commit,
    code: codeDigest(prepare.spec),
    leader,
    hasOwnLeader: shardPlan.hosts.has(leader),
    isLeaderDone: !heldRelease && isLeaderDone(leader, end),
    withdrawn: end.runDeploy && withdrawalOn(name, end.runDeploy.earlier),
    release: facts.release.current,
    runSeconds: Math.max(0, Date.now() - Date.parse(now)) / 1000,
    seconds: PENDING_HOURS * 3600,
  };
}
