/** Has what the scenarios share. In the team's fleet, the Mac h1 leads, h2 and h3 vote too, and w1 to w3 train. */

import { type Facts } from "../../../../components/host/facts";
import { type SimulatedScenario, type SimulatedWorld } from "../world";

/** Each kind of trouble has its scenarios, or the reason for which it has none. */
export type Table<Kind extends string> = Readonly<
  Record<Kind, readonly SimulatedScenario[] | { readonly notFollowed: string }>
>;

export const ALL = ["h1", "h2", "h3", "w1", "w2", "w3"];

/** Returns an `arrange` after which one host's probe has other facts. */
export const showing =
  (host: string, facts: (facts: Facts) => Partial<Facts>, log?: string) =>
  (world: SimulatedWorld): void =>
    world.suffer({ on: [host], facts, log });

/** Returns the remedy that a step asks for in these words, and that removes the trouble's cause. */
export const healed = (asked: RegExp): SimulatedScenario["byHand"] => ({
  asked,
  remedy: (world) => world.heal(),
});

/** Returns the remedy that ends a fault of a simulated host, after which its service manager starts the daemon. */
export const mended = (asked: RegExp, ...hosts: string[]): SimulatedScenario["byHand"] => ({
  asked,
  remedy(world) {
    world.heal();
    for (const host of hosts) world.fleet.hosts.faults.delete(host);
  },
});

/** Pushes a good commit, and returns the words that deploy it. */
export const deployOf = (
  { fleet }: SimulatedWorld,
  kind: Parameters<typeof fleet.push>[0] = "good",
) => `deploy ${fleet.push(kind).slice(0, 7)}`;

export async function typeAll(world: SimulatedWorld, ...lines: string[]): Promise<void> {
  for (const line of lines) await world.type(line.split(" "));
}

/** Deploys a good commit with w3 as its canary. The Mac gets it too, and w1 and w2 train on the old one. */
export async function deployed(world: SimulatedWorld): Promise<void> {
  world.rest("w3");
  await typeAll(world, deployOf(world), "install h1");
}

/** Deploys a good commit, on which all workers then train. */
export async function deployedToAll(world: SimulatedWorld): Promise<void> {
  await deployed(world);
  world.fleet.resting.clear();
  for (const name of ["w1", "w2"]) world.fleet.endJob(name);
  world.fleet.wait(10);
}

/** Pushes a commit and pins it, as a merged pull request does. It returns the command that ships it. */
export function pinned(world: SimulatedWorld, kind: "good" | "crashing" | "idle"): string {
  world.project.pin = { ...world.project.pin, commit: world.fleet.push(kind) };
  return "up";
}
