/** Renders the section `problems` of `fleet status`, with what to do about each kind. */

import { HOW_TO_EXEMPT } from "../../components/host/facts/storage";
import { LOSS_REMEDY } from "../../components/copies/loss";
import { DELETION_REMEDY } from "../../components/copies/standbyCopy";
import { hostList } from "../../components/fleet/report/hostList";
import { type Problem } from "../../components/fleet/work/types";
import { renderTable } from "../table";
import { colour } from "../terminal";
import { INDENT } from "./section";

const SHOWN_HOSTS = 3;
/** At most this many problems of each kind are shown. The JSON has all. */
const SHOWN_PROBLEMS = 5;

export const REMEDIES: Readonly<Record<Problem["kind"], string>> = {
  "data-lost": LOSS_REMEDY,
  "large-deletion": DELETION_REMEDY,
  "storage-fails": `docs/runbook.md#storagefails has the remedy for each cause; ${HOW_TO_EXEMPT}`,
  "nothing-completes":
    "remove the cause of the last error, or find out why no node claims jobs; tournaments fail while there is no model",
  "queue-unreadable": "the leader is overloaded, or its queue's database is damaged",
  "training-files-stale": "the training loop exports them: check that it runs, and gets games",
  "promoted-models-stale":
    "the training loop promotes them: check that it runs, and evaluates the candidates",
  "jobs-fail": "repair what the error names, or keep jobs away with fleet drain",
  "job-abandoned":
    "the job is handed out again when its claim expires; POST /work/cancel on the leader ends it now",
  "gpu-unseen": "the daemon looks for a GPU only once: restart it",
  "service-down":
    "fleet logs HOST --service NAME has its output, and fleet up starts one that is stopped",
  "copy-fails": "docs/troubleshoot/messages.md#when-a-copy-fails has the remedy for each error",
  "standby-stale": "docs/operate/standby.md#when-the-copy-is-stale has the remedy for each cause",
  "standby-behind":
    "a restore would lack the leader's version; see docs/troubleshoot/messages.md#when-a-copy-fails",
  "result-waiting": "it is kept on the host, and delivered when the leader takes it",
  "result-refused":
    "the model is still on the host: a copy of candidates or fleet drain --collect brings it to the leader",
};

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
