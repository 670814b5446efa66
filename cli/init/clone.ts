/** Lets a clone of this repository be the project. It has the program already, and a stack file without init's settings. */

import { existsSync, readFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { ownSetting } from "../../components/shared/pulumiFiles/ownSetting";
import { isRecord, parseYaml } from "../../components/shared/pulumiFiles/projectFile";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { namesakesOf } from "../shared/stack/name";
import { PulumiSession } from "../shared/stack/session";
import { UsageError } from "../shared/terminal/usageError";
import { type GivenSettings, newStackSettings } from "./stackFile";

/** Pulumi writes one of these keys when it creates a stack, unless Pulumi Cloud keeps the stack's key. */
const KEYS_OF_PULUMI = ["encryptionsalt", "secretsprovider", "environment"];

/**
 * Returns whether the file is there, but its stack has yet to be created. Only then may init add settings.
 * @throws UsageError if the backend cannot be asked
 */
export async function awaitsItsStack(file: string, stack: string): Promise<boolean> {
  if (!existsSync(file)) return false;
  const content = parseYaml(file, readFileSync(file, "utf8"));
  if (KEYS_OF_PULUMI.some((key) => key in content)) return false;
  const stacks = await new PulumiSession(false, dirname(file)).stacks(stack);
  return namesakesOf(stacks, stack).length === 0;
}

/**
 * Adds those settings of a new stack that the file lacks, and returns their names. The user's own settings stay.
 * @param hasTailnet is true if `fleet pin` is going to add `p2p:tailnet`
 * @throws UsageError if the edit would change anything else
 */
export function addNewSettings(file: string, given: GivenSettings, hasTailnet: boolean): string[] {
  const before = readFileSync(file, "utf8");
  // The packages come with the training loop, so a stack that has its own p2p:ringrift gets none.
  const wanted = hasSetting(before, "ringrift") ? { ...given, requirements: undefined } : given;
  const added = newStackSettings(wanted).filter(({ name }) => !hasSetting(before, name));
  const names = added.map(({ name }) => name);
  const blocks = added.map(({ text }) => `${text}\n`).join("");
  const after = [...names, ...(hasTailnet ? ["tailnet"] : [])]
    .reduce(withoutExample, before)
    .replace(/^config:\n/m, (key) => key + blocks);

  const old = parseYaml(file, before);
  const values = Object.fromEntries(added.map(({ name, value }) => [`p2p:${name}`, value]));
  const config = { ...(isRecord(old["config"]) && old["config"]), ...values };
  if (!isDeepStrictEqual(parseYaml(file, after), { ...old, config }))
    throw new UsageError(
      `${basename(file)} cannot be edited safely`,
      "move it away, run this again, and copy your own settings into the new file",
    );
  replaceFile(file, before, after);
  return names;
}

export const hasSetting = (text: string, name: string): boolean =>
  ownSetting(text, name).value !== undefined;

/** Removes the paragraph of comments that shows how to turn a setting on. Following it would set the key twice. */
function withoutExample(text: string, name: string): string {
  const comments = "(?:^  #.*\\n)*";
  return text.replace(new RegExp(`${comments}^  # p2p:${name}:.*\\n${comments}\\n`, "m"), "");
}

/** Returns a new project's files without the program. Their references to the installed package lead to the clone. */
export function forClone(files: ReadonlyMap<string, string>, main: string): Map<string, string> {
  const others = [...files].filter(([path]) => path !== main);
  const inPackage = /node_modules\/p2p-fleet\/| in node_modules\/p2p-fleet/g;
  return new Map(others.map(([path, text]) => [path, text.replace(inPackage, "")]));
}
