/** What the other nodes know about a self-managed one: the one judgement behind the recap and `fleet status`. Pure. */

import { type NodeStatus } from "../../fleet/report/state";
import { seesAlive } from "../../fleet/voters/quorum";
import { type Facts } from "../../host/facts";
import { diskWarnings } from "../../host/notes/disk";
import { hostList } from "../../shared/hostList";

const SHOWN_WITNESSES = 3;

export interface Sighting {
  /** `silent`: its forwarder answers, but not its daemon. `unknown`: no other daemon runs that could know. */
  readonly state: "up" | "silent" | "down" | "unknown";
  /** Hosts that know that its daemon is up. */
  readonly witnesses: readonly string[];
  /** Digest of the folder that it was installed from; empty if there is none, null if no forwarder can tell. */
  readonly folder: string | null;
  /** How full its daemon says that the disk of its checkout is. */
  readonly diskPercent?: number;
}

export function sightingOf(node: string, facts: ReadonlyMap<string, Facts | undefined>): Sighting {
  const reports = [...facts].map(([name, found]) => ({ name, isUp: seesAlive(name, found, node) }));
  const witnesses = reports.flatMap(({ name, isUp }) => (isUp ? [name] : [])).sort();
  const reached = [...facts.values()].flatMap((found) => {
    const peer = found?.paths?.watched[node];
    return peer && peer.up.length > 0 ? [peer] : [];
  });
  const folder = reached.find((peer) => peer.folder)?.folder ?? (reached.length > 0 ? "" : null);
  const [diskPercent] = witnesses.flatMap((name) => facts.get(name)?.status?.disks?.[node] ?? []);
  if (witnesses.length > 0) return { state: "up", witnesses, folder, diskPercent };
  if (reports.every(({ isUp }) => isUp === undefined))
    return { state: "unknown", witnesses, folder };
  return { state: reached.length > 0 ? "silent" : "down", witnesses, folder };
}

/** The text of each state. It has no names and times, so that it is the same in the next run. */
export const SIGHTING_TEXT: Readonly<Record<Sighting["state"], string>> = {
  up: "self-managed; its peers hear from it",
  silent: "self-managed; its forwarder answers, but its daemon does not",
  down: "self-managed; no node hears from it",
  unknown: "self-managed; no other daemon runs that could hear from it",
};

export function memberWarnings({ diskPercent = 0 }: Sighting): string[] {
  return diskWarnings({
    disk: [{ path: "its checkout", freeBytes: 100 - diskPercent, totalBytes: 100 }],
  });
}

export function statusOf(sighting: Sighting): NodeStatus {
  const { state, witnesses, diskPercent } = sighting;
  const disk = diskPercent === undefined ? [] : [`disk ${diskPercent} % full`];
  if (state === "up")
    return {
      state: "HEALTHY",
      detail: [
        `self-managed; heard by ${hostList(witnesses, SHOWN_WITNESSES)}`,
        ...disk,
        ...memberWarnings(sighting),
      ].join("; "),
    };
  return {
    state: state === "silent" ? "NOT STARTED" : "UNREACHABLE",
    detail: SIGHTING_TEXT[state],
  };
}
