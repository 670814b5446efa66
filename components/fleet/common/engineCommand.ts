/**
 * Finds out what the engine was asked to do. Its protocol does not tell a program, so this reads its command line.
 * Pure.
 */

import { type RunningProcess } from "../../shared/processes";
import { hasSwitch, parseArguments, valuesOf } from "./pulumiArguments";

/** `fleet` passes the engine's arguments in this variable as JSON, so the program needs no list of processes. */
export const ARGUMENTS_VARIABLE = "FLEET_ENGINE_ARGUMENTS";

export const engineEnvironment = (words: readonly string[]): Record<string, string> => ({
  [ARGUMENTS_VARIABLE]: JSON.stringify(words),
});

/** The patterns of `--target`, `--exclude` and their relatives. */
export interface Selection {
  readonly targets: readonly string[];
  readonly excluded: readonly string[];
  /** False if the engine also follows dependencies, or takes patterns from the environment. */
  readonly isExact: boolean;
}

export interface EngineCommand {
  /** True for `refresh` and `destroy`, which run the program with `--run-program`, but create and update nothing. */
  readonly skipsUpdates: boolean;
  readonly destroys?: true;
  /** A destroy leaves out the protected resources, and what they depend on. */
  readonly excludesProtected?: true;
  /** True for a preview that makes an update plan, and for an update that has to follow one. */
  readonly usesPlan: boolean;
  /** The engine reads its resources first, and drops deleted ones from the state. */
  readonly refreshes?: true;
  /** The engine prints each resource's diff, and neither a policy pack nor a saved plan reads the inputs. */
  readonly printsDiff?: true;
  /** Set if the engine leaves resources out. */
  readonly selection?: Selection;
}

export const PLAIN_UPDATE: EngineCommand = { skipsUpdates: false, usesPlan: false };

export const NO_ENGINE_FOUND =
  "the Pulumi CLI was not found in this machine's list of processes, so this run is taken for a plain update or preview. Do not use --target, --exclude, saved plans or --run-program this way; `npx fleet up` and `npx fleet preview` pass their options on";

const UPDATING = ["up", "update", "preview", "pre", "watch"];
const DESTROYING = ["destroy", "down", "dn"];
const NOT_UPDATING = ["refresh", ...DESTROYING];
/** The language host is looked for among this many ancestors: it is the program's parent, unless there is a wrapper. */
const GENERATIONS = 3;

function verbOf(words: readonly string[]): string | undefined {
  return parseArguments(words)
    .flatMap((argument) => (argument.names.length === 0 ? argument.words : []))
    .find((word) => [...UPDATING, ...NOT_UPDATING].includes(word));
}

/** Returns whether the command is `up`, whose preview is followed by the update or by a question. */
export const isUpCommand = (words: readonly string[]): boolean =>
  ["up", "update"].includes(verbOf(words) ?? "");

/** Returns whether the command is `preview`, after which no update follows. */
export const isPreviewCommand = (words: readonly string[]): boolean =>
  ["preview", "pre"].includes(verbOf(words) ?? "");

/**
 * Parses the engine's command line.
 * @param environment the engine's, where `PULUMI_OPTION_*` stands for an option
 */
export function readEngineCommand(
  words: readonly string[],
  environment: NodeJS.ProcessEnv,
): EngineCommand {
  const given = parseArguments(words);
  const verb = verbOf(words);
  if (verb === "refresh") return { skipsUpdates: true, usesPlan: false };
  const variable = (name: string): string => environment[`PULUMI_OPTION_${name}`] ?? "";
  const isOn = (name: string): boolean =>
    hasSwitch(given, name) || /^(true|1)$/.test(variable(name.toUpperCase().replaceAll("-", "_")));
  const usesPlan =
    valuesOf(given, "plan", "save-plan").length > 0 ||
    variable(verb?.startsWith("pre") ? "SAVE_PLAN" : "PLAN") !== "" ||
    isOn("strict");
  const targets = valuesOf(given, "target", "target-replace");
  const excluded = valuesOf(given, "exclude");
  const hasVariable = ["TARGET", "TARGET_REPLACE", "EXCLUDE"].some(variable);
  const isExact = !hasVariable && !hasSwitch(given, "target-dependents", "exclude-dependents");
  const hasPolicies = valuesOf(given, "policy-pack").length > 0 || variable("POLICY_PACK") !== "";
  const printsDiff = isOn("diff") && !isOn("json") && !hasPolicies && !usesPlan;
  const selects = hasVariable || targets.length + excluded.length > 0;
  const selection = selects && { selection: { targets, excluded, isExact } };
  if (DESTROYING.includes(verb ?? ""))
    return {
      skipsUpdates: true,
      usesPlan: false,
      destroys: true,
      ...(isOn("exclude-protected") && { excludesProtected: true }),
      ...selection,
    };
  return {
    skipsUpdates: false,
    usesPlan,
    ...(isOn("refresh") && { refreshes: true }),
    ...(printsDiff && { printsDiff }),
    ...selection,
  };
}

/** Returns whether the engine leaves a resource out, or undefined if the patterns do not tell. */
export function isLeftOutBy(selection: Selection | undefined, urn: string): boolean | undefined {
  if (selection === undefined) return false;
  const { targets, excluded, isExact } = selection;
  const matches = (glob: string): boolean => urnPattern(glob).test(urn);
  if (excluded.some(matches)) return true;
  if (targets.some(matches) && excluded.length === 0) return false;
  return isExact ? targets.length > 0 && !targets.some(matches) : undefined;
}

/** As in Pulumi, `**` matches anything, and `*` anything but a colon. */
export function urnPattern(glob: string): RegExp {
  const source = glob.replace(/\*\*?|[^*]+/g, (part) =>
    part === "**" ? ".*" : part === "*" ? "[^:]*" : RegExp.escape(part),
  );
  return new RegExp(`^${source}$`);
}

type Words = readonly string[];

/** Returns the command line of the engine whose language host has started a program. The embedded engine has none. */
export function engineAbove(program: number, processes: readonly RunningProcess[]): Words[] {
  const parentOf = (child?: RunningProcess) => processes.find(({ pid }) => pid === child?.parent);
  let process = processes.find(({ pid }) => pid === program);
  for (let generation = 0; generation < GENERATIONS; generation++) {
    process = parentOf(process);
    if (!/(^|\/)pulumi-language-\w+( |$)/.test(process?.command ?? "")) continue;
    const engine = parentOf(process);
    return engine ? [wordsOf(engine)] : [];
  }
  return [];
}

/** Returns the command lines of the engines that an inline program's process has started for stacks of this name. */
export function enginesBelow(
  program: number,
  stack: string,
  processes: readonly RunningProcess[],
): Words[] {
  const lines = processes
    .filter(({ parent }) => parent === program)
    .map(wordsOf)
    .filter((words) => {
      const given = parseArguments(words);
      const named = valuesOf(given, "stack")[0]?.split("/").at(-1);
      return named === stack && valuesOf(given, "client").length > 0;
    });
  // A plain `refresh` or `destroy` asks for no program, unless the environment says so.
  const asking = lines.filter(
    (words) =>
      !readEngineCommand(words, {}).skipsUpdates || hasSwitch(parseArguments(words), "run-program"),
  );
  return asking.length > 0 ? asking : lines;
}

const wordsOf = ({ words, command }: RunningProcess): Words => words ?? command.split(" ");
