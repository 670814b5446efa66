/** Finds the shortest `p2p:limit` that matches the given hosts and no others. */

/** Fewer hosts than this are listed by name. */
const SMALLEST_GROUP = 3;

/**
 * Returns names and `prefix*` patterns, separated by commas, or null if nothing is pending.
 * @param pending sorted host names
 * @param all every host of the fleet
 */
export function limitFor(pending: readonly string[], all: readonly string[]): string | null {
  if (pending.length === 0) return null;
  if (pending.length >= SMALLEST_GROUP && pending.length === all.length) return "*";
  const patterns: string[] = [];
  let rest = pending;
  while (rest.length > 0) {
    const [first = ""] = rest;
    const prefix = prefixesOf(first).find((candidate) => {
      const meant = all.filter((name) => name.startsWith(candidate));
      return meant.length >= SMALLEST_GROUP && meant.every((name) => pending.includes(name));
    });
    patterns.push(prefix === undefined ? first : `${prefix}*`);
    const isMeant = (name: string) =>
      prefix === undefined ? name === first : name.startsWith(prefix);
    rest = rest.filter((name) => !isMeant(name));
  }
  return patterns.join(",");
}

/** Returns the prefixes that may name groups of hosts, shortest first: `vast-` and `vast-a100-` for `vast-a100-7`. */
function prefixesOf(name: string): string[] {
  return [...name.matchAll(/[-_.]/g)].map(({ index }) => name.slice(0, index + 1));
}
