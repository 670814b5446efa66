import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { BASE_PACKAGES, MODULES, REPOSITORY_PACKAGES, WHEELS } from "./packages";
import { type Progress } from "./progress";
import { runChecked } from "./run";

/** Directories that all labs of a machine share. Creating them needs a network. */
export interface LabCache {
  /** `root` (the hosts' root file system) and `debs` (a flat apt repository). */
  readonly base: string;
  /** Wheels for Debian 12's Python. */
  readonly wheels: string;
  /** An overlay on `base` with the daemon's Python packages installed. */
  readonly modules: string;
}

/** `$FLEET_CACHE`, default ~/.cache/p2p-fleet. */
export function cacheDirectory(env: NodeJS.ProcessEnv): string {
  return env.FLEET_CACHE ?? join(homedir(), ".cache", "p2p-fleet");
}

/** Path of a script that creates one of the directories. */
export function script(name: string): string {
  return join(projectRoot(), "lab", "scripts", name);
}

// A directory name with a hash of the script and its inputs, so that a change creates a new one.
export function keyed(name: string, scriptName: string, ...lists: (readonly string[])[]): string {
  const hash = createHash("sha256").update(readFileSync(script(scriptName)));
  lists.forEach((list) => hash.update(JSON.stringify(list.toSorted())));
  return `${name}-${hash.digest("hex").slice(0, 12)}`;
}

/** Paths of the shared directories, whether they exist or not: `$FLEET_CACHE`, default ~/.cache/p2p-fleet. */
export function cachePaths(env: NodeJS.ProcessEnv = process.env): LabCache {
  const dir = cacheDirectory(env);
  const base = keyed("base", "lab-base.sh", BASE_PACKAGES, REPOSITORY_PACKAGES);
  const wheels = keyed("wheels", "lab-wheels.sh", WHEELS);
  return {
    base: join(dir, base),
    wheels: join(dir, wheels),
    modules: join(dir, keyed("modules", "lab-modules.sh", [base, wheels], MODULES)),
  };
}

/** Own process and mount namespaces: an aborted build leaves neither processes nor mounts. */
const DIES_WITH_US = [
  "setpriv",
  "--pdeathsig",
  "KILL",
  "unshare",
  "--pid",
  "--mount",
  "--fork",
  "--kill-child=KILL",
  "--mount-proc",
];

/**
 * Creates one directory of the cache if it is missing. The script ends with a rename. flock(1) releases the lock when
 * its process ends, and other labs wait for it.
 */
export async function build(
  what: string,
  target: string,
  argv: readonly string[],
  progress: Progress,
  signal?: AbortSignal,
): Promise<void> {
  if (existsSync(target)) return;
  progress.step(`${what}: building`);
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive", LC_ALL: "C.UTF-8" };
  const started = performance.now();
  await runChecked(what, [...DIES_WITH_US, "flock", `${target}.lock`, "bash", ...argv], {
    env,
    signal,
    onLine: (line) => progress.detail(`${what}: ${line}`),
  });
  progress.step(`${what}: built in ${((performance.now() - started) / 1000).toFixed(1)} s`);
}

/** Creates the directory of wheels if it is missing, and returns it. */
export async function fillWheels(progress: Progress, signal?: AbortSignal): Promise<string> {
  const { wheels } = cachePaths();
  mkdirSync(cacheDirectory(process.env), { recursive: true });
  await build("wheels", wheels, [script("lab-wheels.sh"), wheels, ...WHEELS], progress, signal);
  return wheels;
}

/** Creates the missing shared directories. In parallel, because they download from different mirrors. */
export async function fillCache(progress: Progress, signal?: AbortSignal): Promise<LabCache> {
  const cache = cachePaths();
  mkdirSync(cacheDirectory(process.env), { recursive: true });
  const base = [
    script("lab-base.sh"),
    cache.base,
    BASE_PACKAGES.join(),
    REPOSITORY_PACKAGES.join(),
  ];
  await Promise.all([
    build("base root", cache.base, base, progress, signal),
    fillWheels(progress, signal),
  ]);
  const modules = [script("lab-modules.sh"), cache.modules, `${cache.base}/root`, cache.wheels];
  await build("Python packages", cache.modules, [...modules, ...MODULES], progress, signal);
  return cache;
}
