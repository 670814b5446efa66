/** Makes the request that arms a worker's switch to a run's release. Pure. */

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
  { name, prepare, activate: { spec }, facts }: Task,
  { plan, shardPlan, now }: RunStart,
  end: RunEnd,
): ArmRequest | undefined {
  if (spec.state === "absent" || prepare.spec.state === "absent" || !facts) return undefined;
  const [commit, leader] = [commitOf(spec.release), plan.coordinator ?? ""];
  const deploy = end.runDeploy?.deployOn(name);
  return {
    action: "arm",
    spec: { ...spec, keepsClaims: true, operator: operatorName(), runStart: now, deploy },
    commit,
    needsCommit: commit !== null && commit !== facts.source?.commit,
    code: codeDigest(prepare.spec),
    leader,
    hasOwnLeader: shardPlan.hosts.has(leader),
    isLeaderDone: isLeaderDone(leader, end),
    withdrawn: end.runDeploy && withdrawalOn(name, end.runDeploy.earlier),
    release: facts.release.current,
    runSeconds: Math.max(0, Date.now() - Date.parse(now)) / 1000,
    seconds: PENDING_HOURS * 3600,
  };
}
