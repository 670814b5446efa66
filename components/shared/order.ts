/** Orders texts by their UTF-16 code units. Unlike `localeCompare`, this gives the same order on every machine. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Returns the most common value. Of equally common ones it is the first by `tie`, or else the first in the list. */
export function mostCommon<T>(
  values: readonly T[],
  tie: (a: T, b: T) => number = () => 0,
): T | undefined {
  const groups = [...Map.groupBy(values, (value) => value)];
  return groups.sort(([a, ofA], [b, ofB]) => ofB.length - ofA.length || tie(a, b))[0]?.[0];
}
