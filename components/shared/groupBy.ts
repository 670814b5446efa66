/** Returns one result for all items with the same key, in the order in which the keys first occur. */
export function groupBy<T, R>(
  items: readonly T[],
  key: (item: T) => string,
  make: (first: readonly [T], members: readonly T[]) => R,
): R[] {
  const groups = new Map<string, [T, ...T[]]>();
  for (const item of items) {
    const group = groups.get(key(item));
    if (group) group.push(item);
    else groups.set(key(item), [item]);
  }
  return [...groups.values()].map((members) => make([members[0]], members));
}
