/** The section `queue` of `fleet status`. */

import { type Queue, type QueueFact } from "../../components/work/queueFacts";
import { describeQueue } from "../../components/work/queueText";
import { colour } from "../terminal";
import { indentedTable } from "./section";

/** The worst come first, and the JSON has the others. */
export const SHOWN_NODE_ROWS = 20;

/** With an empty line at the end. A queue that cannot be read is among the problems. */
export function queueLines(queue: QueueFact | undefined, width: number): string[] {
  if (queue?.error !== null) return [];
  const counts = ["RUNNING", "COMPLETED", "FAILED", "LAST ERROR"];
  const types = queue.types.map((row) => [row.type, String(row.pending), ...cellsOf(row)]);
  const nodes = queue.nodes
    .slice(0, SHOWN_NODE_ROWS)
    .map((row) => [row.node, row.type, ...cellsOf(row)]);
  const more = moreNodeRows(queue);
  return [
    `queue    ${describeQueue(queue)}`,
    ...indentedTable(["TYPE", "PENDING", ...counts], types, width),
    ...indentedTable(["NODE", "TYPE", ...counts], nodes, width),
    ...(more === "" ? [] : [`  ${more}`]),
    "",
  ];
}

/** Empty if all are shown. */
export function moreNodeRows({ nodes, nodesOmitted }: Queue): string {
  const more = Math.max(0, nodes.length - SHOWN_NODE_ROWS) + nodesOmitted;
  return more === 0 ? "" : `and ${more} more: fleet why HOST, or fleet status --json`;
}

function cellsOf(row: Pick<Queue, "running" | "completed" | "failed" | "lastError">): string[] {
  const failed = row.failed === 0 ? "0" : colour.red(String(row.failed));
  return [String(row.running), String(row.completed), failed, row.lastError ?? ""];
}
