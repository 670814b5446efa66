/**
 * Copies the host agent, and what the commands need, to hosts that have work. It is large or secret, so it is sent over
 * SSH instead of being stored in every resource's state.
 */

import { allowsDowngrade, FORMAT } from "../../version";
import { nonceOf } from "../commandDecision";
import { packAgent } from "../../host/agent";
import { briefOf, joinDetails } from "../../host/brief";
import { type Connector } from "../../host/connector";
import { briefStageScript, packContent, stageScript } from "../../host/remoteText";
import { type Task } from "./task";

/** Copying may take this many milliseconds. A host without Python gets longer, because Python is installed first. */
const STAGE_DEADLINE = 60_000;
export const STAGE_DEADLINE_WITHOUT_PYTHON = 320_000;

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

/** Returns the texts, by digest, that the host's commands will need in this run. */
export function missingContents(task: Task): ReadonlyMap<string, string> {
  const { prepare, secrets, join, activate, contents, facts } = task;
  const details = [
    ...[prepare, secrets, activate].flatMap((step) =>
      step?.decision.kind === "needed" ? (briefOf(step.spec).details ?? []) : [],
    ),
    ...(join?.decision.kind === "needed" ? [joinDetails(join.spec, nonceOf(join.decision))] : []),
  ];
  const files =
    prepare.decision.kind === "needed" && "files" in prepare.spec ? prepare.spec.files : [];
  const differing = files.filter(({ path, digest }) => facts?.files[path]?.digest !== digest);
  return new Map([
    ...details.map(({ digest, text }) => [digest, text] as const),
    ...differing.flatMap(({ digest }) => {
      const text = contents.get(digest);
      return text === undefined ? [] : [[digest, text] as const];
    }),
  ]);
}

/**
 * Copies what each host's commands need, and returns the tasks. If that fails, the host's work waits for the next run.
 */
export async function stageAll(tasks: readonly Task[], connector: Connector): Promise<Task[]> {
  const packed = new Map<string, string>();
  const pack = (digest: string, text: string): string => {
    const known = packed.get(digest) ?? packContent(text);
    packed.set(digest, known);
    return known;
  };
  return Promise.all(
    tasks.map(async (task) => {
      const missing = missingContents(task);
      if (missing.size === 0 && !needsAgent(task)) return task;
      const contents = Object.fromEntries(
        [...missing].map(([digest, text]) => [digest, pack(digest, text)]),
      );
      const failure = await stage(task, contents, connector);
      return failure === undefined ? task : postpone(task, failure);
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
