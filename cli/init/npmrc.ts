/** Lets npm 12 fetch this package from Git or from a URL, which it refuses unless the project's .npmrc allows it. */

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
 * Allows the source for the project's own dependencies only. A value that the file has already is kept.
 * @returns whether the file was written
 */
export function allowSource(folder: string, spec: string): boolean {
  const [setting, file] = [settingFor(spec), join(folder, NPMRC)];
  if (setting === undefined) return false;
  const text = existsSync(file) ? readFileSync(file, "utf8") : "";
  if (new RegExp(`^\\s*${setting}\\s*=`, "m").test(text)) return false;
  appendFileSync(file, `${/[^\n]$/.test(text) ? "\n" : ""}${setting}=root\n`);
  return true;
}
