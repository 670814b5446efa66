/** What a person would have to write down for other tools to make the same of the hosts: copied from what this project made. */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type BenchLab, onHosts, votersOf } from "./hosts";

/** What one host has to have, for tools that are told every file. */
export interface Wanted {
  /** Path → mode. */
  readonly files: Readonly<Record<string, string>>;
  /** The folder with their contents. */
  readonly contents: string;
  /** Where /opt/ringrift-p2p/current leads to, as the link says it. */
  readonly release: string;
  /** When its daemon restarts, if all run. */
  readonly wave: "canary" | "voter" | "worker";
}

/** Everything that this project wrote on a host and that another tool would have to write. */
const PLACES = [
  "/etc/ringrift",
  "/etc/systemd/system/ringrift-p2p-{node,forwarder,copier}.service",
  "/opt/ringrift-p2p/{firewall,paths,services}",
  "/opt/ringrift-p2p/watchdog.py",
  "/opt/ringrift-p2p/watchdog/settings.json",
  "$(realpath /opt/ringrift-p2p/current)",
  "/root/ringrift/ai-service/config",
].join(" ");

/** The agent and the services write these files by themselves. */
const NOT_RECORDS =
  "! -name applied.json ! -name started.json ! -name last-switch ! -path '*/paths/state/*'";

/** Each set of voters has its own. */
function folderOf(bench: BenchLab): string {
  return join(bench.folder, "wanted", votersOf(bench).join("-"));
}

export function wavesOf(bench: BenchLab): (host: string) => Wanted["wave"] {
  const voters = votersOf(bench);
  const canary = bench.names.find((name) => !voters.includes(name));
  return (name) => (voters.includes(name) ? "voter" : name === canary ? "canary" : "worker");
}

/** Copies what this project wrote on each host. */
export async function copyWanted(bench: BenchLab): Promise<void> {
  const { lab, names } = bench;
  const list = `find ${PLACES} -type f -size +0 ${NOT_RECORDS} -printf '%m %p\\n'`;
  const [lists, releases, packed] = await Promise.all([
    onHosts(bench, names, list),
    onHosts(bench, names, "readlink /opt/ringrift-p2p/current"),
    onHosts(bench, names, `tar c ${PLACES} 2>/dev/null | base64 -w0`),
  ]);
  const folder = folderOf(bench);
  const waveOf = wavesOf(bench);
  const found = names.map(async (name, index): Promise<[string, Wanted]> => {
    const contents = join(folder, name);
    mkdirSync(contents, { recursive: true });
    const unpack = ["sh", "-c", `base64 -d | tar x -C '${contents}'`];
    const { code, stderr } = await lab.exec(unpack, { input: packed[index] });
    if (code !== 0) throw new Error(`${name}: ${stderr}`);
    const lines = (lists[index] ?? "").trim().split("\n");
    const modes = lines.map((line) => line.split(" ")).map(([mode, path]) => [path, `0${mode}`]);
    const files = Object.fromEntries(modes) as Record<string, string>;
    const wave = waveOf(name);
    return [name, { files, contents, release: (releases[index] ?? "").trim(), wave }];
  });
  const wanted = await Promise.all(found);
  writeFileSync(join(folder, "all.json"), JSON.stringify(wanted));
}

/** For the inventory as it is now, with the hosts' names. */
export function readWanted(bench: BenchLab): [string, Wanted][] {
  return JSON.parse(readFileSync(join(folderOf(bench), "all.json"), "utf8")) as [string, Wanted][];
}
