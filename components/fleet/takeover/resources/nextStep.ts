/** Names the next step of a takeover, as a command that can be pasted. */

import * as pulumi from "@pulumi/pulumi";
import { shellWord } from "../../../../hosts/shellWord";
import { trainingOf } from "../../../host/facts/jobs";
import { hostList } from "../../../shared/hostList";
import { matchesLimit } from "../../common/limit";
import {
  CHOWN,
  END_JOBS,
  INSTALLED_VARIABLE,
  isSet,
  WAIT_FOR_JOBS,
  withOverrides,
} from "../../common/overrides";
import { PORT_TAKEN } from "../../conditions/hostHolds";
import { type Notice, nextNotice } from "../../conditions/notice";
import { byHand, change, TOPICS } from "../../conditions/step";
import { awaitsTakeover } from "../../conditions/succession";
import { outsideCallersWarning } from "../../network/outsideCallers";
import { commandLine } from "../../next/commandLine";
import { type NextStep } from "../../next/nextStep";
import { overrideLimit } from "../../resources/partialRun";
import { type RunEnd, type RunStart } from "../../run/hooks";
import { isActivated, type Task } from "../../run/task";
import { leads } from "../../voters/leadership";
import { type HeardDaemon, toKeep } from "../heardDaemons";
import { oldDaemonsOf } from "../heardNotices";
import { isAtRisk, oldLeaderFirst, unprobedOldLeader } from "../kills";

const SHOWN_HOSTS = 4;

/** Returns the notice of a takeover's step. Other hosts' troubles come before it, but not a host that does not answer. */
const takeoverStep = (step: NextStep): Notice =>
  nextNotice({ urgency: "host", topic: TOPICS.takeover, ...step });

/**
 * Returns the next step, or undefined if no takeover is under way.
 * @param stack the stack's name for `--stack`
 */
export function nextStep(
  start: RunStart,
  end: RunEnd,
  stack: string,
  heard: readonly HeardDaemon[],
): Notice | undefined {
  const { config } = start;
  const tasks = [...end.tasks.values()].filter(({ facts }) => facts);
  if (config.state !== "present" || tasks.length === 0) return undefined;
  const left = tasks.filter(({ name }) => !isActivated(end.results.get(name)));
  // The old leader may just have killed an old daemon, or have put one in the place of ours.
  const old = left.filter(({ facts }) =>
    isFirstStage(config) ? (facts?.oldDaemon ?? facts?.competitors[0]) : awaitsTakeover(facts),
  );
  if (old.length > 0 && !config.takeover) return allowTakeover(tasks, stack);
  const danger = dangerOfOldLeader(tasks, start);
  const leader = danger && unprobedOldLeader(start, end);
  if (danger && leader) return unprobedLeaderStep(start, leader, stack, danger);
  const hasOurs = left.length < tasks.length || tasks.some(({ facts }) => facts?.release.good);
  const first = hasOurs ? undefined : firstWorker(old);
  const leaders = first && isAtRisk(first) ? oldLeaderFirst(old) : [];
  if (leaders.length > 0)
    return takeOver(
      "the leader, which would kill a worker's new daemon",
      leaders,
      start,
      stack,
      true,
    );
  if (first) return takeOver("one worker", [first], start, stack, true);
  const names = old.map(({ name }) => name);
  if (old.length > 0) return takeOver(hostList(names, SHOWN_HOSTS), old, start, stack);
  if (left.some(hasForeignFiles)) {
    const command = upCommand(start, left, stack);
    return takeoverStep(change("To give the daemons' files to their new users", command));
  }
  return isFirstStage(config) && hasOurs ? turnOnForwarders(start, end, stack, heard) : undefined;
}

function allowTakeover(tasks: readonly Task[], stack: string): Notice {
  const isNew = tasks.every(({ facts }) => !facts?.release.good);
  const command = isNew
    ? commandLine({ stack }, "init", "--takeover")
    : `pulumi config set p2p:takeover true --stack ${shellWord(stack)}`;
  const step = change("allow the takeover of the old daemons", command);
  return takeoverStep({ ...step, covers: { codes: [PORT_TAKEN.code] } });
}

/** Says why an old leader has to be replaced before other hosts, if it has to. */
function dangerOfOldLeader(tasks: readonly Task[], { config }: RunStart): string | undefined {
  if (tasks.some(isAtRisk)) return "would kill the new ones";
  return config.paths ? "cannot reach a daemon behind a forwarder" : undefined;
}

/** Returns the step that takes these hosts over. If all of them train, a run that does not wait would change nothing. */
function takeOver(
  what: string,
  hosts: readonly Task[],
  start: RunStart,
  stack: string,
  isLimited = false,
): Notice {
  const waits = !isSet(END_JOBS) && hosts.every(({ facts }) => trainingOf(facts).length > 0);
  const jobs = waits
    ? ". The run waits until the training has ended, which can take hours"
    : isLimited
      ? ""
      : ". A host that trains is left for a later run";
  const command = upCommand(start, hosts, stack, isLimited, waits);
  return takeoverStep(change(`take over ${what}${jobs}${chownRemark(hosts)}`, command));
}

