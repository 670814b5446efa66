/**
 * Gets the host agent, and the texts that the commands need, to hosts that have work. These are large or secret, so they
 * are sent over SSH instead of being stored in every resource's state.
 */

import { packAgent } from "../../host/agent";
import { briefOf, type Details as Content, joinDetails } from "../../host/brief";
import { type Connector } from "../../host/connector";
import { NO_DATA_GUARD } from "../../host/notes/disk";
import { withoutGpuCheck } from "../../host/probe/types";
import { briefStageScript, packContent, type Phase, stageScript } from "../../host/remoteText";
import { allowsDowngrade, whyDowngrade } from "../../shared/version";
import { matchesLimit } from "../common/limit";
import { nonceOf, factsOf } from "../conditions/commandDecision";
import { hold } from "../conditions/hold";
import { UNREACHABLE } from "../conditions/probe";
import { holdTask } from "../run/holdTask";
import { type Task } from "../run/task";
import { runProgress } from "./progress";

/** Copying may take this many milliseconds. A host without Python gets longer, because Python is installed first. */
export const STAGE_DEADLINE = 60_000;
export const STAGE_DEADLINE_WITHOUT_PYTHON = 320_000;

/** A disk with this many free bytes certainly has room for the texts of one run. */
const ROOM_FOR_TEXTS = 64 << 20;

/** Returns whether any of the host's commands has to run. */
export function hasWork({ prepare, secrets, join, activate }: Task): boolean {
  return [prepare, secrets, join, activate].some((step) => step?.decision.kind === "needed");
}

/** Returns whether one of the host's commands needs the agent, and the probe did not find it there. */
function needsAgent(task: Task): boolean {
  return (
    hasWork(task) &&
    !task.installer &&
    (task.facts?.installedAgent !== packAgent().digest || isDowngrade(task))
  );
}

const isNewer = ({ facts }: Task): boolean => whyDowngrade("it", facts?.writtenBy) !== undefined;

const isDowngrade = (task: Task): boolean => allowsDowngrade() && isNewer(task);

function mayHaveFullDisk({ facts }: Task): boolean {
  return (facts?.disk ?? []).some((disk) => disk.refusesFiles || disk.freeBytes < ROOM_FOR_TEXTS);
}

/** Returns the texts that each of the host's commands will need in this run. */
export function missingContents(task: Task): ReadonlyMap<Phase, readonly Content[]> {
  const { prepare, secrets, join, activate } = task;
  const details = (step: Task["prepare" | "secrets" | "activate"]): Content[] => {
    const found = step?.decision.kind === "needed" ? briefOf(step.spec).details : null;
    return found ? [found] : [];
  };
  const isJoining = join?.decision.kind === "needed";
  return new Map<Phase, Content[]>([
    ["prepare", [...details(prepare), ...differingFiles(task)]],
    ["secrets", details(secrets)],
    ["join", isJoining ? [joinDetails(join.spec, nonceOf(join.decision))] : []],
    ["activate", details(activate)],
  ]);
}

function differingFiles({ prepare, contents, facts }: Task): Content[] {
  const files =
    prepare.decision.kind === "needed" && "files" in prepare.spec ? prepare.spec.files : [];
  return files.flatMap(({ path, digest }) => {
    const text = contents.get(digest);
    return text === undefined || facts?.files[path]?.digest === digest ? [] : [{ digest, text }];
  });
}

/**
 * Copies the agent to the hosts that lack it, and attaches to each task the texts that its commands need. If a copy
 * fails, the host's work waits for the next run.
 *
 * In two cases the texts are copied now instead. The command plugin cannot send them later. And a host whose disk may
 * be full should fail now, because failing as the canary would stop the whole rollout.
 */
export async function stageAll(
  tasks: readonly Task[],
  connector: Connector,
  isByPlugin: boolean,
): Promise<Task[]> {
  const pack = (contents: readonly Content[]) =>
    Object.fromEntries(contents.map(({ digest, text }) => [digest, packContent(text)]));
  runProgress.begin(
    "agent",
    tasks.filter(needsAgent).map(({ name }) => name),
  );
  return Promise.all(
    tasks.map(async (task) => {
      if (task.installer) return task;
      const missing = [...missingContents(task)].filter(([, contents]) => contents.length > 0);
      const copiesTextsNow = isByPlugin || mayHaveFullDisk(task);
      const textsToCopyNow = copiesTextsNow ? missing.flatMap(([, contents]) => contents) : [];
      const needsCopy = textsToCopyNow.length > 0 || needsAgent(task);
      const failure = needsCopy ? await stage(task, pack(textsToCopyNow), connector) : undefined;
      runProgress.finish(task.name);
      if (failure !== undefined) return postpone(task, failure);
      if (copiesTextsNow) return task;
      return { ...task, enclosed: new Map(missing.map(([phase, texts]) => [phase, pack(texts)])) };
    }),
  );
}

/**
 * Installs the data guard, which keeps the daemon's disk clean-up from deleting all data, on hosts whose `prepare` is
 * held. Copying the agent installs it. Hosts outside the limit stay untouched. Each host gets a warning with the
 * result.
 */
export function guardHeldHosts(
  tasks: readonly Task[],
  connector: Connector,
  { limit, isPreview }: { readonly limit: readonly string[]; readonly isPreview: boolean },
): Promise<Task[]> {
  const guard = async ({ name, connection, target }: Task): Promise<string> => {
    if (!matchesLimit(name, limit)) return `${NO_DATA_GUARD}; run up with this host`;
    if (isPreview) return "up installs the data guard, although the host is held";
    const failure = await connector.stage(connection, {
      ...stageScript(),
      deadline: STAGE_DEADLINE,
    });
    if (failure !== undefined) return `${NO_DATA_GUARD}; it could not be installed: ${failure}`;
    // The copy succeeds even if the guard fails its test on the host, so only a second probe shows the result.
    const secondProbe = target && (await connector.probe([withoutGpuCheck(target)])).get(name);
    return factsOf(secondProbe)?.lacksDataGuard
      ? `${NO_DATA_GUARD}; the new guard has failed its trial on the host`
      : "the data guard was installed, although the host is held";
  };
  const needsDataGuard = (task: Task): boolean =>
    task.facts?.lacksDataGuard === true &&
    task.prepare.decision.kind === "waiting" &&
    !isNewer(task);
  return Promise.all(
    tasks.map(async (task) =>
      needsDataGuard(task) ? { ...task, warnings: [...task.warnings, await guard(task)] } : task,
    ),
  );
}

async function stage(
  task: Task,
  contents: Readonly<Record<string, string>>,
  connector: Connector,
): Promise<string | undefined> {
  const deadline = task.facts?.python ? STAGE_DEADLINE : STAGE_DEADLINE_WITHOUT_PYTHON;
  const script = needsAgent(task)
    ? stageScript(contents, null, isDowngrade(task))
    : briefStageScript(contents);
  return connector.stage(task.connection, { ...script, deadline });
}

function postpone(task: Task, failure: string): Task {
  const held = hold(UNREACHABLE, `unreachable: the agent could not be copied: ${failure}`);
  const decision = { ...held, fault: "degraded" } as const;
  return { ...holdTask(task, decision), warnings: [...task.warnings, decision.why] };
}
