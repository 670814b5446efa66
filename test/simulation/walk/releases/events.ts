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
  trains: "training",
  "is busy": "busy",
  dies: "off",
  "cannot fetch": "no fetch",
  "has local work": "local work",
};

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
    [6, troubles],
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
