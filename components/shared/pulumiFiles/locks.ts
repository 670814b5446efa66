/** Reads the lock files of a stack in a folder, in the Pulumi CLI's format. The lab's engine writes them too. */

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { describeAge } from "../age";

export interface LockOwner {
  pid: number;
  username: string;
  hostname: string;
  timestamp: string;
}

export interface FoundLock {
  file: string;
  owner: LockOwner;
}

/** Returns every lock in the folder. One that cannot be read counts too, with an unknown owner. */
export function findLocks(folder: string): FoundLock[] {
  if (!fs.existsSync(folder)) return [];
  const names = fs.readdirSync(folder).filter((name) => name.endsWith(".json"));
  return names.flatMap((name) => {
    const file = path.join(folder, name);
    try {
      return [{ file, owner: JSON.parse(fs.readFileSync(file, "utf8")) as LockOwner }];
    } catch (error) {
      if (!fs.existsSync(file)) return [];
      return [
        { file, owner: { ...UNKNOWN_OWNER, username: `unknown (${(error as Error).message})` } },
      ];
    }
  });
}

const UNKNOWN_OWNER: LockOwner = {
  pid: 0,
  username: "unknown",
  hostname: "unknown",
  timestamp: "",
};

export function hereNow(): Here {
  return { hostname: os.hostname(), now: Date.now(), isAlive };
}

/** Returns whether the owner ran on this machine, and its process no longer exists. */
export function isStale(owner: LockOwner): boolean {
  return owner.hostname === os.hostname() && owner.pid > 0 && !isAlive(owner.pid);
}

interface Here {
  hostname: string;
  now: number;
  isAlive(pid: number): boolean;
}

/** Describes an owner: who, since when, and whether the process may still run. */
export function describeLock(owner: LockOwner, here: Here): string {
  const seconds = Math.max(0, (here.now - Date.parse(owner.timestamp)) / 1000);
  const age = Number.isNaN(seconds) ? "" : `, ${describeAge(seconds)} ago`;
  const text = `taken by ${owner.username}@${owner.hostname} (pid ${owner.pid})${age}`;
  if (owner.hostname !== here.hostname) return text;
  return here.isAlive(owner.pid)
    ? `${text}; that process is running`
    : `${text}; that process is gone, so the run was killed: the lock is stale`;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
