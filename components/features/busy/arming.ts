/** Makes the request that arms a worker's switch to a run's release. Pure. */

import { operatorName } from "../../fleet/operator";
import { type RunEnd, type RunStart } from "../../fleet/run/hooks";
import { isActivated, type Task } from "../../fleet/run/task";
import { isPlanned } from "../../fleet/rollout/forecast";
import { codeDigest } from "../../host/facts/prepared";
import { commitOf } from "../../host/restart";
import { type ArmRequest, LEADER_MINUTES, PENDING_HOURS } from "./request";

/** Says whether the leader has the run's code, has to be installed by a person, or lacks it for another reason. */
export type LeaderReadiness = "ready" | "awaited" | "behind";

export function leaderStateOf({ plan }: RunStart, end: RunEnd): LeaderReadiness {
  const { tasks, members, wish } = end;
  const name = plan.coordinator ?? "";
  // The way back from withdrawn code does not wait for the leader.
  if (wish?.deploy?.action === "rollback" || isLeaderDone(name, end)) return "ready";
  if (members?.has(name)) return members.get(name)?.isCurrent ? "ready" : "awaited";
  const running = tasks.get(name)?.facts?.release.goodCommit ?? null;
  return wish?.earlier.isSameCode(running, wish.deploy?.to.commit ?? null) ? "ready" : "behind";
}

function isLeaderDone(name: string, { results }: RunEnd): boolean {
  const result = results.get(name);
  return isActivated(result) || isPlanned(result) || result?.activateDecision.kind === "in-order";
}

export function armRequest(
  { name, prepare, activate: { spec }, facts }: Task,
  start: RunStart,
  end: RunEnd,
): ArmRequest | undefined {
  const { plan, shardPlan, now } = start;
  if (spec.state === "absent" || prepare.spec.state === "absent" || !facts) return undefined;
  const [commit, leader] = [commitOf(spec.release), plan.coordinator ?? ""];
  const { deploy, earlier } = end.wish ?? {};
  const seconds = PENDING_HOURS * 3600;
  const usualWait = leaderStateOf(start, end) === "awaited" ? LEADER_MINUTES * 60 : 0;
  const withdrawn = earlier?.runsWithdrawn(name) && { commit: earlier.releaseOn(name).commit };
  return {
    action: "arm",
    spec: { ...spec, keepsClaims: true, operator: operatorName(), runStart: now, deploy },
    commit,
    sameAs: (commit && earlier?.equalTo(commit).slice(1)) || [],
    needsCommit: commit !== null && commit !== facts.source?.commit,
    code: codeDigest(prepare.spec),
    leader,
    hasOwnLeader: shardPlan.hosts.has(leader),
    isLeaderDone: isLeaderDone(leader, end),
    leaderSeconds: withdrawn ? seconds : usualWait,
    ...(withdrawn && { withdrawn }),
    release: facts.release.current,
    runSeconds: Math.max(0, Date.now() - Date.parse(now)) / 1000,
    seconds,
  };
}
