/**
 * Tracks since when each host has its state. A host that is down cannot report that, so earlier probes' results are
 * stored.
 */

import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import * as z from "zod";
import { atomicWrite } from "../../../components/shared/atomicWrite";
import { type HostStatus } from "./hostStatus";

const memory = z.record(z.string(), z.object({ state: z.string(), since: z.string() }));

/** Has each host's state in the last probe, and since when it had it. */
export type StatusState = z.infer<typeof memory>;

/** Sets `since` to the time that the host reports, or else to that of the first probe in a row with this state. */
export function withSince<T extends Pick<HostStatus, "host" | "state" | "since">>(
  hosts: readonly T[],
  before: StatusState,
  now: Date,
): T[] {
  return hosts.map((host) => {
    const last = Object.hasOwn(before, host.host) ? before[host.host] : undefined;
    const seen = last?.state === host.state ? last.since : now.toISOString();
    return { ...host, since: host.since ?? seen };
  });
}

/** Returns the inventory's file in the user's cache, or null for standard input, which may differ each time. */
export function stateFile(inventory: string): string | null {
  if (inventory === "-") return null;
  const cache = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
  const digest = createHash("sha256").update(resolve(inventory)).digest("hex").slice(0, 16);
  return join(cache, "p2p-fleet", "status", `${digest}.json`);
}

export function recall(file: string | null): StatusState {
  if (file === null) return {};
  try {
    return memory.parse(JSON.parse(readFileSync(file, "utf8")));
  } catch {
    return {};
  }
}

export function remember(file: string | null, hosts: readonly HostStatus[]): void {
  if (file === null) return;
  const entries = hosts.map(({ host, state, since }) => [host, { state, since }]);
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    atomicWrite(file, JSON.stringify(Object.fromEntries(entries)));
  } catch {
    // Without a writable cache there are no earlier results.
  }
}
