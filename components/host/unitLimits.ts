/** Writes `p2p:limits` into the daemon's unit, and finds the limits that a host cannot enforce. Pure. */

import { type Facts } from "./facts";
import { type Limits } from "./spec";

const KEYS = ["memory", "processes"] as const;

/** Returns the lines for the `[Service]` section. There are none without limits, so that the unit stays the same. */
export function unitLines({ memory, processes }: Limits): string[] {
  return [
    // Otherwise jobs at the limit would fill the swap space, and stall the machine.
    ...(memory === null ? [] : [`MemoryMax=${memory}`, "MemorySwapMax=0"]),
    ...(processes === null ? [] : [`TasksMax=${processes}`]),
  ];
}

/** Returns the hosts that do not enforce a limit, grouped by the sentence that says why. */
export function unenforced(
  limits: Limits,
  seen: ReadonlyMap<string, Pick<Facts, "init" | "upkeep"> | undefined>,
): Map<string, string[]> {
  const hosts = new Map<string, string[]>();
  for (const [name, facts] of seen) {
    if (!facts?.upkeep) continue;
    const { enforces } = facts.upkeep;
    const keys = KEYS.filter((key) => limits[key] !== null && !enforces.includes(key));
    if (keys.length === 0) continue;
    const why =
      facts.init === "systemd"
        ? "systemd has no cgroup controller for that"
        : "supervisord cannot enforce limits; set them on the container";
    const text = `p2p:limits (${keys.join(", ")}) is not enforced: ${why}`;
    hosts.getOrInsert(text, []).push(name);
  }
  return hosts;
}
