/** Renders the section `work` of `fleet status`. */

import { jobCount } from "../../components/fleet/work/judge";
import { describeActivity, describePercent, summarizeWork } from "../../components/fleet/work/text";
import { type WorkStatus } from "../../components/fleet/work/types";
import { describeAge } from "../../components/shared/age";
import { type HostStatus } from "../shared/health/hostStatus";
import { colour } from "../shared/terminal/terminal";
import { indentedTable } from "./section";

const COLUMNS = ["HOST", "JOBS", "GPU", "MEMORY", "DISK", "GAME", "MODEL", "NOTE"];

/** Renders the section with an empty line at its end, or nothing if no daemon has answered. */
export function workLines(hosts: readonly HostStatus[], width: number): string[] {
  const rows = hosts.flatMap(({ host, work }) => (work ? [[host, ...cellsOf(work)]] : []));
  if (rows.length === 0) return [];
  return [`work     ${summarizeWork(hosts)}`, ...indentedTable(COLUMNS, rows, width), ""];
}

function cellsOf(work: WorkStatus): string[] {
  const marked = (text: string, kind: string) =>
    work.causes.some((cause) => cause.kind === kind) ? colour.red(text) : text;
  return [
    String(jobCount(work) ?? "-"),
    describePercent(work.gpuPercent),
    marked(describePercent(work.memoryPercent), "memory"),
    marked(describePercent(work.diskPercent), "disk"),
    describeAge(work.gameAgeSeconds, { isEstimate: work.agesEstimated }),
    describeAge(work.modelAgeSeconds, { isEstimate: work.agesEstimated }),
    describeActivity(work),
  ];
}
