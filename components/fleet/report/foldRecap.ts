/** Shortens a recap for a screen: entries that differ only in names, numbers, addresses or digests are shown once. */

import { LARGE_FLEET, notAllNamed } from "../../shared/hostList";
import { type Recap } from "./report";

/** This is appended to the text of the first of several similar entries. */
export const ALIKE = "; similar on the others";

type Row<K extends string> = Readonly<Record<K, string>> & { readonly hosts: readonly string[] };

/** This ends a plan or a recap of a large fleet. */
export const NOT_ALL_NAMED = notAllNamed("--details shows all");

/** Merges similar entries, and puts the largest first, in each list or kind of group that has more than `most`. */
export function foldRecap(recap: Recap, most: number): Recap {
  const kinds = [...new Set(recap.groups.map(({ kind }) => kind))];
  return {
    ...recap,
    groups: kinds.flatMap((kind) =>
      fold(
        recap.groups.filter((group) => group.kind === kind),
        most,
        ({ detail, also = [] }) => [detail, ...also.map(({ code }) => code)].join(" "),
        ([first], hosts) => ({ ...first, detail: `${first.detail}${ALIKE}`, hosts }),
      ),
    ),
    debts: fold(
      recap.debts,
      most,
      ({ why }) => why,
      (members, hosts) => ({ ...members[0], since: sinceOf(members), hosts }),
    ),
    paid: fold(
      // What a host has done by itself is no news of this run.
      recap.paid.filter(({ byItself }) => !byItself),
      most,
      () => "",
      (members, hosts) => ({ since: sinceOf(members), hosts }),
    ),
    notes: fold(
      recap.notes,
      most,
      ({ note }) => note,
      ([first], hosts) => ({ note: `${first.note}${ALIKE}`, hosts }),
    ),
  };
}

/** Returns since when the merged entries are pending. The first one is the oldest. */
function sinceOf([first, ...others]: readonly [{ since: string }, ...{ since: string }[]]): string {
  return others.every(({ since }) => since === first.since)
    ? first.since
    : `${first.since} or later`;
}

/** Merges similar groups of hosts, and puts the largest first, if there are more than `most`. */
function fold<T extends { readonly hosts: readonly string[] }>(
  groups: readonly T[],
  most: number,
  textOf: (group: T) => string,
  join: (members: readonly [T, ...T[]], hosts: readonly string[]) => T,
): readonly T[] {
  if (groups.length <= most) return groups;
  const folded = Map.groupBy(groups, (group) => patternOf(textOf(group), group.hosts));
  return ([...folded.values()] as [T, ...T[]][])
    .map((members) =>
      members.length === 1
        ? members[0]
        : join(members, members.flatMap(({ hosts }) => hosts).sort()),
    )
    .sort((a, b) => b.hosts.length - a.hosts.length);
}

/**
 * Merges the similar rows of another screen, if there are more than a small fleet can have.
 * @param key names the row's reason
 * @param kindOf rows of different kinds are never merged
 */
export function foldRows<K extends string, T extends Row<K>>(
  rows: readonly T[],
  key: K,
  kindOf: (row: T) => string = () => "",
): readonly T[] {
  return fold(
    rows,
    LARGE_FLEET,
    (row) => `${kindOf(row)} ${row[key]}`,
    ([first], hosts) => ({ ...first, [key]: `${first[key]}${ALIKE}`, hosts }),
  );
}

/** Returns a text without the details that differ from host to host. */
export function patternOf(text: string, hosts: readonly string[]): string {
  return text
    .replace(/[\w.-]+/g, (word) => (hosts.includes(word) ? "~" : word))
    .replace(/SHA256:\S+/g, "~")
    .replace(/\b[0-9a-f]{8,}\b/g, "~")
    .replace(/\d+/g, "~");
}
