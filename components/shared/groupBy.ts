/** Returns one result for all items with the same key, in the order in which the keys first occur. */
export function groupBy<T, R>(
  items: readonly T[],
  key: (item: T) => string,
  make: (first: readonly [T], members: readonly T[]) => R,
): R[] {
  return Array.from(Map.groupBy(items, key).values(), (members) =>
    make([members[0] as T], members),
  );
}
