/**
 * What the engine was asked to do. Its protocol does not tell a program, so this comes from its command line. Pure.
 */

import { type RunningProcess } from "../processes";
import { isTargetOption } from "./targets";

export interface EngineCommand {
  /** `refresh` or `destroy`, which run the program with `--run-program`, but create and update nothing. */
  readonly skipsUpdates: boolean;
  /** A preview that makes an update plan, or an update that has to follow one. */
  readonly usesPlan: boolean;
  /** It leaves resources out, by `--target` or one of its relatives. */
  readonly hasTargets?: true;
}

export const PLAIN_UPDATE: EngineCommand = { skipsUpdates: false, usesPlan: false };

const UPDATING = ["up", "update", "preview", "pre", "watch"];
const NOT_UPDATING = ["refresh", "destroy", "down", "dn"];
/** Options before the command whose value may look like one. */
const WITH_VALUE = /^(-[a-zA-Z]*[Csm]|--(cwd|stack|message|config-file))$/;
const PLAN_OPTION = /^(--(save-)?plan(=.+)?|--strict(=true)?)$/;
/** The program's parent, or further up if there is a wrapper. */
const GENERATIONS = 3;

/** @param environment the engine's, where `PULUMI_OPTION_*` stands for an option */
export function readEngineCommand(line: string, environment: NodeJS.ProcessEnv): EngineCommand {
  const words = line.split(" ");
  const verb = words.find(
    (word, index) =>
      [...UPDATING, ...NOT_UPDATING].includes(word) && !WITH_VALUE.test(words[index - 1] ?? ""),
  );
  if (verb !== undefined && NOT_UPDATING.includes(verb))
    return { skipsUpdates: true, usesPlan: false };
  const variable = verb?.startsWith("pre") ? "PULUMI_OPTION_SAVE_PLAN" : "PULUMI_OPTION_PLAN";
  const usesPlan =
    words.some((word) => PLAN_OPTION.test(word)) ||
    Boolean(environment[variable]) ||
    /^(true|1)$/.test(environment["PULUMI_OPTION_STRICT"] ?? "");
  const hasTargets =
    words.some(isTargetOption) ||
    ["TARGET", "TARGET_REPLACE", "EXCLUDE"].some((name) => environment[`PULUMI_OPTION_${name}`]);
  return { skipsUpdates: false, usesPlan, ...(hasTargets && { hasTargets }) };
}

/** The command line of the engine whose language host has started a program; none for the embedded engine. */
export function engineAbove(program: number, all: readonly RunningProcess[]): string[] {
  const parentOf = (child?: RunningProcess) => all.find(({ pid }) => pid === child?.parent);
  let process = all.find(({ pid }) => pid === program);
  for (let generation = 0; generation < GENERATIONS; generation++) {
    process = parentOf(process);
    if (!/(^|\/)pulumi-language-\w+( |$)/.test(process?.command ?? "")) continue;
    const engine = parentOf(process);
    return engine ? [engine.command] : [];
  }
  return [];
}

/** The command lines of the engines that an inline program's process has started for stacks of this name. */
export function enginesBelow(
  program: number,
  stack: string,
  all: readonly RunningProcess[],
): string[] {
  const lines = all.flatMap(({ parent, command }) => {
    const named = / --stack[ =](\S+)/.exec(command)?.[1]?.split("/").at(-1);
    return parent === program && command.includes(" --client=") && named === stack ? [command] : [];
  });
  // A plain `refresh` or `destroy` asks for no program, unless the environment says so.
  const asking = lines.filter(
    (line) => !readEngineCommand(line, {}).skipsUpdates || / --run-program(=true)?( |$)/.test(line),
  );
  return asking.length > 0 ? asking : lines;
}
