/** Chooses the name of a new project. A backend finds a stack by that name, so two projects must not have the same. */

import { randomBytes } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";

/** Returns the project that `--stack` names, `p2p` if the folder has a stack already, or else a random name. */
export function newProjectName(folder: string, stack: string): string {
  const [, named, last] = stack.split("/");
  if (named !== undefined && last !== undefined) return named;
  // Such a file belongs to a stack that exists, from the time when every project had this name.
  const files = existsSync(folder) ? readdirSync(folder) : [];
  if (files.some((file) => /^Pulumi\..+\.yaml$/.test(file))) return "p2p";
  return `p2p-${randomBytes(4).toString("hex")}`;
}
