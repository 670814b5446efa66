/** Renders the lines that the plan and the recap of `fleet deploy` share. Pure. */

import { groupBy } from "../../components/fleet/report/groupBy";
import { hostList } from "../../components/fleet/report/hostList";
import { type OutcomeKind } from "../../components/fleet/report/outcome";
import { type Recap } from "../../components/fleet/report/report";
import { singleLine } from "../../components/untrusted";
import { type Target } from "./repository";

export const short = (commit: string): string => commit.slice(0, 7);

export const titleOf = ({ commit, name }: Target): string =>
  name === null ? short(commit) : `${name} (${short(commit)})`;

export const counted = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? "" : "s"}`;

export function clip(text: string, width: number): string {
  const line = singleLine(text);
  return line.length <= width ? line : `${line.slice(0, width - 1)}…`;
}

export function lightOf({ light, reasons }: Recap): string {
  return `${light}${reasons.length > 0 ? ` (${reasons.join("; ")})` : ""}`;
}

const IN_ORDER: readonly OutcomeKind[] = [
  "planned",
  "changed",
  "healthy",
  "member",
  "absent",
  "skipped",
];

/** Returns one line for each outcome that is not in order, worst first, with the reason of its first hosts. */
export function problemsOf({ groups }: Recap): string[] {
  return groupBy(
    groups.filter(({ kind }) => !IN_ORDER.includes(kind)),
    ({ kind }) => kind,
    ([{ kind, detail, hosts }], alike) => {
      const others = alike.slice(1).flatMap((group) => group.hosts).length;
      const more = others > 0 ? ` (and ${others} for other reasons)` : "";
      const why = detail.replace(new RegExp(`^(${kind}|held): `), "");
      return `  ${kind} ${hostList(hosts, 3)}${more}: ${why}`;
    },
  );
}
