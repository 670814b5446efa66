/** Renders the names of commits, and the problems of a run, for `fleet deploy`. */

import { IN_ORDER, reasonOf } from "../../components/fleet/plan/outlook";
import { type Recap } from "../../components/fleet/report/report";
import { groupBy } from "../../components/shared/groupBy";
import { hostList } from "../../components/shared/hostList";
import { singleLine } from "../../components/shared/untrusted";
import { type TargetCommit } from "./repository";

export const short = (commit: string): string => commit.slice(0, 7);

export const titleOf = ({ commit, name }: TargetCommit): string =>
  name === null ? short(commit) : `${name} (${short(commit)})`;

/** Returns one line for each outcome that is not in order, worst first, with the reason of its first hosts. */
export function problemsOf({ groups }: Recap): string[] {
  return groupBy(
    groups.filter(({ kind }) => !IN_ORDER.includes(kind)),
    ({ kind }) => kind,
    ([first], alike) => {
      const others = alike.slice(1).flatMap((group) => group.hosts).length;
      const more = others > 0 ? ` (and ${others} for other reasons)` : "";
      return `${first.kind} ${hostList(first.hosts, 3)}${more}: ${singleLine(reasonOf(first))}`;
    },
  );
}

/** Prints a line of progress on standard error. */
export const tell = (text: string): void => void process.stderr.write(`${text}\n`);
