/** Guards a fleet that is being taken over, and names the next step after each run. */

import { selfManagedVoters } from "../../../hosts/plan/selfManaged";
import { matchesLimit } from "../common/limit";
import { type Notice } from "../conditions/notice";
import { withForcedRestart } from "../leader/queueRestart";
import { stackName } from "../resources/stackRun";
import { type Feature, type RunEnd, type RunStart } from "../run/hooks";
import { isActivated, restarts, type Task } from "../run/task";
import { carriesTransfers } from "../settings/transfersMode";
import { isUnattended } from "../settings/unattended";
import { readState } from "../state/read";
import { isSeenAlive } from "../voters/quorum";
import { completionNotices, hostsLeft } from "./completion";
import { withoutCutOff } from "./cutOff";
import { findHeardDaemons, NONE_HEARD } from "./heardDaemons";
import { heardNotices, silentNotices } from "./heardNotices";
import { killGuardPart } from "./killGuard";
import { killNotices, markKillers } from "./kills";
import {
  keptManagerNotices,
  lostVariableNotices,
  newerModelNotices,
  newIdNotices,
  waitingManagerNotices,
  wayBackNotices,
} from "./notices";
import { loopKillNotices, type LoopStarts, loopsWithLogins } from "./ownLoops";
import { nextStep, upCommand } from "./resources/nextStep";

export const takeoverFeature: Feature = (start) => {
  const { config } = start;
  // A takeover begins with the whole inventory on the hosts. The leader keeps its SSH logins until its next restart.
  const sharesLogins = config.inventoryCopy === "whole";
  const last = readState(
    config.scope.lastOutputs,
    "leaderHasLogins",
    "takeoverIsUnfinished",
    "loopsWithLogins",
  );
  const dropsLogins = !sharesLogins && last.leaderHasLogins === true;
  const notices: Notice[] = [];
  let hasLogins = sharesLogins || dropsLogins;
  const isEnding = dropsLogins || (!sharesLogins && last.takeoverIsUnfinished === true);
  let isUnfinished = false;
  let loops: LoopStarts = {};
  let heard = NONE_HEARD;
  return Promise.resolve({
    part: () => killGuardPart(config),
    register(given) {
      heard = findHeardDaemons(given, start);
      const tasks = withoutCutOff(markKillers(given), start).map((task) =>
        dropsLogins ? withLeaderRestart(task, start) : task,
      );
      const allowed = allowQuorumGap(tasks, start, dropsLogins);
      notices.push(...allowed.notices);
      return Promise.resolve(allowed.tasks);
    },
    finish(end) {
      if (dropsLogins && hasLeaderRestarted(start, end)) hasLogins = false;
      const stack = stackName();
      const step = nextStep(start, end, stack, heard.now);
      if (!sharesLogins) loops = loopsWithLogins(end, last.loopsWithLogins ?? {}, isEnding);
      const ofLoops = loopKillNotices(end, sharesLogins && config.takeover ? "all" : loops);
      notices.push(
        ...killNotices(start, end, hasLogins, stack, (hosts) =>
          upCommand(start, hosts, stack, true),
        ),
        ...ofLoops,
        ...heardNotices(heard.now, start),
        ...changeNotices(start, end),
      );
      if (step) notices.push(step);
      if (isEnding && !hasLogins && config.takeover && config.state === "present") {
        isUnfinished = hostsLeft(end).length > 0;
        notices.push(...completionNotices(start, end, stack, ofLoops.length > 0, heard.now));
        if (!isUnfinished) notices.push(...silentNotices(heard.silent));
      }
      return Promise.resolve();
    },
    notices: () => notices,
    outputs: (end) =>
      Promise.resolve({
        ...(hasLogins && { leaderHasLogins: true }),
        ...(isUnfinished && { takeoverIsUnfinished: true }),
        ...(Object.keys(loops).length > 0 && { loopsWithLogins: loops }),
        ...(heard.memory &&
          (!config.paths || hostsLeft(end).length > 0) && { heardDaemons: heard.memory }),
      }),
  });
};

/** Lets voters restart although that interrupts the quorum, if waiting for a spare vote would never end. */
function allowQuorumGap(
  tasks: readonly Task[],
  start: RunStart,
  dropsLogins: boolean,
): { tasks: readonly Task[]; notices: Notice[] } {
  const cause = isUnattended() ? undefined : whyNoSpareVote(tasks, start, dropsLogins);
  const voters = tasks.filter(
    (task) => task.isVoter && restarts(task) && (dropsLogins || task.facts?.oldDaemon),
  );
  if (cause === undefined || voters.length === 0) return { tasks, notices: [] };
  const interruptsQuorum = "for the takeover";
  const reason = `${cause}, there is no quorum while a voter restarts ${interruptsQuorum}`;
  return {
    tasks: tasks.map((task) => (voters.includes(task) ? { ...task, interruptsQuorum } : task)),
    notices: [{ light: "green", reason }],
  };
}

/** Says what the takeover changes for the daemons that it replaces, and how to go back. */
function changeNotices({ config, plan }: RunStart, end: RunEnd): Notice[] {
  const movesModels = config.inventoryCopy === "whole" || carriesTransfers(config);
  return [
    ...newIdNotices(end),
    ...waitingManagerNotices(end),
    ...keptManagerNotices(end),
    ...lostVariableNotices(end),
    ...(movesModels && plan.coordinator !== null ? newerModelNotices(end, plan.coordinator) : []),
    ...wayBackNotices(end),
  ];
}

/** Returns why waiting for a spare vote would never end, or undefined if it may. */
function whyNoSpareVote(
  tasks: readonly Task[],
  { config, plan }: RunStart,
  dropsLogins: boolean,
): string | undefined {
  const { declared, quorum } = plan.voters;
  if (declared.length <= quorum) return "with fewer than three voters";
  if (config.paths === null) return undefined;
  const seen = new Map(
    tasks.map(({ name, facts, isVoter }) => [name, isVoter ? facts : undefined]),
  );
  // A vote counts only between two nodes that both have a forwarder, or both lack one. A self-managed leader gets its
  // forwarder before the managed hosts, and any other self-managed voter after them.
  const areFirst = dropsLogins && !tasks.some(({ isVoter, facts }) => isVoter && facts?.paths);
  const apart = selfManagedVoters(plan).filter((name) =>
    name === plan.coordinator ? !isSeenAlive(name, seen) : areFirst && isSeenAlive(name, seen),
  );
  return declared.length - apart.length <= quorum
    ? `until the voters reach ${apart.join(", ")}`
    : undefined;
}

/** Makes the leader restart to forget the hosts' logins, unless the run restarts it anyway, or must leave it alone. */
function withLeaderRestart(task: Task, { config, plan, now }: RunStart): Task {
  const isFree = [task.prepare, task.activate].every(({ decision }) => decision.kind !== "waiting");
  const isDue = task.name === plan.coordinator && matchesLimit(task.name, config.limit);
  return isDue && isFree && !restarts(task)
    ? withForcedRestart(task, "needed to forget the hosts' logins", now)
    : task;
}

function hasLeaderRestarted({ plan, shardPlan }: RunStart, { results, members }: RunEnd): boolean {
  const leader = plan.coordinator ?? "";
  return (
    members?.get(leader)?.isCurrent ??
    (!shardPlan.hosts.has(leader) || isActivated(results.get(leader)))
  );
}
