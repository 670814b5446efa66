/** Tells bin/runtime/stackOptions.js who reads a preview. It has its own bundle, because it runs before the program. */

import { basename } from "node:path";
import { ownLineage } from "../../shared/processes";
import { ARGUMENTS_VARIABLE, engineAbove } from "./engineCommand";
import { parseArguments } from "./pulumiArguments";

/** With these options, a policy, a program or a saved plan reads a preview's outputs. */
const READING = ["policy", "json", "output", "event-log", "save-plan", "plan", "strict"];

/** Returns whether only a person reads the outputs of the engine that has this command line. */
export function isForPerson(
  words: readonly string[] = engineAbove(process.pid, ownLineage())[0] ?? [],
  environment: NodeJS.ProcessEnv = process.env,
): boolean {
  // Pulumi's service may run an organization's policies without any option.
  if (environment["PULUMI_NODEJS_ORGANIZATION"] !== "organization") return false;
  const setsOptions = (name: string) =>
    name.startsWith("PULUMI_OPTION_") || name === ARGUMENTS_VARIABLE;
  if (basename(words[0] ?? "") !== "pulumi" || Object.keys(environment).some(setsOptions))
    return false;
  const options = parseArguments(words).flatMap(({ names }) => names);
  return !options.some((name) => READING.some((start) => name.startsWith(start)));
}
