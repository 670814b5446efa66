/** Renders the status page's table of hosts. Pure. */

import { unusedKindOf } from "../../components/features/monitoring/cost/cost";
import { describePrice } from "../../components/features/monitoring/cost/text";
import { describePaths } from "../../components/features/paths/health";
import { shortCommit } from "../../components/fleet/run/versions";
import {
  describeActivity,
  describeJobCounts,
  describePercent,
} from "../../components/fleet/work/text";
import { type NoWorkCause, type WorkStatus } from "../../components/fleet/work/types";
import { describeAge } from "../../components/shared/age";
import { escapeHtml } from "../../components/shared/html";
import { type FleetStatus } from "../shared/health/fleetStatus";
import { type HostStatus } from "../shared/health/hostStatus";
import { byNumber } from "../shared/health/providers";
import { ENTRY_ERROR } from "../shared/health/refused";
import { type Column, idOf, small, table, time } from "./html";

type Row = Omit<HostStatus, "state" | "listens"> & {
  readonly state: HostStatus["state"] | typeof ENTRY_ERROR;
};

const ofWork =
  (cell: (work: WorkStatus) => string) =>
  ({ work }: Row): string =>
    work ? cell(work) : "";

const isHeldBy = ({ causes }: WorkStatus, kind: NoWorkCause["kind"]): boolean =>
  causes.some((cause) => cause.kind === kind);

const COLUMNS: readonly Column<Row>[] = [
  { title: "State", kind: "short", isObvious: true, cell: stateCell },
  { title: "Commit", kind: "short", cell: commitCell },
  { title: "Provider", kind: "short", isObvious: true, cell: providerCell },
  { title: "Jobs", kind: "text", isObvious: true, cell: ofWork(jobsCell) },
  { title: "GPU", kind: "gauge", cell: ofWork(({ gpuPercent }) => gauge(gpuPercent)) },
  {
    title: "Memory",
    kind: "gauge",
    cell: ofWork((work) =>
      gauge(work.memoryPercent, work.limits.memoryPercent, isHeldBy(work, "memory")),
    ),
  },
  {
    title: "Disk",
    kind: "gauge",
    cell: ofWork((work) =>
      gauge(work.diskPercent, work.limits.diskPercent, isHeldBy(work, "disk")),
    ),
  },
  {
    title: "Paths",
    kind: "text",
    cell: ({ paths }) => (paths ? escapeHtml(describePaths(paths)) : ""),
  },
  { title: "Detail", kind: "below", cell: detailCell },
];

/** Renders the table with the unhealthy hosts first, then the leader, and then those that should work and do not. */
export function hostTable({ hosts, refused = [], leader }: FleetStatus): string {
  const leaders = leader?.leaders ?? [];
  const rank = (one: HostStatus): number => rankOf(one, leaders.includes(one.host));
  const sorted = hosts.toSorted((a, b) => rank(a) - rank(b) || byNumber(a.host, b.host));
  const unchecked = refused.map((one): Row => ({
    ...one,
    state: ENTRY_ERROR,
    since: null,
    paths: null,
  }));
  const nameCell = ({ host }: Row): string =>
    escapeHtml(host) + (leaders.includes(host) ? ' <span class="badge">leader</span>' : "");
  const columns = [{ title: "Host", isObvious: true, cell: nameCell } as const, ...COLUMNS];
  return table(columns, [...unchecked, ...sorted], ({ host }) => idOf("host", host));
}

function detailCell({ detail, lastError = "" }: Row): string {
  const error = detail.includes(lastError) ? "" : `last error in its log: ${lastError}`;
  return escapeHtml([detail, error].filter(Boolean).join("\n"));
}

function rankOf(host: HostStatus, leads: boolean): number {
  if (host.state !== "HEALTHY") return 0;
  if (leads) return 1;
  return unusedKindOf(host) !== null || (host.work && isAmiss(host.work)) ? 2 : 3;
}

function isAmiss(work: WorkStatus): boolean {
  return work.excused === null && describeActivity(work) !== "";
}

function stateCell({ state, since, inMesh }: Row): string {
  const word = `<span class="state ${state === "HEALTHY" ? "well" : "ill"}">${state}</span>`;
  return word + small(since === null ? "" : time(since)) + small(inMesh ? "still in the mesh" : "");
}

function commitCell({ commit = "", switching }: Row): string {
  return escapeHtml(shortCommit(commit)) + small(switching ? "switching" : "");
}

function providerCell({ provider, voter, price, state }: Row): string {
  const isUnknown = provider !== "local" && state !== ENTRY_ERROR;
  const cost = price ? describePrice(price) : isUnknown ? "price unknown" : "";
  return `${escapeHtml(provider)}${voter ? ", voter" : ""}${small(escapeHtml(cost))}`;
}

function jobsCell(work: WorkStatus): string {
  const activity = escapeHtml(describeActivity(work));
  const remark = isAmiss(work) ? `<b class="warn">${activity}</b>` : activity;
  const jobs = work.idle && activity !== "" ? "" : escapeHtml(describeJobCounts(work));
  const age = (kind: string, seconds: number | null) =>
    seconds === null ? [] : [`${kind} ${describeAge(seconds, { isEstimate: work.agesEstimated })}`];
  const ages = [...age("game", work.gameAgeSeconds), ...age("model", work.modelAgeSeconds)];
  const newest = ages.length === 0 ? "" : `newest ${ages.join(", ")}`;
  return [jobs, remark].filter(Boolean).join(", ") + small(escapeHtml(newest));
}

/**
 * Renders a figure above its bar.
 * @param limit is marked on the bar: from there on the node gets no work
 */
function gauge(percent: number | null, limit?: number, isOver = false): string {
  if (percent === null) return "";
  const share = (value: number) => `${Math.min(100, Math.max(0, Math.floor(value)))}%`;
  const mark = limit === undefined ? "" : `<i style="left:${share(limit)}"></i>`;
  const title = limit === undefined ? "" : ` title="limit ${describePercent(limit)}"`;
  const bar = `<span class="bar"${title}><span style="width:${share(percent)}"></span>${mark}</span>`;
  return `<span${isOver ? ' class="ill"' : ""}>${describePercent(percent)}</span>${bar}`;
}
