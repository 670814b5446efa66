/** Renders the sections `round`, `queue`, `services` and `copies` of `fleet status`. Each ends with an empty line. */

import { describeLink, linkNotes } from "../../components/fleet/work/links";
import { describeQueue, describeUnread } from "../../components/fleet/work/queueText";
import { type Link } from "../../components/fleet/work/types";
import { type Queue, type QueueFact } from "../../components/host/facts/queue";
import { hostList } from "../../components/shared/hostList";
import { copyRows, describeLag, type RoundHost, serviceRows } from "../shared/health/round";
import { type StandbyStatus } from "../shared/health/standbyLine";
import { colour } from "../shared/terminal/terminal";
import { INDENT, indentedTable, labelled, moreRows, SHOWN_ROWS } from "./section";

const SHOWN_HOSTS = 2;

export function roundLines(links: readonly Link[], width: number): string[] {
  if (links.length === 0) return [];
  return [
    ...labelled("round", [links.map(describeLink).join(", "), ...linkNotes(links)], width),
    "",
  ];
}

/** Renders the queue. One that cannot be read is left out, because it is among the problems. */
export function queueLines(queue: QueueFact | undefined, width: number): string[] {
  if (queue?.error !== null) return [];
  const counts = ["RUNNING", "COMPLETED", "FAILED", "LAST ERROR"];
  const types = queue.types.map((row) => [row.type, String(row.pending), ...cellsOf(row)]);
  const nodes = queue.nodes.map((row) => [row.node, row.type, ...cellsOf(row)]);
  return [
    `queue    ${describeQueue(queue)}`,
    ...labelled("", [describeUnread(queue)].filter(Boolean), width),
    ...indentedTable(["TYPE", "PENDING", ...counts], types, width),
    ...shortTable(["NODE", "TYPE", ...counts], nodes, width, queue.nodesOmitted),
    "",
  ];
}

function cellsOf(row: Pick<Queue, "running" | "completed" | "failed" | "lastError">): string[] {
  const failed = row.failed === 0 ? "0" : colour.red(String(row.failed));
  return [String(row.running), String(row.completed), failed, row.lastError ?? ""];
}

export function serviceLines(hosts: readonly RoundHost[], width: number): string[] {
  const all = hosts.flatMap(({ services = [] }) => services);
  if (all.length === 0) return [];
  const rows = serviceRows(hosts).map(({ name, hosts: names, state, isFault, detail }) => [
    name,
    hostList(names, SHOWN_HOSTS),
    isFault ? colour.red(state) : state,
    detail,
  ]);
  const running = all.filter(({ state }) => state === "running").length;
  return [
    `services ${running} of ${all.length} running`,
    ...shortTable(["SERVICE", "HOSTS", "STATE", "DETAIL"], rows, width),
    "",
  ];
}

export function copyLines(
  hosts: readonly RoundHost[],
  width: number,
  standby?: StandbyStatus,
): string[] {
  const { summary, behind } = copyRows(hosts);
  const rows = behind.map((row) => [row.host, describeLag(row)]);
  if (summary === "" && !standby) return [];
  return [
    ...(summary === "" ? [] : [`copies   ${summary}`]),
    ...shortTable(["RECEIVER", "STATE"], rows, width),
    ...labelled(
      "standby",
      standby ? [standby.isStale ? colour.red(standby.text) : standby.text] : [],
      width,
    ),
    "",
  ];
}

function shortTable(columns: string[], rows: string[][], width: number, omitted = 0): string[] {
  const more = moreRows(rows.length + omitted);
  const table = indentedTable(columns, rows.slice(0, SHOWN_ROWS), width);
  return more === "" ? table : [...table, INDENT + more];
}
