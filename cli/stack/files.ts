/** Reads a stack's settings from Pulumi.yaml and the stack's own file, as Pulumi passes them to the program. */

import { readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { whyUnreadable } from "../../hosts/unreadable";
import { openConfig, type Refuse } from "./openConfig";
import {
  findProjectFile,
  isRecord,
  parseYaml,
  readSettingsBlock,
  StackFileError,
} from "./projectFile";
import { UsageError } from "../usageError";

export interface StackFiles {
  /** Relative path of the stack's own file. */
  readonly file: string;
  /** Relative path of the folder that the program runs in; empty if it is the current one. */
  readonly folder: string;
  /** By name without `p2p:`; JSON for lists and mappings, and a placeholder for a secret. */
  readonly values: ReadonlyMap<string, string>;
  /** Names of encrypted settings. */
  readonly encrypted: readonly string[];
}

const PROJECT = "p2p";
/** Placeholder, because secrets cannot be read without the passphrase. */
const CLOSED = { decrypt: () => "[secret]" };

/**
 * @param stack its name, also as `organization/project/name`
 * @param refuse is told of single settings that Pulumi would refuse, in place of an error
 * @throws UsageError if a file cannot be read, or Pulumi would refuse it
 */
export function readStackFiles(stack: string, refuse?: Refuse): StackFiles {
  const here = process.cwd();
  const projectFile = findProjectFile(here);
  const root = projectFile === undefined ? here : dirname(projectFile);
  const name = `Pulumi.${basename(stack)}.yaml`;
  try {
    const project = projectFile === undefined ? {} : readYaml(projectFile);
    // Keys without a namespace belong to the project, which may have any name.
    const projectName = typeof project["name"] === "string" ? project["name"] : PROJECT;
    const { stackConfigFolder, config } = readSettingsBlock(projectName, root, project);
    const file = relative(here, join(stackConfigFolder, name));
    const own = readYaml(file)["config"];
    const { values, secretKeys } = openConfig(
      { name: projectName, file: projectFile ?? "Pulumi.yaml", config },
      { config: isRecord(own) ? own : {} },
      CLOSED,
      refuse,
    );
    return {
      file,
      folder: relative(here, root),
      values: new Map(Object.entries(values).flatMap(([key, value]) => ours(key, value))),
      encrypted: secretKeys.flatMap((key) => ours(key, key).map(([setting]) => setting)),
    };
  } catch (error) {
    if (error instanceof StackFileError) throw new UsageError(`${name}: ${error.message}`);
    throw error;
  }
}

/** For a caller that wants one setting, whatever is wrong with the others. */
export const peekStackFiles = (stack: string): StackFiles => readStackFiles(stack, () => undefined);

function readYaml(file: string): Record<string, unknown> {
  try {
    return parseYaml(file, readFileSync(file, "utf8"));
  } catch (error) {
    if (error instanceof StackFileError) throw error;
    throw new UsageError(
      `cannot read ${file}: ${whyUnreadable(error)}`,
      "run this where the stack's file is",
    );
  }
}

/** Skips settings of other programs, such as providers' credentials. */
function ours<T>(key: string, value: T): [string, T][] {
  return key.startsWith(`${PROJECT}:`) ? [[key.slice(PROJECT.length + 1), value]] : [];
}
