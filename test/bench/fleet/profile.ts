/** The section of docs/reference/performance.md that says where the time of a preview goes. */

import { median } from "../median";
import { type Result } from "./result";

export const PROFILE = "## Where the time of a preview goes";

const HEAD = `${PROFILE}

Medians of the runs with nothing to change. "Start" is starting Pulumi and the program, and reading the inventory and the state. "Probe" is one login and one command on each host. "Rest" is comparing, registering resources and writing the outputs.

| hosts | start | probe | rest |
| --- | ---: | ---: | ---: |`;

/** Empty for another tool or scenario. */
function linesOf({ hosts, latency = 0, scenario, runs }: Result): string[] {
  const parts = runs.flatMap(({ seconds, probe }) =>
    probe
      ? [{ start: probe.began, probe: probe.ended - probe.began, rest: seconds - probe.ended }]
      : [],
  );
  const [name, kind = "with systemd"] = scenario.split(", ");
  if (name !== "nothing to change" || parts.length === 0) return [];
  const cells = (["start", "probe", "rest"] as const).map(
    (key) => `${median(parts.map((part) => part[key])).toFixed(1)} s`,
  );
  return [
    `| ${hosts} ${kind}${latency > 0 ? `, ${latency} ms away` : ""} | ${cells.join(" | ")} |`,
  ];
}

/** @param before the section so far, whose other rows stay */
export function profileOf(before: string, results: readonly Result[]): string {
  const lines = [...(before.match(/^\| \d.*/gm) ?? []), ...results.flatMap(linesOf)];
  const keyOf = (line: string): string => line.split(/ *\| */, 2).join();
  const rows = [...new Map(lines.map((line) => [keyOf(line), line])).values()];
  rows.sort((a, b) => parseInt(a.slice(1)) - parseInt(b.slice(1)));
  return rows.length === 0 ? "" : [HEAD, ...rows].join("\n");
}
