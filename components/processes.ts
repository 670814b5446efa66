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

export function runningProcesses(): RunningProcess[] {
  if (!existsSync("/proc/self/stat")) {
    const { stdout } = spawnSync("ps", ["-A", "-o", "pid=,ppid=,args="], { encoding: "utf8" });
    return (stdout ?? "").split("\n").flatMap((line) => {
      const [, pid, parent, command = ""] = /^\s*(\d+)\s+(\d+)\s+(.*)$/.exec(line) ?? [];
      return pid === undefined ? [] : [{ pid: Number(pid), parent: Number(parent), command }];
    });
  }
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      try {
        // The program's name, in parentheses, may contain any character.
        const parent = /^.*\) \S+ (\d+)/s.exec(readFileSync(`/proc/${name}/stat`, "utf8"))?.[1];
        const line = readFileSync(`/proc/${name}/cmdline`, "utf8");
        const [command, words] = [line.replaceAll("\0", " "), line.replace(/\0$/, "").split("\0")];
        return [{ pid: Number(name), parent: Number(parent), command, words }];
      } catch {
        return [];
      }
    });
}
