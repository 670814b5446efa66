import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { build, cacheDirectory, keyed, script } from "./cache";
import { type Progress } from "./progress";
import { isAtLeast } from "./version";

/** The version of Go that the lab's modules need. */
const NEEDED = [1, 27, 4];
/** This one is fetched for a machine that has no such Go. */
export const FETCHED = "1.27.5";

/** Whether the output of `go version` is new enough; false if it cannot be parsed. */
export function isNewEnough(printed: string): boolean {
  return isAtLeast(/\bgo\d\S*/.exec(printed)?.[0] ?? "", NEEDED);
}

/** This machine's Go command; null if there is none that is new enough. */
function findGo(): string | null {
  const { env } = process;
  const folders = [...(env.PATH ?? "").split(":"), "/usr/local/go/bin"];
  const commands = folders.filter((folder) => folder !== "").map((folder) => join(folder, "go"));
  const isGood = (go: string): boolean => {
    if (!existsSync(go)) return false;
    const options = { encoding: "utf8", env: { ...env, GOTOOLCHAIN: "local" } } as const;
    return isNewEnough(spawnSync(go, ["version"], options).stdout ?? "");
  };
  return commands.find(isGood) ?? null;
}

function fetchedFolder(): string {
  const name = keyed("go", "lab-go.sh", [FETCHED, process.arch]);
  return join(cacheDirectory(process.env), name);
}

/** An installed Go command, this machine's own or a downloaded one; null if there is none. */
export function presentGo(): string | null {
  const fetched = join(fetchedFolder(), "go", "bin", "go");
  return findGo() ?? (existsSync(fetched) ? fetched : null);
}

/** A Go command: this machine's own, or one that is downloaded into the cache (130 MB, once). */
export async function ensureGo(progress: Progress, signal?: AbortSignal): Promise<string> {
  const present = presentGo();
  if (present !== null) return present;
  const target = fetchedFolder();
  mkdirSync(cacheDirectory(process.env), { recursive: true });
  await build("Go", target, [script("lab-go.sh"), target, FETCHED], progress, signal);
  return join(target, "go", "bin", "go");
}
