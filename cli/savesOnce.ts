/**
 * Decides whether `fleet up` has the Pulumi CLI save the state once, at the end, instead of before and after each
 * change.
 */

import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { MANY_HOSTS } from "../components/fleet/report/stateSaves";
import { PROGRAM } from "./init/project";
import { DEFAULT_INVENTORY } from "./inventoryFile";
import { projectRoot } from "./projectRoot";
import { peekStackFiles } from "./stack/files";
import { findProjectFile, isRecord, parseYaml } from "./stack/projectFile";
import { loadStackContext } from "./stack/settings";

/**
 * Returns true for a large fleet whose program is ours alone. After a killed run, our next one finds what that had
 * made, but what a team adds to the program could be lost.
 * @param stack as given on the command line
 */
export function savesOnce(stack: string | undefined): boolean {
  try {
    const file = findProjectFile(process.cwd());
    if (file === undefined) return false;
    const root = dirname(file);
    if (!isOurs(root, parseYaml(file, readFileSync(file, "utf8"))["main"])) return false;
    if (stack !== undefined && peekStackFiles(stack).unopened) return false;
    const inventory =
      stack === undefined
        ? join(root, DEFAULT_INVENTORY)
        : loadStackContext(undefined, { stack }).file;
    const { hosts } = parseYaml(inventory, readFileSync(inventory, "utf8"));
    return isRecord(hosts) && Object.keys(hosts).length >= MANY_HOSTS;
  } catch {
    // Whatever is wrong with these files, the run itself says.
    return false;
  }
}

function isOurs(root: string, main: unknown): boolean {
  if (root === projectRoot()) return true;
  const program = typeof main === "string" ? join(root, main) : "";
  return existsSync(program) && readFileSync(program, "utf8").trim() === PROGRAM;
}
