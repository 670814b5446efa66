/** A lab with some of the default hosts, without package installation: converges in seconds. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument, stringify } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";

export interface LabFiles {
  readonly inventory: string;
  readonly machines: string;
}

export interface SmallLab {
  readonly hosts: readonly string[];
  readonly voters: readonly string[];
  /** Hosts with an unused address. */
  readonly dead?: readonly string[];
  /** This host is a Mac that runs install, and it leads. */
  readonly mac?: string;
  /** Further keys of the Mac in the machines file. @default none */
  readonly macKeys?: object;
  /** Each of these hosts is behind a router, and has no public address. */
  readonly nat?: readonly string[];
  /** Containers whose /workspace survives when they are recreated. */
  readonly volumes?: readonly string[];
  /** All of them share one volume. @default false */
  readonly isVolumeShared?: boolean;
}

const MACHINE = { kind: "systemd", tun: true, modules: true };

/** Writes inventory and machines of a part of the lab's fleet into a folder. */
export function smallLab(
  folder: string,
  {
    hosts,
    voters,
    mac,
    macKeys,
    dead = [],
    nat = [],
    volumes = [],
    isVolumeShared = false,
  }: SmallLab,
): LabFiles {
  const document = parseDocument(readFileSync(join(projectRoot(), "lab", "lab.yaml"), "utf8"));
  const all = (document.toJS() as { hosts: Record<string, unknown> }).hosts;
  for (const host of Object.keys(all)) {
    // A provider also decides a host's tailnet class and tag, so tests choose their own.
    document.deleteIn(["hosts", host, "provider"]);
    document.deleteIn(["hosts", host, "cost_per_hour"]);
    if (nat.includes(host)) document.deleteIn(["hosts", host, "p2p_public_host"]);
    if (!hosts.includes(host)) document.deleteIn(["hosts", host]);
  }
  // Tests choose their own coordinator.
  document.delete("preferred_leader");
  document.setIn(["p2p_voters"], voters);
  const kinds: Record<string, object> = {
    c1: { kind: "supervisord", modules: true },
    c2: { kind: "bare", modules: true },
    d1: { kind: "dead" },
  };
  if (mac) {
    kinds[mac] = { kind: "mac", ...macKeys };
    const entry = { role: "coordinator", ssh_user: "team", p2p_managed: "installer" };
    for (const [key, value] of Object.entries(entry)) document.setIn(["hosts", mac, key], value);
  }
  const machines = Object.fromEntries(
    hosts.map((host) => [
      host,
      {
        ...(dead.includes(host) ? { kind: "dead" } : (kinds[host] ?? MACHINE)),
        ...(nat.includes(host) && { nat: true }),
        ...(host === "h3" && { venv: true }),
        ...(volumes.includes(host) && { volume: isVolumeShared ? "shared" : true }),
      },
    ]),
  );
  const files = { inventory: join(folder, "fleet.yaml"), machines: join(folder, "machines.yaml") };
  writeFileSync(files.inventory, document.toString({ lineWidth: 0 }));
  writeFileSync(files.machines, stringify(machines));
  return files;
}
