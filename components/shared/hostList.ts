/** Beyond this many hosts, a screen also shortens the lists that it otherwise shows in full. */
export const LARGE_FLEET = 50;

/** Returns whether `hostList` leaves names out. "and 1 more" is no shorter than the name. */
export function isCut(
  hosts: readonly string[],
  shown: number,
  kept: readonly string[] = [],
): boolean {
  return hosts.length > Math.max(shown, hosts.filter((host) => kept.includes(host)).length) + 1;
}

/** Returns the line below a screen whose lists are cut. */
export const notAllNamed = (remedy: string): string => `Not every host is named (${remedy}).`;

/**
 * Lists some names, and says how many more there are.
 * @param kept these hosts, such as the voters, come first in a shortened list, and are never left out
 */
export function hostList(
  hosts: readonly string[],
  shown: number,
  kept: readonly string[] = [],
): string {
  if (!isCut(hosts, shown, kept)) return hosts.join(", ");
  const first = hosts.filter((host) => kept.includes(host));
  const count = Math.max(shown, first.length);
  const names = [...first, ...hosts.filter((host) => !kept.includes(host))].slice(0, count);
  return `${names.join(", ")} and ${hosts.length - count} more`;
}
