/** Decides which deploy a run belongs to: a new one, or the last one, which it brings to more hosts. Pure. */

import { changesServices } from "../../host/compareServices";
import { shortDigest } from "../../host/digest";
import { hasSameCode } from "../../host/facts/daemonCode";
import { type Deploy, type WantedRelease } from "../../host/facts/deploys";
import { codeDigest } from "../../host/facts/prepared";
import { type CodeVerdict } from "../../host/facts/verdicts";
import { bringsNewCode, startsOtherwise } from "../../host/restart";
import { LIMITED } from "../conditions/probe";
import { restarts, type Task, type TaskResult, isActivated } from "../run/task";
import { isPlanned } from "../rollout/forecast";
import { Deploys } from "./deploys";
import { idAfter, runningCommit, usualValue } from "./hostRecord";

export interface RunOfDeploy {
  readonly commit: string | null;
  readonly now: string;
  readonly operator: string | null;
  readonly voters: readonly string[];
  readonly verdicts: readonly CodeVerdict[];
  /** What the hosts of another fleet have recorded does not count. */
  readonly fleetId: string | undefined;
}

export interface RunDeploy {
  /** The deploys as the run has found them. */
  readonly earlier: Deploys;
  /** Hosts record this with the run's release. It is undefined if no host has ever had another one. */
  readonly deploy: Deploy | undefined;
  readonly isNew: boolean;
  /** True if the run finishes a rollback, although hosts outside its limit have gone back to other settings. */
  readonly hasOtherSettings?: boolean;
}

export function deployOf(tasks: readonly Task[], run: RunOfDeploy): RunDeploy {
  const { commit, voters, verdicts, fleetId } = run;
  const hosts = new Map(
    tasks.flatMap(({ name, facts }) =>
      facts?.release.good && (facts.fleetId ?? fleetId) === fleetId ? [[name, facts] as const] : [],
    ),
  );
  const same = [...hosts.values()].flatMap((one) => (hasSameCode(one) && runningCommit(one)) || []);
  const sameCode = commit === null ? [] : [[commit, ...same]];
  const earlier = new Deploys(hosts, voters, { verdicts, sameCode });
  const { last } = earlier;
  const running = [...hosts].map(([name, facts]) => [name, runningCommit(facts)] as const);
  const from = last?.to ?? { id: "", commit: usualValue(running, voters) ?? null };
  const digest = shortDigest(tasks.map(releaseOf));
  const changing =
    digest === last?.digest ? [] : tasks.filter((task) => getsNewSettings(task, earlier, from));
  const finishesRollback = last?.action === "rollback" && changing.every(isOutsideLimit);
  const isNew =
    !earlier.isSameCode(commit, from.commit) || (changing.length > 0 && !finishesRollback);
  const hasOtherSettings = changing.length > 0;
  if (!isNew) return { earlier, isNew, deploy: last && withCommit(last, commit), hasOtherSettings };
  const id = idAfter(last?.id, run.now);
  const to = { id, commit };
  const deploy = {
    id,
    action: "up",
    operator: run.operator,
    from,
    to,
    revision: 0,
    digest,
  } as const;
  return { earlier, isNew, deploy };
}

const isOutsideLimit = ({ activate: { decision } }: Task): boolean =>
  decision.kind === "waiting" && decision.code === LIMITED.code;

function releaseOf({ name, prepare, activate }: Task): unknown[] {
  if (prepare.spec.state === "absent" || activate.spec.state === "absent") return [];
  return [name, activate.spec.digest, codeDigest(prepare.spec)];
}

/** Returns whether a host that has the wanted release would get another. A move of the leader is no release. */
function getsNewSettings(task: Task, deploys: Deploys, wanted: WantedRelease): boolean {
  const { name, facts, activate, handover } = task;
  if (!facts?.release.good || activate.spec.state === "absent" || handover) return false;
  const running = deploys.releaseOn(name);
  const isBehind =
    !deploys.isSameCode(running.commit, wanted.commit) ||
    deploys.hasMissed(name, wanted) ||
    deploys.isWithdrawn(running);
  if (isBehind) return false;
  const isOther = facts.release.good !== activate.spec.digest;
  const hasOtherSettings =
    startsOtherwise(activate.spec.release, facts) || changesServices(activate.spec, facts);
  return (isOther && hasOtherSettings) || bringsNewCode(activate.spec, facts);
}

/** A commit that leaves the daemon's code as it is belongs to the deploy before it. */
function withCommit(deploy: Deploy, commit: string | null): Deploy {
  if (commit === null || commit === deploy.to.commit) return deploy;
  return { ...deploy, to: { ...deploy.to, commit }, revision: deploy.revision + 1 };
}

/** Returns whether the fleet wants the run's release after it. An attempt that no host has taken is no deploy. */
export function isDeployed(
  { isNew }: RunDeploy,
  tasks: Iterable<Task>,
  results: ReadonlyMap<string, TaskResult>,
): boolean {
  const hasTaken = (task: Task): boolean => {
    const result = results.get(task.name);
    const changes = restarts(task) || changesServices(task.activate.spec, task.facts);
    const stays = task.activate.spec.state === "present" && !!task.facts?.release.good;
    return stays && changes && (isActivated(result) || isPlanned(result));
  };
  return !isNew || [...tasks].some(hasTaken);
}
