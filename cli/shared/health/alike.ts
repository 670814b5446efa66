/** Joins findings about hosts that differ only in names and numbers. Pure. */

import { ALIKE, patternOf } from "../../../components/fleet/report/foldRecap";
import { groupBy } from "../../../components/shared/groupBy";
import { hostList } from "../../../components/shared/hostList";
import { byNumber } from "./providers";

const SHOWN_HOSTS = 3;

export interface HostFinding {
  readonly host: string;
  readonly text: string;
  /** Findings of different kinds are not alike, whatever their texts. */
  readonly kind?: string;
}

export interface AlikeFindings<T> {
  readonly first: T;
  readonly members: readonly T[];
  readonly names: string[];
  /** Names the hosts, and has the text of the first. */
  readonly text: string;
}

/** Makes a finding, which is worded for one host, fit after the names of these hosts. */
export function wordedFor(names: readonly string[], text: string): string {
  if (names.length === 1) return text;
  return text
    .replace(/^it |^(?=(switches|gets|runs|follows|joined|has|is) )/, "each ")
    .replace(/^its /, "each one's ");
}

/**
 * Returns the groups, the largest first.
 * @param leader this host is marked as the leader
 */
export function alike<T extends HostFinding>(
  findings: readonly T[],
  leader?: string | null,
  shown = SHOWN_HOSTS,
): AlikeFindings<T>[] {
  const sorted = findings.toSorted((a, b) => byNumber(a.host, b.host));
  const keyOf = ({ host, text, kind = "" }: T) =>
    `${host === leader} ${kind} ${patternOf(text, [host])}`;
  return groupBy(sorted, keyOf, ([first], members) => {
    const names = [...new Set(members.map(({ host }) => host))];
    const isSame = members.every(({ text }) => text === first.text);
    const who = first.host === leader ? `${leader} (the leader)` : hostList(names, shown);
    const text = `${who}: ${wordedFor(names, first.text)}${isSame ? "" : ALIKE}`;
    return { first, members, names, text };
  }).sort((a, b) => b.names.length - a.names.length);
}
