/** Adds the settings that a project needs to its .npmrc. A value that the file has already is kept. */

import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

export const NPMRC = ".npmrc";

/** Returns the setting of npm that a package specifier needs, if any. */
function settingFor(given: string): string | undefined {
  const spec = given.replace(/^p2p-fleet@/, "");
  const isGit = /^(git[+:@]|ssh:|(github|gitlab|bitbucket|gist):|[\w.-]+@[\w.-]+:)|\.git(#|$)/;
  const isShorthand = /^\w[\w-]*\/[\w.-]+(#|$)/.test(spec) && !/\.(tgz|tar(\.gz)?)$/.test(spec);
  const isAtForge = /^https?:\/\/(github\.com|gitlab\.com)\/[^/]+\/[^/]+$/.test(spec);
  if (isGit.test(spec) || isShorthand || isAtForge) return "allow-git";
  return /^https?:/.test(spec) ? "allow-remote" : undefined;
}

/**
 * Lets npm 12 fetch this package from Git or from a URL, for the project's own dependencies only.
 * @returns whether the file was written
 */
export function allowSource(folder: string, spec: string): boolean {
  const setting = settingFor(spec);
  return setting !== undefined && addSetting(folder, setting, "root");
}

/**
 * Keeps npx from fetching packages unasked. The name `fleet` at the registry is not ours, and before `npm ci`,
 * `npx fleet` would run that package.
 * @returns whether the file was written
 */
export const forbidFetching = (folder: string): boolean => addSetting(folder, "yes", "false");

function addSetting(folder: string, setting: string, value: string): boolean {
  const file = join(folder, NPMRC);
  const text = existsSync(file) ? readFileSync(file, "utf8") : "";
  if (new RegExp(`^\\s*${setting}\\s*=`, "m").test(text)) return false;
  appendFileSync(file, `${/[^\n]$/.test(text) ? "\n" : ""}${setting}=${value}\n`);
  return true;
}
