/** Python packages that a team's daemon needs besides the lab's own. */

import { mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { build, cacheDirectory, keyed, script } from "./cache";
import { LabError } from "./labError";
import { normalizeProject } from "./packageServer";
import { type Progress } from "./progress";

/** The real daemon behaves differently without them, so a lab on Debian's Python has them. */
const DAEMON_PACKAGES: readonly string[] = ["pysyncobj", "paramiko", "numpy"];

/** A name, then optional extras, versions and markers. No option, path or URL. */
const REQUIREMENT = /^([A-Za-z0-9][\w.-]*)\s*(\[[\w\s,.-]*\])?\s*([<>=!~;(][^@/]*)?$/;

/**
 * Reads a pip requirements file. Hashes are dropped, because wheels built here have others.
 * @param file its name, for messages
 * @throws LabError "input" for a line that the lab's package index cannot serve
 */
export function parseRequirements(text: string, file: string): string[] {
  return text.split(/\r?\n/).flatMap((raw, index) => {
    const line = raw.replace(/(^|\s)#.*|--hash[= ]\S+|\\$/g, "").trim();
    if (line === "") return [];
    if (REQUIREMENT.test(line)) return [line];
    throw new LabError(
      "input",
      `${file}:${index + 1}: expected a package such as numpy>=2. ` +
        "The lab's package index cannot serve pip options, paths or URLs.",
    );
  });
}

/** Adds the packages that the real daemon's behaviour depends on, unless they are listed. */
export function withDaemonPackages(requirements: readonly string[]): string[] {
  const named = requirements.map((line) => normalizeProject(REQUIREMENT.exec(line)?.[1] ?? ""));
  return [...requirements, ...DAEMON_PACKAGES.filter((name) => !named.includes(name))];
}

export interface TeamWheels {
  readonly folder: string;
  readonly sizeMib: number;
}

/**
 * Downloads packages and their dependencies on this machine, once for each list.
 * @throws LabError "failed" with pip's message
 */
export async function fillTeamWheels(
  requirements: readonly string[],
  progress: Progress,
  signal?: AbortSignal,
): Promise<TeamWheels> {
  const cache = cacheDirectory(process.env);
  mkdirSync(cache, { recursive: true });
  const folder = join(cache, keyed("requirements", "lab-wheels.sh", requirements));
  const argv = [script("lab-wheels.sh"), folder, ...requirements];
  await build("requirements", folder, argv, progress, signal);
  const bytes = readdirSync(folder).reduce(
    (sum, name) => sum + statSync(join(folder, name)).size,
    0,
  );
  return { folder, sizeMib: Math.ceil(bytes / 1024 / 1024) };
}
