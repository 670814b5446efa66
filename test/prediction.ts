/** What the seeded comparisons of a preview with its `up` share. */

import { type Recap } from "../components/fleet/report/report";
import { randomNumbers } from "./conformance/random";

/** Decisions from a seed. */
export class Dice {
  private readonly next: () => number;

  constructor(seed: number) {
    this.next = randomNumbers(seed);
  }

  chance(share: number): boolean {
    return this.next() < share;
  }

  /** Returns a function that draws the items in a random order, and none again before all have had their turn. */
  deck<T>(items: readonly T[]): () => T {
    const left: T[] = [];
    return () => {
      if (left.length === 0) left.push(...items);
      return left.splice(Math.floor(this.next() * left.length), 1)[0] as T;
    };
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.next() * items.length)] as T;
  }
}

/** What has to be equal in the recaps of a preview and of the `up` after it. */
export function courseOf({ light, voters, groups }: Recap) {
  const applied = ["planned", "changed", "healthy", "absent"];
  const waiting = groups
    .filter(({ kind }) => !applied.includes(kind))
    .flatMap(({ kind, hosts }) => hosts.map((host) => `${host} ${kind}`));
  return { light, voters, waiting: waiting.sort() };
}

/** Hosts on which a preview says that the daemon starts. */
export function plannedStarts({ groups, notes }: Recap): string[] {
  return [
    ...groups.filter(
      ({ kind, summary = "" }) => kind === "planned" && /(start|^install)$/.test(summary),
    ),
    ...notes.filter(({ note }) => /^on the release that it runs: .*start$/.test(note)),
  ]
    .flatMap(({ hosts }) => hosts)
    .sort();
}