/** Returns the last step, and warns of the hosts that it would cut off. */
function turnOnForwarders(
  start: RunStart,
  end: RunEnd,
  stack: string,
  heard: readonly HeardDaemon[],
): Notice {
  const kept = toKeep(heard);
  const waits =
    kept.length > 0 ? ` The next step is held while nodes hear ${oldDaemonsOf(kept)}.` : "";
  const silent = [...end.tasks.values()].flatMap(({ name, facts, activate }) =>
    facts || activate.spec.state === "absent" || kept.includes(name) ? [] : name,
  );
  const warning =
    silent.length > 0
      ? ` The next step cuts off ${hostList(silent, SHOWN_HOSTS)}, which this run has not reached.`
      : "";
  const callers = outsideCallersWarning(start.config.firewall, [...end.tasks.keys()]);
  const cutsOff = callers === undefined ? "" : ` In the next step, ${callers}.`;
  const command = [
    ...secondStageSettings(start).map((one) => `${one} --stack ${shellWord(stack)}`),
    commandLine({ stack }, "secrets"),
    commandLine({ stack }, "up"),
  ].join(" && ");
  const advice = `No old daemon is left on the hosts that answer.${waits}${warning}${cutsOff} Next, turn on the forwarders and take the logins from the leader, which restarts every daemon`;
  return takeoverStep(change(advice, command));
}

/** Returns the step that replaces an old leader to which runs cannot log in. No other host changes in it. */
function unprobedLeaderStep(
  { plan }: RunStart,
  name: string,
  stack: string,
  danger: string,
): Notice {
  const [host, up] = [plan.hosts.get(name), commandLine({ stack, limit: [name] }, "up")];
  const first = (effect: typeof change, how: string, command: string): Notice => {
    const advice = `take over the leader ${name}, whose old daemon ${danger}. ${how}`;
    return takeoverStep({ ...effect(advice, command, "leader"), covers: { hosts: [name] } });
  };
  if (host?.action !== "deploy" || !host.selfManaged)
    return first(byHand, "Make sure that you can log in to it, and run", up);
  // Only `up` makes the folder that is installed.
  const makeFolder = pulumi.runtime.isDryRun() ? `${up} && ` : "";
  const confirm = `${INSTALLED_VARIABLE}=${shellWord(name)} ${up}`;
  const install = `${makeFolder}${commandLine({ stack }, "install", name)} && ${confirm}`;
  if (host.byInstaller)
    return first(change, "Its installer asks for the password of sudo", install);
  const folder = commandLine({ stack }, "outputs", "--host", name, "--format", "node");
  const how = `Run install.sh from its folder there, and confirm that with \`${confirm}\`. To get the folder`;
  return first(byHand, how, makeFolder + folder);
}

const isFirstStage = ({ takeover, inventoryCopy }: RunStart["config"]): boolean =>
  takeover && inventoryCopy === "whole";

/**
 * Returns the command that takes these hosts over. This run's overrides are repeated only for hosts that it was meant
 * for. `--chown` is proposed anew where a host cannot be taken over without it.
 */
export function upCommand(
  { config }: RunStart,
  hosts: readonly Task[],
  stack: string,
  isLimited = false,
  waits = false,
): string {
  const names = hosts.map(({ name }) => name);
  const meant = overrideLimit(config.limit);
  const isWithinRun = isLimited
    ? names.every((name) => matchesLimit(name, meant))
    : meant.length === 0;
  return withOverrides(commandLine({ stack, limit: isLimited ? names : [] }, "up"), {
    ...(waits && { [WAIT_FOR_JOBS]: "true" }),
    ...(isWithinRun && process.env),
    ...(hosts.some(hasForeignFiles) && { [CHOWN]: "true" }),
  });
}

const hasForeignFiles = ({ facts }: Task): boolean => Boolean(facts?.succession?.foreign);

/** Names the hosts for which a command proposes `--chown`, so that nobody pastes it unawares. */
function chownRemark(hosts: readonly Task[]): string {
  const names = hosts.filter(hasForeignFiles).map(({ name }) => name);
  return names.length === 0
    ? ""
    : `. This changes the owner of the daemon's files on ${hostList(names, SHOWN_HOSTS)}`;
}

/** Prefers a worker that does not train, that the old leader would not kill, and that nothing holds. */
function firstWorker(old: readonly Task[]): Task | undefined {
  const workers = old.filter(({ isVoter, name, facts }) => !isVoter && !leads(name, facts));
  const idle = workers.filter(({ facts }) => trainingOf(facts).length === 0);
  const safe = idle.filter((task) => !isAtRisk(task));
  const best = safe.length > 0 ? safe : idle;
  return best.find(({ activate }) => activate.decision.kind === "needed") ?? best[0] ?? workers[0];
}

function secondStageSettings({ config, plan }: RunStart): string[] {
  const needsRelay = plan.hosts
    .values()
    .some((host) => host.action === "deploy" && (host.relay || host.transport.kind === "none"));
  return [
    "pulumi config set p2p:inventoryCopy without-ssh",
    "pulumi config set --path p2p:paths.enabled true",
    ...(needsRelay && !config.relay ? ["pulumi config set p2p:relay open"] : []),
  ];
}
