/** The processes of this machine. */

import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";

export interface RunningProcess {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
  /** The command's arguments with their boundaries. Only Linux tells them. */
  readonly words?: readonly string[];
}

const hasProc = (): boolean => existsSync("/proc/self/stat");

export function runningProcesses(): RunningProcess[] {
  if (!hasProc()) {
    const { stdout } = spawnSync("ps", ["-A", "-o", "pid=,ppid=,args="], { encoding: "utf8" });
    return (stdout ?? "").split("\n").flatMap((line) => {
      const [, pid, parent, command = ""] = /^\s*(\d+)\s+(\d+)\s+(.*)$/.exec(line) ?? [];
      return pid === undefined ? [] : [{ pid: Number(pid), parent: Number(parent), command }];
    });
  }
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => readProcess(Number(name)) ?? []);
}

/** Returns a list that has at least this process and its ancestors. On Linux, it reads no other process. */
export function ownLineage(): RunningProcess[] {
  if (!hasProc()) return runningProcesses();
  const lineage: RunningProcess[] = [];
  for (let one = readProcess(process.pid); one; one = readProcess(one.parent)) lineage.push(one);
  return lineage;
}

/** Returns undefined if the process has ended, or cannot be seen from here. */
function readProcess(pid: number): RunningProcess | undefined {
  try {
    // The program's name, in parentheses, may contain any character.
    const parent = /^.*\) \S+ (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, "utf8"))?.[1];
    const line = readFileSync(`/proc/${pid}/cmdline`, "utf8");
    const [command, words] = [line.replaceAll("\0", " "), line.replace(/\0$/, "").split("\0")];
    return { pid, parent: Number(parent), command, words };
  } catch {
    return undefined;
  }
}
