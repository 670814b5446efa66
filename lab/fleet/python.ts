/** A Python environment of this machine, which `--python` shows to every host, so that torch is there once. */

import { spawnSync } from "node:child_process";
import { existsSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { insideHost, type LabHandle } from "../hosts/boot";
import { PYTHON_MOUNT } from "../hosts/container";
import { groupOf, isAlive } from "../hosts/machine";
import { LabError } from "./labError";
import { run } from "./run";
import { type SharedPython } from "./sharedPython";

const OLDEST_MINOR = 10;
const DESCRIBE = `import importlib.util, json, os, sys
print(json.dumps({
    "prefix": os.path.realpath(sys.prefix),
    "base": sys.base_prefix,
    "minor": sys.version_info[1],
    "hasTorch": importlib.util.find_spec("torch") is not None,
}))`;
const ARGUMENTS = ["-IBc", DESCRIBE];
/** Hosts have a Python of their own here, and must keep it. */
const SYSTEM_PREFIX = /^\/(usr(\/local)?)?$/;

interface Description {
  readonly prefix: string;
  readonly base: string;
  readonly minor: number;
  readonly hasTorch: boolean;
}

const invalid = (text: string): LabError => new LabError("input", `--python: ${text}`);
const lastLine = (text: string): string => text.trim().split("\n").at(-1) ?? "";

/**
 * @param path a venv or a conda environment
 * @throws LabError "input" if it is neither, does not run, or is too old for the daemon
 */
export function readPython(path: string): SharedPython {
  const expected = "name the folder of a venv or a conda environment, which has bin/python";
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory())
    throw invalid(`${path} is not a folder; ${expected}`);
  const folder = realpathSync(path);
  if (SYSTEM_PREFIX.test(folder)) throw invalid(`${path} is the system's own Python; ${expected}`);
  if (folder.startsWith("/run/")) throw invalid(`the lab cannot see /run; move ${path} elsewhere`);
  const python = join(folder, "bin", "python");
  if (!existsSync(python)) throw invalid(`${python} is missing or a broken link; ${expected}`);
  const asked = spawnSync(python, ARGUMENTS, { encoding: "utf8", timeout: 60_000 });
  const about = asked.status === 0 ? parseDescription(asked.stdout) : null;
  if (about === null) {
    const reason = asked.error?.message ?? (lastLine(asked.stderr) || "it gave no answer");
    throw invalid(`${python} does not run as Python 3: ${reason}`);
  }
  const { prefix, base, minor, hasTorch } = about;
  if (prefix !== folder) throw invalid(`${python} belongs to ${prefix}; ${expected}`);
  if (minor < OLDEST_MINOR)
    throw invalid(`${path} has Python 3.${minor}; the daemon needs 3.${OLDEST_MINOR} or newer`);
  const needsBase = !SYSTEM_PREFIX.test(base) && realpathSync(base) !== folder;
  return { folder, ...(needsBase && { base }), minor, hasTorch };
}

function parseDescription(output: string): Description | null {
  try {
    const about = JSON.parse(lastLine(output)) as Partial<Description>;
    return typeof about.prefix === "string" ? (about as Description) : null;
  } catch {
    return null;
  }
}

export function describePython({ minor, hasTorch }: Omit<SharedPython, "folder">): string {
  return `Python 3.${minor} ${hasTorch ? "with" : "without"} torch`;
}

/**
 * An environment may depend on files of this machine that the hosts lack, or be closed to their users.
 * @throws LabError "input" unless it is on every host what it is here
 */
export async function checkPythonOnHosts(lab: LabHandle, python: SharedPython): Promise<void> {
  const hosts = lab.record.machines.filter(isAlive);
  for (const host of new Map(hosts.map((one) => [one.user, one])).values()) {
    const { user, name } = host;
    const asUser = ["setpriv", `--reuid=${user}`, `--regid=${groupOf(host)}`, "--init-groups"];
    const argv = insideHost(lab, name, [...asUser, `${PYTHON_MOUNT}/bin/python`, ...ARGUMENTS]);
    const { stdout, stderr } = await run(argv, { timeout: 60_000 });
    const about = parseDescription(stdout);
    const found = about === null ? lastLine(stderr) : describePython(about);
    if (found === describePython(python)) continue;
    throw invalid(
      `${python.folder} is ${describePython(python)} here, but ${user} on ${name} gets: ${found}\n` +
        "It has to be readable for all users, and must not need this machine's system packages. A conda environment needs none.",
    );
  }
}
