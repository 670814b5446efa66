import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { build, cacheDirectory, keyed, script } from "./cache";
import { type Progress } from "./progress";
import { isAtLeast } from "./version";

/** The version for builds that ask for no newer one. */
export const NEEDED = "1.26.6";

/** Whether the output of `go version` is new enough; false if it cannot be parsed. */
export function isNewEnough(printed: string, needed = NEEDED): boolean {
  return isAtLeast(/\bgo\d\S*/.exec(printed)?.[0] ?? "", needed.split(".").map(Number));
}

/** This machine's Go command; null if there is none that is new enough. */
function findGo(needed: string): string | null {
  const { env } = process;
  const folders = [...(env.PATH ?? "").split(":"), "/usr/local/go/bin"];
  const commands = folders.filter((folder) => folder !== "").map((folder) => join(folder, "go"));
  const isGood = (go: string): boolean => {
    if (!existsSync(go)) return false;
    const options = { encoding: "utf8", env: { ...env, GOTOOLCHAIN: "local" } } as const;
    return isNewEnough(spawnSync(go, ["version"], options).stdout ?? "", needed);
  };
  return commands.find(isGood) ?? null;
}

function fetchedFolder(needed: string): string {
  const name = keyed("go", "lab-go.sh", [needed, process.arch]);
  return join(cacheDirectory(process.env), name);
}

/** An installed Go command, this machine's own or a downloaded one; null if there is none. */
export function presentGo(needed = NEEDED): string | null {
  const fetched = join(fetchedFolder(needed), "go", "bin", "go");
  return findGo(needed) ?? (existsSync(fetched) ? fetched : null);
}

/** A Go command: this machine's own, or one that is downloaded into the cache (130 MB, once). */
export async function ensureGo(
  progress: Progress,
  signal?: AbortSignal,
  needed = NEEDED,
): Promise<string> {
  const present = presentGo(needed);
  if (present !== null) return present;
  const target = fetchedFolder(needed);
  mkdirSync(cacheDirectory(process.env), { recursive: true });
  await build("Go", target, [script("lab-go.sh"), target, needed], progress, signal);
  return join(target, "go", "bin", "go");
}
