/** Chooses how the Pulumi CLI saves the state and collects garbage during `up`, by the size of the fleet. */

import { existsSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  MANY_HOSTS,
  SAVE_ONCE,
  SAVE_ONCE_HOSTS,
} from "../../../components/fleet/report/stateSaves";
import { projectRoot } from "../../../components/shared/projectRoot";
import { findProjectFile, parseYaml } from "../../../components/shared/pulumiFiles/projectFile";
import { parseInventory } from "../../../hosts/document";
import { isMapping } from "../../../hosts/mapping";
import { DEFAULT_INVENTORY, readInventory } from "../inventory/inventoryFile";
import { PROGRAM } from "../project/program";
import { peekStackFiles } from "../stack/files";
import { loadStackContext } from "../stack/settings";

/** With this, the CLI and Go plugins collect garbage earlier. It saves memory, and costs them up to half as much time again. */
const SMALLER_HEAP = { GOGC: "25" };

/**
 * Returns the variables that speed up the Pulumi CLI for a large fleet. One makes it save the state only at the end. That
 * is not set if the team has added to the program: we find our own resources again after a killed run, but not theirs.
 * @param stack as given on the command line
 */
export function engineSettings(stack: string | undefined): Record<string, string> {
  try {
    const file = findProjectFile(process.cwd());
    if (file === undefined) return {};
    const root = dirname(file);
    const hosts = countHosts(root, stack);
    const { main } = parseYaml(file, readFileSync(file, "utf8"));
    const savesOnce = hosts >= SAVE_ONCE_HOSTS && isOurs(file, main);
    return { ...(hosts >= MANY_HOSTS && SMALLER_HEAP), ...(savesOnce && { [SAVE_ONCE]: "true" }) };
  } catch {
    // The run itself says what is wrong with these files.
    return {};
  }
}

/** Returns the number of entries in the stack's inventory, or 0 if only Pulumi can tell which file that is. */
function countHosts(root: string, stack: string | undefined): number {
  if (stack !== undefined && peekStackFiles(stack).unopened) return 0;
  const inventory =
    stack === undefined
      ? join(root, DEFAULT_INVENTORY)
      : loadStackContext(undefined, { stack }).file;
  const values = parseInventory(readInventory(inventory)).document?.root;
  return isMapping(values) && isMapping(values["hosts"]) ? Object.keys(values["hosts"]).length : 0;
}

/** Returns whether the project file starts this package's program and nothing else. */
function isOurs(file: string, main: unknown): boolean {
  // A lab's project consists of links to this package's own files.
  if (dirname(realpathSync(file)) === projectRoot()) return true;
  const program = typeof main === "string" ? join(dirname(file), main) : "";
  return existsSync(program) && readFileSync(program, "utf8").trim() === PROGRAM;
}
