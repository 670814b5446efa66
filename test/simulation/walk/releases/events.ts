/** Lists what can happen next in a walk of releases. */

import { type Fault } from "../../../../lab/simulation/host";
import { type Weighted } from "../search";
import { type ReleasingFleet, type Up } from "./fleet";

/** An event changes something, runs a command, or does both in this order. */
export interface Event {
  readonly label: string;
  readonly happen?: () => unknown;
  readonly up?: Up;
  /** With `writes`, the operator agrees to pin the old commit again. */
  readonly rollback?: { readonly names: string[]; readonly writes?: boolean };
}

const change = (label: string, happen: () => unknown): Event => ({ label, happen });

const TROUBLES: Readonly<Record<string, Fault>> = {
  "is busy": "busy",
  dies: "off",
  "cannot fetch": "no fetch",
  "has local work": "local work",
};

/** Lists the events that concern busy workers and their pending switches. */
function jobEvents(fleet: ReleasingFleet, workers: readonly string[]): Weighted<Event>[] {
  const { faults, withoutSsh } = fleet.hosts;
  const each = (names: readonly string[], words: string, happen: (name: string) => unknown) =>
    names.map((name) => change(`${name} ${words}`, () => happen(name)));
  const busy = workers.filter((name) => fleet.hasJob(name));
  const other = fleet.settings["busyWorkers"] === "defer" ? "drain" : "defer";
  // The switch and its drain are on the disk. The agent's first look finds no daemon, and the job is lost.
  const reboot = (name: string): void => {
    faults.set(name, "stopped");
    fleet.hosts.host(name).lookAtPendingSwitch();
    faults.delete(name);
  };
  return [
    [3, each(workers, "trains", (name) => faults.set(name, "training"))],
    [2, each(workers, "evaluates", (name) => faults.set(name, "evaluation"))],
    [2, each(busy, "reboots", reboot)],
    [1, each(busy, "loses SSH", (name) => withoutSsh.add(name))],
    [1, [change("half a day passes", () => jest.setSystemTime(Date.now() + 12 * 3_600_000))]],
    [1, [change("toggle busyWorkers", () => (fleet.settings["busyWorkers"] = other))]],
  ];
}

export function changes(fleet: ReleasingFleet): Weighted<Event>[] {
  const { faults } = fleet.hosts;
  const installed = fleet.workers.filter((name) => fleet.commitOn(name));
  const troubles = installed.flatMap((name) =>
    Object.entries(TROUBLES).map(([words, fault]) =>
      change(`${name} ${words}`, () => faults.set(name, fault)),
    ),
  );
  const earlier = [...fleet.qualities.keys()].filter((commit) => commit !== fleet.pinned);
  const step = String(Number(fleet.variables["STEP"] ?? 0) + 1);
  const unused = `w${fleet.hosts.all().length + 1}`;
  const removable = installed.length > 2 ? installed : [];
  const loseLeader = () => faults.set("h1", "off") && (fleet.leader = "h2");
  return [
    [5, troubles],
    ...jobEvents(fleet, installed),
    [2, [...faults.keys()].map((name) => change(`${name} returns`, () => faults.delete(name)))],
    [2, earlier.map((one) => change(`pin ${parseInt(one)}`, () => (fleet.pinned = one)))],
    [3, [change("edit a setting", () => (fleet.variables = { STEP: step }))]],
    [1, [change("break a setting", () => (fleet.variables["BAD"] = "1"))]],
    [1, [change("add a worker", () => fleet.edit(unused, {}))]],
    [1, removable.map((name) => change(`remove ${name}`, () => delete fleet.entries[name]))],
    [1, fleet.leader === "h1" ? [change("lose the leader", loseLeader)] : []],
  ];
}

export function commands(fleet: ReleasingFleet): Weighted<Event>[] {
  const whole = [{ label: "up", up: {} }];
  const partial = [
    ...[...fleet.workers, "h*"].map((limit) => ({ label: `up on ${limit}`, up: { limit } })),
    ...[1, 2, 4].map((after) => ({
      label: `up killed after ${after}`,
      up: { killedAfter: after },
    })),
    { label: "up without checks", up: { skipsChecks: true } },
  ];
  const withCommits = (runs: readonly Event[]) =>
    (["good", "good", "idle", "idle", "crashing"] as const).flatMap((quality) =>
      runs.map(({ label, up }) => ({
        label: `${quality} commit and ${label}`,
        happen: () => fleet.commit(quality),
        up,
      })),
    );
  return [
    [5, whole],
    [2, partial],
    [5, withCommits(whole)],
    [2, withCommits(partial)],
    [1, [{ label: "roll back", rollback: { names: [] } }]],
    [2, [{ label: "roll back and pin", rollback: { names: [], writes: true } }]],
    [1, fleet.workers.map((name) => ({ label: `roll back ${name}`, rollback: { names: [name] } }))],
  ];
}
