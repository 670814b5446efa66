/** Renders the recap as Markdown, for a pull request or a wiki. */

import { hostList } from "../../shared/hostList";
import { cell, inline } from "../../shared/markdownText";
import { describeCheck } from "../checks/text";
import { asMarkdown, renderNext } from "../next/render";
import { foldRecap } from "./foldRecap";
import { describeVoters, type Recap, shortReasons } from "./report";
import { stepsOf } from "./steps";

/** One line names at most this many hosts. */
const SHOWN_HOSTS = 12;
/** Beyond this many lines of one kind, similar ones are merged, because GitHub limits a comment to 64 KB. */
const SHOWN_LINES = 20;

export function renderMarkdown(whole: Recap): string {
  const recap = foldRecap(whole, SHOWN_LINES);
  const list = (hosts: readonly string[]) => hostList(hosts, SHOWN_HOSTS);
  const reasons = shortReasons(recap).map((reason) => inline(reason));
  const next = renderNext(stepsOf(recap), asMarkdown);
  const lines = [
    `**Fleet: ${recap.light}**${reasons.length > 0 ? ` (${reasons.join("; ")})` : ""}`,
    "",
    `Voters: ${describeVoters(recap)}.`,
    ...(recap.leader ? ["", `Leader: ${inline(recap.leader.text)}.`] : []),
    ...(recap.version ? ["", `Version: p2p-fleet ${recap.version}.`] : []),
    ...table(
      ["Outcome", "Hosts", "", "Detail"],
      recap.groups.map(({ kind, detail, hosts }) => [
        kind,
        String(hosts.length),
        list(hosts),
        detail,
      ]),
    ),
    ...table(
      ["Not working"],
      (recap.failedChecks ?? []).slice(0, SHOWN_LINES).map((check) => [describeCheck(check)]),
    ),
    ...table(
      ["Provider", "Nodes", "Well"],
      recap.providers.map(({ provider, hosts, well }) => [provider, String(hosts), String(well)]),
    ),
    ...table(
      ["Pending", "Since", "Why"],
      recap.debts.map(({ hosts, since, why }) => [list(hosts), since, why]),
    ),
    ...table(
      ["Caught up", "Pending since"],
      recap.paid.map(({ hosts, since }) => [list(hosts), since]),
    ),
    ...table(
      ["Note", "Hosts"],
      [
        ...recap.notes.map(({ note, hosts }) => [note, list(hosts)]),
        ...(recap.notices ?? []).map((notice) => [notice, "the fleet"]),
      ],
    ),
    ...(next.length > 0 ? ["", ...next] : []),
  ];
  return `${lines.join("\n")}\n`;
}

function table(header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  if (rows.length === 0) return [];
  const line = (cells: readonly string[]) => `| ${cells.map(cell).join(" | ")} |`;
  return ["", line(header), `|${" --- |".repeat(header.length)}`, ...rows.map(line)];
}
