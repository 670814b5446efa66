/** The status page's problems, and its tables of the queue. Pure. */

import { type Queue, type QueueFact } from "../../components/work/queueFacts";
import { describeAge } from "../../components/work/text";
import { type Problem } from "../../components/work/types";
import { type Column, escape, small, table } from "./html";
import { groupProblems, REMEDIES } from "./problems";
import { moreNodeRows, SHOWN_NODE_ROWS } from "./queue";

export function problemList(problems: readonly Problem[]): string {
  if (problems.length === 0) return "";
  const items = groupProblems(problems).map(
    ({ kind, lines }) => `<li>${lines.map(escape).join("<br>")}${small(REMEDIES[kind])}</li>`,
  );
  return `<h2>Problems</h2>\n<ul class="problems">${items.join("")}</ul>\n`;
}

type Counts = Pick<Queue, "running" | "completed" | "failed" | "lastError">;

const COUNTS: readonly Column<Counts>[] = [
  { title: "Running", kind: "gauge", cell: ({ running }) => String(running) },
  { title: "Completed", kind: "gauge", cell: ({ completed }) => String(completed) },
  {
    title: "Failed",
    kind: "gauge",
    cell: ({ failed }) => (failed === 0 ? "0" : `<b class="ill">${failed}</b>`),
  },
  { title: "Last error", kind: "text", cell: ({ lastError }) => escape(lastError ?? "") },
];

export function queueTables(queue: QueueFact | undefined): string {
  if (queue?.error !== null || queue.types.length === 0) return "";
  const types = table<Queue["types"][number]>(
    [
      { title: "Type", isObvious: true, cell: ({ type }) => escape(type) },
      { title: "Pending", cell: ({ pending }) => String(pending) },
      ...COUNTS,
    ],
    queue.types,
  );
  const window = `<p>Completed and failed jobs are those of the last ${describeAge(queue.windowSeconds)}.</p>`;
  const byType = `<h2>Queue by type</h2>\n${window}\n${types}\n`;
  if (queue.nodes.length === 0) return byType;
  const nodes = table<Queue["nodes"][number]>(
    [
      { title: "Node", isObvious: true, cell: ({ node }) => escape(node) },
      { title: "Type", isObvious: true, cell: ({ type }) => escape(type) },
      ...COUNTS,
    ],
    queue.nodes.slice(0, SHOWN_NODE_ROWS),
  );
  return `${byType}<h2>Queue by node</h2>\n${nodes}${small(moreNodeRows(queue))}\n`;
}
