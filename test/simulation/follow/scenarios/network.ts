/** Has scenarios for the paths between hosts, and for the unattended repair. */

import { RECORDS_FOLDER } from "../../../../components/features/repair/records";
import { type Facts } from "../../../../components/host/facts";
import { inPaths } from "../workFacts";
import { type SimulatedScenario, type SimulatedWorld } from "../world";
import { ALL, healed, showing, typeAll } from "./parts";

const NO_PATH = { active: null, up: [], down: { direct: "connection refused" }, daemon: null };

export const missing = (leader: string) => (facts: Facts) =>
  inPaths({
    watched: { ...facts.paths?.watched, [leader]: NO_PATH },
    cutOff: [leader],
    absence: { leader, missedSeconds: 900, heardSecondsAgo: 900 },
  })(facts);

/** Turns `fleet repair` on, and returns the notes that the hosts keep, by kind. */
function withRepair(world: SimulatedWorld, minutesSincePass: number): Map<string, string> {
  world.configure({ repair: true });
  const notes = new Map([["pass", passOf(minutesSincePass)]]);
  world.fleet.hosts.handlers.push((_, { command, stdin }) => {
    if (!command.includes(RECORDS_FOLDER)) return undefined;
    if (stdin) notes.set((JSON.parse(stdin) as { kind: string }).kind, stdin.trim());
    return [...(stdin ? [] : notes.values()), "notes-done\n"].join("\n");
  });
  return notes;
}

function passOf(minutesAgo: number): string {
  const at = new Date(Date.now() - minutesAgo * 60_000).toISOString();
  return JSON.stringify({ kind: "pass", at, told: [], lockedSince: null, machine: "ops-1" });
}

export const OF_NETWORK: readonly SimulatedScenario[] = [
  {
    title: "no host has a path to the leader",
    host: "w1",
    arrange: (world) =>
      world.suffer({ on: ALL.filter((name) => name !== "h1"), facts: missing("h1") }),
    cause: /cut off|no path/,
    byHand: healed(/network/i),
  },
  {
    title: "this machine has lost its network",
    arrange({ fleet }) {
      for (const name of ALL) fleet.hosts.withoutSsh.add(name);
    },
    cause: /this machine/,
    byHand: { asked: /network|VPN/, remedy: ({ fleet }) => fleet.hosts.withoutSsh.clear() },
  },
  {
    title: "one worker has no path to the leader",
    host: "w1",
    arrange: showing("w1", missing("h1")),
    cause: /no path to the leader/,
    byHand: healed(/paths?\b|network|firewall/i),
  },
  {
    title: "a worker's forwarder does not answer",
    host: "w1",
    arrange: showing(
      "w1",
      inPaths({ watched: {}, error: "connection refused" }),
      "forwarder: OSError: [Errno 24] Too many open files",
    ),
    cause: /Too many open files/,
    byHand: healed(/fix/i),
  },
  {
    title: "a worker cannot reach the relay",
    host: "w1",
    arrange: showing("w1", () => ({
      checks: {
        forwarder: {
          peers: null,
          hasAddress: true,
          working: { direct: 5 },
          problems: [],
          relays: { h2: "port 8779: connection refused" },
        },
        monitor: null,
      },
    })),
    cause: /8779: connection refused/,
    byHand: healed(/relay|firewall|port/i),
  },
];

export const OF_REPAIR: readonly SimulatedScenario[] = [
  {
    title: "somebody has paused the repair",
    async arrange(world) {
      const notes = withRepair(world, 5);
      await typeAll(world, "repair --pause");
      world.suffer({ on: ["h2"], isOver: () => !notes.get("pause")?.includes('"isPaused":true') });
    },
    cause: /paused/,
  },
  {
    title: "the repair's timer has stopped",
    arrange(world) {
      const notes = withRepair(world, 600);
      world.suffer({ on: ["h2"], onHeal: () => notes.set("pass", passOf(0)) });
    },
    cause: /last pass ran \d+ h/,
    byHand: healed(/timer/),
  },
];
