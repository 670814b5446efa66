/** Renders the section `problems` of `fleet status`, with what to do about each kind. */

import * as ofCopies from "../../components/features/copies/conditions";
import { STORAGE_FAILS } from "../../components/fleet/conditions/storage";
import * as ofWork from "../../components/fleet/work/conditions";
import { type Problem } from "../../components/fleet/work/types";
import { hostList } from "../../components/shared/hostList";
import { renderTable } from "../table";
import { colour } from "../terminal";
import { INDENT } from "./section";

const SHOWN_HOSTS = 3;
/** At most this many problems of each kind are shown. The JSON has all. */
const SHOWN_PROBLEMS = 5;

const PROBLEMS = [...Object.values(ofCopies), ...Object.values(ofWork), STORAGE_FAILS];

/** A problem's kind is the code of its condition, and the types refuse a kind that has none. */
export const REMEDIES: Readonly<Record<Problem["kind"], string>> = Object.fromEntries(
  PROBLEMS.map(({ code, remedy }) => [code, remedy]),
) as Record<(typeof PROBLEMS)[number]["code"], string>;

export interface ProblemGroup {
  readonly kind: Problem["kind"];
  readonly lines: readonly string[];
}

/** Groups the problems by kind. Hosts with the same text share a line. */
export function groupProblems(problems: readonly Problem[]): ProblemGroup[] {
  return [...new Set(problems.map(({ kind }) => kind))].map((kind) => {
    const hosts = new Map<string, string[]>();
    for (const { host, text } of problems.filter((problem) => problem.kind === kind))
      hosts.set(text, [...(hosts.get(text) ?? []), ...(host === null ? [] : [host])]);
    const lines = [...hosts].map(([text, names]) =>
      names.length === 0 ? text : `${hostList(names, SHOWN_HOSTS)}: ${text}`,
    );
    const more = lines.length - SHOWN_PROBLEMS;
    if (more <= 1) return { kind, lines };
    return { kind, lines: [...lines.slice(0, SHOWN_PROBLEMS), `and ${more} more of this kind`] };
  });
}

/** Renders the section with an empty line at its end, or nothing if there are no problems. */
export function problemLines(problems: readonly Problem[], width: number): string[] {
  if (problems.length === 0) return [];
  const rows = groupProblems(problems).flatMap(({ kind, lines }) => [
    ...lines.map((line) => ["-", line]),
    ["", `(${REMEDIES[kind]})`],
  ]);
  return [
    `problems ${colour.red(String(problems.length))}, for which fleet status --strict fails`,
    ...renderTable(rows, width - INDENT.length)
      .split("\n")
      .map((line) => INDENT + line),
    "",
  ];
}
