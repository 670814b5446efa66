/**
 * Gets the host agent, and the texts that the commands need, to hosts that have work. These are large or secret, so they
 * are sent over SSH instead of being stored in every resource's state.
 */

import { allowsDowngrade, FORMAT } from "../../version";
import { nonceOf } from "../commandDecision";
import { packAgent } from "../../host/agent";
import { briefOf, type Details as Content, joinDetails } from "../../host/brief";
import { type Connector } from "../../host/connector";
import { briefStageScript, packContent, type Phase, stageScript } from "../../host/remoteText";
import { progress } from "./progress";
import { type Task } from "./task";

/** Copying may take this many milliseconds. A host without Python gets longer, because Python is installed first. */
const STAGE_DEADLINE = 60_000;
export const STAGE_DEADLINE_WITHOUT_PYTHON = 320_000;

/** A disk with this many free bytes certainly has room for the texts of one run. */
const ROOM_FOR_TEXTS = 64 << 20;

/** Returns whether any of the host's commands has to run. */
export function hasWork({ prepare, secrets, join, activate }: Task): boolean {
  return [prepare, secrets, join, activate].some((step) => step?.decision.kind === "needed");
}

/** Returns whether one of the host's commands needs the agent, and the probe did not find it there. */
function needsAgent(task: Task): boolean {
  return hasWork(task) && (task.facts?.installedAgent !== packAgent().digest || isDowngrade(task));
}

function isDowngrade({ facts }: Task): boolean {
  return allowsDowngrade() && (facts?.writtenBy?.format ?? 0) > FORMAT;
}

function mayRefuseTexts({ facts }: Task): boolean {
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
 * Copies the agent to the hosts that lack it, and returns the tasks with the texts that their commands take along. The
 * plugin sends only a command's input, so for it the texts are copied now. If a copy fails, the host's work waits for
 * the next run. So a host whose disk may be full gets its texts now too: as a failed canary, it would hold all others.
 */
export async function stageAll(
  tasks: readonly Task[],
  connector: Connector,
  isByPlugin: boolean,
): Promise<Task[]> {
  const packed = new Map<string, string>();
  const packOnce = ({ digest, text }: Content): [string, string] => {
    const known = packed.get(digest) ?? packContent(text);
    packed.set(digest, known);
    return [digest, known];
  };
  const pack = (contents: readonly Content[]) => Object.fromEntries(contents.map(packOnce));
  progress.begin(
    "agent",
    tasks.filter(needsAgent).map(({ name }) => name),
  );
  return Promise.all(
    tasks.map(async (task) => {
      const missing = [...missingContents(task)].filter(([, contents]) => contents.length > 0);
      const isAhead = isByPlugin || mayRefuseTexts(task);
      const ahead = isAhead ? missing.flatMap(([, contents]) => contents) : [];
      const isDue = ahead.length > 0 || needsAgent(task);
      const failure = isDue ? await stage(task, pack(ahead), connector) : undefined;
      progress.finish(task.name);
      if (failure !== undefined) return postpone(task, failure);
      if (isAhead) return task;
      return { ...task, enclosed: new Map(missing.map(([phase, texts]) => [phase, pack(texts)])) };
    }),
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
  const decision = {
    kind: "waiting",
    cause: "unreachable",
    why: `unreachable: the agent could not be copied: ${failure}`,
  } as const;
  return {
    ...task,
    prepare: { ...task.prepare, decision },
    secrets: task.secrets && { ...task.secrets, decision },
    ...(task.join ? { join: { ...task.join, decision, key: null } } : {}),
    activate: { ...task.activate, decision },
    warnings: [...task.warnings, decision.why],
  };
}
