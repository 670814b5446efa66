/** What the seeded comparisons of a preview with its `up` share. */

import { type Recap } from "../components/fleet/report/report";

/** Decisions from a seed. */
export class Dice {
  private state: number;

  constructor(seed: number) {
    this.state = Math.imul(seed, 0x9e3779b1) >>> 0;
  }

  chance(share: number): boolean {
    return this.next() < share;
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.next() * items.length)] as T;
  }

  private next(): number {
    this.state = (Math.imul(this.state, 1664525) + 1013904223) >>> 0;
    return this.state / 2 ** 32;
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
export function plannedStarts({ groups }: Recap): string[] {
  return groups
    .filter(({ kind, summary = "" }) => kind === "planned" && /(start|^install)$/.test(summary))
    .flatMap(({ hosts }) => hosts)
    .sort();
}
