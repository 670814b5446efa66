/** Gives the steps with which a recap ends, with the commands that its reader types. */

import { shellWord } from "../../../hosts/shellWord";
import { splitPatterns } from "../common/limit";
import { flagOf, isSet, SWITCHES } from "../common/overrides";
import { TOPICS } from "../conditions/step";
import { commandLine, type GivenOverrides, overridesFor } from "../next/commandLine";
import { type Action, type NextStep } from "../next/nextStep";
import { type StoredAction, type StoredStep } from "../state/recap";
import { hangingJobSteps } from "./awaitedJobs";
import { type RunRecap } from "./commits";

/** Says how the reader has started the run, so that a further one is started in the same way. */
export type Caller =
  | { readonly by: "fleet"; readonly stack?: string | undefined }
  | { readonly by: "pulumi" }
  | { readonly by: "lab"; readonly id: string };

export const PULUMI: Caller = { by: "pulumi" };

export type Repetition = NonNullable<StoredAction["up"]>;

/** A longer limit is not printed, but read from the stack's outputs. */
const MAX_LIMIT_LENGTH = 300;

/**
 * Returns all steps of a run. They repeat this process's overrides, but only for the hosts that those were given for.
 * @param repeat builds the command that repeats the run, if that is no `up`
 */
export function stepsOf(
  recap: RunRecap,
  caller: Caller = PULUMI,
  repeat = (up: Repetition): string => upCommand(up, recap, caller),
): NextStep[] {
  const typed = ({ advice, command, up }: StoredAction): Action => ({
    advice,
    command: up ? repeat(up) : command,
  });
  // A lab has only its own commands, so an alternative with another would not work there.
  const works = ({ command }: StoredAction): boolean => caller.by !== "lab" || !command;
  const hanging = hangingJobSteps(recap);
  // A job that is both old and idle needs only the step that can also end it.
  const stored = (recap.steps ?? olderSteps(recap, caller))
    .filter(({ topic }) => topic !== TOPICS.hangingJob || hanging.length === 0)
    .map((step) => withCanaryWait(step, recap, caller));
  return [...hanging, ...stored].map((step) => ({
    ...step,
    ...typed(step),
    up: undefined,
    or: step.or?.filter(works).map(typed),
  }));
}

/**
 * Puts the shorter wait first, if the run's commit lacks only a free canary. The stack does not store this command,
 * because it names a deploy, and so differs in every run.
 */
function withCanaryWait(step: StoredStep, recap: RunRecap, caller: Caller): StoredStep {
  const { wanted, commits = [], deployId, plan } = recap;
  const { up, topic, ...rest } = step;
  const lacksCanary = wanted && commits.some(({ isBusyCanary }) => isBusyCanary);
  if (topic !== TOPICS.wait || !up?.variables || !lacksCanary || plan || caller.by === "lab")
    return step;
  const scope = { stack: up.stack, limit: up.limit, deployId, overrides: givenOverrides(recap) };
  return {
    ...rest,
    topic,
    advice:
      "A worker has to try the new code first, and all are busy. To ship it once the first job has ended",
    command: commandLine(scope, "deploy", wanted, "--wait-for-canary"),
    or: [{ advice: "to wait for every job, with the stack locked", up }],
  };
}

const givenOverrides = ({ overrideLimit }: RunRecap): GivenOverrides => ({
  variables: SWITCHES.filter(isSet),
  limit: overrideLimit ?? splitPatterns(process.env["P2P_LIMIT"] ?? ""),
});

/** Returns the step of a recap that a version before 0.13.0 has stored. */
function olderSteps({ next, retry }: RunRecap, caller: Caller): StoredStep[] {
  if (next)
    return [{ advice: next.text, command: next.command, effect: "changes", urgency: "code" }];
  const stack = caller.by === "fleet" ? caller.stack : undefined;
  const advice = "Remove the causes that are listed above. Then run";
  return retry
    ? [{ advice, up: { stack, limit: splitPatterns(retry) }, effect: "manual", urgency: "host" }]
    : [];
}

function upCommand(up: Repetition, recap: RunRecap, caller: Caller): string {
  const { stack, limit, variables = [] } = up;
  const overrides = [...new Set([...variables, ...overridesFor(limit, givenOverrides(recap))])];
  const hosts = limit.join();
  if (hosts.length <= MAX_LIMIT_LENGTH || hosts !== recap.retry || caller.by === "lab")
    return typedBy(caller, stack, overrides, hosts && shellWord(hosts));
  // `&&`, because `up` with an empty limit, after a failed first command, would mean every host.
  const read = commandLine({ stack }, "outputs", "--format", "retry");
  return `limit=$(${read}) && ${typedBy(caller, stack, overrides, '"$limit"')}`;
}

/** @param limit a quoted word, or nothing for all hosts */
function typedBy(
  caller: Caller,
  stack: string | undefined,
  overrides: readonly string[],
  limit: string,
): string {
  const words =
    caller.by === "pulumi"
      ? [
          ...overrides.map((variable) => `${variable}=true`),
          limit && `P2P_LIMIT=${limit}`,
          "pulumi up",
          stack && `--stack ${shellWord(stack)}`,
        ]
      : [
          caller.by === "lab"
            ? commandLine({}, "lab up", "--id", caller.id)
            : commandLine({ stack }, "up"),
          limit && `--limit ${limit}`,
          ...overrides.map(flagOf),
        ];
  return words.filter(Boolean).join(" ");
}
