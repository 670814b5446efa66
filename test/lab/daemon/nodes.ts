/** Stand-ins that form a mesh on loopback addresses. */

import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gpuFiles } from "../../../lab/hosts/gpu";
import {
  checkout,
  freePort,
  healthy,
  nodeFlags,
  type StandIn,
  start,
  temporaryFolder,
} from "./standIn";

export const LEADS = { RINGRIFT_IS_COORDINATOR: "true" };

export interface Node extends StandIn {
  readonly at: string;
}

/** @param peers `host:port` */
export async function node(
  id: string,
  host: string,
  env: object,
  peers = "",
  dir = checkout(),
): Promise<Node> {
  const port = await freePort();
  const args = [...nodeFlags(id, host, port), "--advertise-host", host];
  const standIn = start({
    dir,
    args: [...args, "--ringrift-path", dir, ...(peers === "" ? [] : ["--peers", peers])],
    env: { RINGRIFT_P2P_HEARTBEAT_INTERVAL: "0.3", RINGRIFT_P2P_VOTERS: "a,b", ...env },
  });
  await healthy(host, port);
  return { ...standIn, at: `${host}:${port}` };
}

/** An executable file in a folder of its own. @returns the folder */
export function program(name: string, text: string): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, name), text);
  chmodSync(join(folder, name), 0o755);
  return folder;
}

/** A `PATH` that begins with the lab's `nvidia-smi`. Without a GPU a node gets no selfplay or training from the queue. */
export function withGpu(path = "/usr/bin:/bin"): string {
  return `${program("nvidia-smi", gpuFiles({ gpus: 1 })[0]?.content ?? "")}:${path}`;
}

/** Puts an `ssh` on PATH that records its arguments, and runs only rsync's server, locally. */
export function fakeSsh() {
  const log = join(temporaryFolder(), "calls");
  writeFileSync(log, "");
  const script = `#!/bin/sh
echo "$*" >> ${log}
while [ $# -gt 0 ] && [ "$1" != rsync ]; do shift; done
[ $# -gt 0 ] && exec sh -c "$*"
`;
  return {
    PATH: `${program("ssh", script)}:/usr/bin:/bin`,
    calls: () => readFileSync(log, "utf8"),
  };
}
