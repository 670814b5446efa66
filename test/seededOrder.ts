import { hash } from "node:crypto";

/** Returns the names `rounds` times, in a seeded order in which each occurs once before any occurs again. */
export function seededOrder(names: readonly string[], seed: number, rounds: number): string[] {
  return Array.from({ length: rounds }, (_, round) => {
    const key = (name: string) => hash("sha256", `${seed} ${round} ${name}`);
    return names.toSorted((a, b) => key(a).localeCompare(key(b), "en"));
  }).flat();
}
