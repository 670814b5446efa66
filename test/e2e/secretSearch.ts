/** Searches hosts and the controller for a text, to find leaked secrets. */

import { readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { type Lab } from "../../lab/fleet/lab";
import { run } from "../../lab/fleet/run";
import { hostPaths } from "../../lab/hosts/container";

/**
 * Places on a host that contain the text: files on its disk (all that differ from the base root) and in memory file
 * systems, command lines, environments, the journal.
 */
export async function findOnHost(lab: Lab, host: string, text: string): Promise<string[]> {
  const disk = `/proc/${lab.init}/root${hostPaths(lab.directory.path, host).disk}/upper`;
  // The text is passed through pipes only, so that the search does not find itself.
  const onDisk = await run(["grep", "-rlsF", "-f", "-", disk], { input: `${text}\n` });
  const inside = await lab.inside(host, ["sh"], {
    input: `text() { printf '%s\\n' '${text}'; }
text | grep -rlsF -f - /run /dev/shm
text | grep -lsF -f - /proc/[0-9]*/cmdline | sed 's,/proc/[0-9]*/,process ,'
text | grep -lsF -f - /proc/[0-9]*/environ | sed 's,/proc/[0-9]*/,process ,'
journalctl --no-pager --all -o export 2>/dev/null | grep -acF '${text}' | sed -n 's/^[1-9].*/journal/p'
`,
  });
  const files = onDisk.stdout.split("\n").map((path) => path.replace(disk, ""));
  const found = [...files, ...inside.stdout.split("\n")].filter((line) => line !== "");
  // Matches in the journal's files are reported as "journal".
  return [...new Set(found.filter((path) => !path.includes("/log/journal/")))].sort();
}

/** Files below a folder that contain the text; links are not followed. */
export function findInFolder(folder: string, text: string): string[] {
  const holds = (file: string): boolean => {
    try {
      const isOwn = realpathSync(file) === file && statSync(file).isFile();
      return isOwn && readFileSync(file).includes(text);
    } catch (error) {
      // It was renamed or removed after the folder was listed.
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
      throw error;
    }
  };
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => holds(join(folder, name)))
    .sort();
}

/**
 * Polls all command lines on this machine, including its labs' hosts, while a function runs.
 * @returns in `seen` the command lines with the text, of any process
 */
export async function watchCommandLines<T>(
  text: string,
  action: () => Promise<T>,
): Promise<{ result: T; looks: number; seen: string[] }> {
  const seen = new Set<string>();
  let looks = 0;
  let firstSeen = new Map<string, number>();
  const look = (): void => {
    looks += 1;
    const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
    firstSeen = new Map(pids.map((pid) => [pid, firstSeen.get(pid) ?? looks]));
    for (const [name, first] of firstSeen) {
      // Most processes are old and keep their command line, so those are read only at every tenth look.
      if (looks - first > 20 && looks % 10 !== 0) continue;
      try {
        const words = readFileSync(`/proc/${name}/cmdline`, "utf8");
        if (words.includes(text)) seen.add(words.replaceAll("\0", " "));
      } catch {
        // The process has exited.
      }
    }
  };
  const timer = setInterval(look, 100);
  try {
    return { result: await action(), looks, seen: [...seen] };
  } finally {
    clearInterval(timer);
  }
}
