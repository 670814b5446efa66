/** Lets pnpm 12 install this package. It fails if dependencies have install scripts, although none of those is needed. */

import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";

const WORKSPACE = "pnpm-workspace.yaml";

/**
 * Turns that failure into a warning, also for later installations. The scripts still do not run. A value that the file
 * has already is kept.
 * @returns the file's path from the folder, if it was written
 */
export function allowUnbuiltPackages(folder: string): string | undefined {
  const file = workspaceAround(folder) ?? join(folder, WORKSPACE);
  const text = existsSync(file) ? readFileSync(file, "utf8") : "";
  if (/^["']?strictDepBuilds["']?\s*:/m.test(text)) return undefined;
  appendFileSync(file, `${/[^\n]$/.test(text) ? "\n" : ""}strictDepBuilds: false\n`);
  return relative(folder, file);
}

/** pnpm reads only the nearest such file, so a new one would take the project out of its workspace. */
function workspaceAround(folder: string): string | undefined {
  if (existsSync(join(folder, WORKSPACE))) return join(folder, WORKSPACE);
  return folder === dirname(folder) ? undefined : workspaceAround(dirname(folder));
}
