/** Renders the page of `fleet status --html`, which needs no external resources. Pure. */

import { type FleetCost } from "../../components/features/monitoring/cost/cost";
import {
  describeSum,
  hasPrices,
  PRICE_REMEDY,
  unusedSums,
} from "../../components/features/monitoring/cost/text";
import { describeCheck } from "../../components/fleet/checks/text";
import { counted } from "../../components/fleet/common/amounts";
import { describeLeadership } from "../../components/fleet/leader/leadershipText";
import { type NextStep } from "../../components/fleet/next/nextStep";
import { asHtml, renderNext } from "../../components/fleet/next/render";
import { describeVoters } from "../../components/fleet/report/report";
import { isBroken } from "../../components/fleet/voters/leadership";
import { describeLink, linkNotes } from "../../components/fleet/work/links";
import {
  describeEndedJobs,
  describeOpenJobs,
  describeUnread,
} from "../../components/fleet/work/queueText";
import { summarizeWork } from "../../components/fleet/work/text";
import { hostList } from "../../components/shared/hostList";
import { escapeHtml } from "../../components/shared/html";
import { type Adviser, plainAdviser } from "../shared/advice/adviser";
import { attentionOf } from "../shared/advice/attention";
import { macRemarks, pendingLines } from "../shared/advice/codeConcerns";
import { type Concern } from "../shared/health/concern";
import { exitCodeOf } from "../shared/health/exitCode";
import { type FleetStatus, type HostStatus } from "../shared/health/fleetStatus";
import { describeRepair, isRepairing } from "../shared/health/lastPass";
import { byProvider, type ProviderStatus, type Trouble } from "../shared/health/providers";
import { describeCommits, describeRollout } from "../shared/health/rollout";
import { verdictOf } from "../shared/health/verdict";
import { type Column, small, table, time } from "./html";
import { hostTable } from "./pageHosts";
import { copyTable, queueTables, serviceTable } from "./pageRound";
import { SCRIPT, SCRIPT_HASH } from "./pageScript";
import { STYLE } from "./pageStyle";
import { remarksOf } from "./remarks";
import { SHOWN_CONCERNS } from "./section";

/** These limit the names in one line, and the problems of one provider. The table of hosts has all of them. */
const SHOWN_HOSTS = 3;
const SHOWN_TROUBLES = 5;

/** A page is old after this long, and one that is refreshed only after three of its pauses more. */
const FRESH_SECONDS = 600;

export interface PageOptions {
  /** A browser reloads the page after this many seconds. @default never */
  readonly refresh?: number | undefined;
  /** The fleet has this many hosts, of which the status may have only some. @default those of the status */
  readonly fleetSize?: number;
  /** Says why the probe after this status has failed. @default it has not */
  readonly failure?: string;
}

/** Returns whether a text is a page that this or an earlier version has rendered. */
export const isStatusPage = (text: string): boolean =>
  /^<!doctype html>\n[^]*content="default-src 'none'; [^]*<h2>By provider<\/h2>/.test(text);

/**
 * Renders the whole page.
 * @param at the time of the probe
 * @param adviser knows the next steps
 */
export function renderPage(
  status: FleetStatus,
  at: Date,
  { refresh, fleetSize = status.hosts.length, failure }: PageOptions = {},
  adviser: Adviser = plainAdviser(status),
): string {
  const { hosts, cost, leader } = status;
  const { concerns, steps } = attentionOf(status, adviser);
  const healthy = hosts.filter(({ state }) => state === "HEALTHY").length;
  const count = concerns.length === 0 ? "" : `, ${counted(concerns.length, "problem")}`;
  const caveats = [
    failure === undefined ? "" : "The last probe has failed, so this is out of date. ",
    hosts.length < fleetSize
      ? `This is only ${hosts.length} of the fleet's ${fleetSize} hosts. `
      : "",
  ].join("");
  const title = `${escapeHtml(caveats)}${healthy} of ${hosts.length} nodes healthy${count}`;
  const needsAction = exitCodeOf(status) !== 0 && concerns.some(({ next }) => next);
  const isAmiss = concerns.length > 0 || exitCodeOf(status) !== 0;
  const tone = needsAction || failure !== undefined ? "ill" : isAmiss ? "warn" : "well";
  const staleAt = at.getTime() + (FRESH_SECONDS + 3 * (refresh ?? 0)) * 1000;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src '${SCRIPT_HASH}'">
<meta name="viewport" content="width=device-width, initial-scale=1">
${refresh === undefined ? "" : `<meta http-equiv="refresh" content="${refresh}">\n`}<title>${title}</title>
<style>${STYLE}</style>
<script>${SCRIPT}</script>
</head>
<body data-stale-at="${staleAt}">
<h1 class="${tone}">${escapeHtml(caveats + verdictOf(status, concerns))}</h1>
<p>As of ${time(at.toISOString())}${refresh === undefined ? "; this page is not updated" : ""}</p>
${failure === undefined ? "" : `<p class="ill">${escapeHtml(failure)}</p>\n`}${attention(concerns, steps)}<div class="cards">
${leaderCard(status)}
${commitCard(status, adviser)}
${workCard(status)}
${queueCard(status)}
${costCard(cost)}${checksCard(status)}
</div>
${notesSection(status, adviser)}${roundSection(status)}<h2>By provider</h2>
${providerTable(status)}
<h2>Hosts</h2>
${hostTable(withoutRepeats(hosts, concerns), leader?.leaders)}
${queueTables(status.queue)}${serviceTable(hosts)}${copyTable(hosts)}</body>
</html>
`;
}

/** Renders the problems, and beside them the next steps. */
function attention(concerns: readonly Concern[], steps: readonly NextStep[]): string {
  const itemOf = ({ text, details = [] }: Concern): string => {
    const more = details.length - SHOWN_TROUBLES;
    const lines = [...details.slice(0, SHOWN_TROUBLES), ...(more > 0 ? [`and ${more} more`] : [])];
    return escapeHtml(text) + lines.map((line) => small(escapeHtml(line))).join("");
  };
  const problems =
    concerns.length === 0
      ? ""
      : `<div>\n<h2>Problems</h2>\n${foldedList("problems", concerns.map(itemOf))}</div>`;
  const both = problems + renderNext(steps, asHtml).join("");
  return both === "" ? "" : `<div class="attention">${both}</div>\n`;
}

/** Renders a list, whose items after the first few are folded. */
function foldedList(kind: "problems" | "notes", items: readonly string[]): string {
  const list = (some: readonly string[]): string =>
    `<ul class="${kind}">${some.map((item) => `<li>${item}</li>`).join("")}</ul>`;
  const rest = items.slice(SHOWN_CONCERNS);
  const folded = `<details><summary>and ${rest.length} more</summary>${list(rest)}</details>`;
  return list(items.slice(0, SHOWN_CONCERNS)) + (rest.length === 0 ? "" : folded);
}

/** Renders the terminal's notes. Those about the round have their own section. */
function notesSection(status: FleetStatus, { context }: Adviser): string {
  const notes = remarksOf({ ...status, round: undefined }, context.observation.probes);
  if (notes.length === 0) return "";
  return `<h2>Notes</h2>\n${foldedList("notes", notes.map(escapeHtml))}\n`;
}

/** Leaves out each detail that the list of problems has already, unless it is shortened there. */
function withoutRepeats(hosts: readonly HostStatus[], concerns: readonly Concern[]): HostStatus[] {
  const listed = concerns
    .slice(0, SHOWN_CONCERNS)
    .flatMap(({ about, text }) => (text.includes("…") ? [] : (about ?? [])));
  return hosts.map((one) => (listed.includes(one.host) ? { ...one, detail: "" } : one));
}

interface Line {
  readonly text: string;
  readonly tone?: "ill" | "warn" | undefined;
}

function card(title: string, headline: Line, lines: readonly Line[]): string {
  const paragraphs = lines.map(
    ({ text, tone = "" }) => `<p class="${tone}">${escapeHtml(text)}</p>`,
  );
  const first = `<b class="headline ${headline.tone ?? ""}">${escapeHtml(headline.text)}</b>`;
  return `<section><h2>${title}</h2>${first}${paragraphs.join("")}</section>`;
}

function leaderCard({ leader, voters }: FleetStatus): string {
  const hasQuorum = voters.alive >= voters.quorum;
  const headline: Line = leader
    ? { text: describeLeadership(leader), tone: isBroken(leader) ? "ill" : undefined }
    : { text: "unknown" };
  return card("Leader", headline, [
    { text: `Voters: ${describeVoters({ voters })}`, tone: hasQuorum ? undefined : "ill" },
    ...(leader?.warnings ?? []).map((text): Line => ({ text, tone: "ill" })),
  ]);
}

function commitCard(status: FleetStatus, adviser: Adviser): string {
  const { hosts, rollout, repair } = status;
  const text = describeCommits(hosts);
  const lines: Line[] = rollout ? [{ text: describeRollout(rollout), tone: "warn" }] : [];
  const notes = [...macRemarks(status, adviser), ...pendingLines(status, adviser)];
  lines.push(...notes.slice(0, SHOWN_TROUBLES).map((note) => ({ text: note })));
  if (repair) {
    const tone = isRepairing(repair) ? undefined : "warn";
    lines.push({ text: `fleet repair: ${describeRepair(repair)}`, tone });
  }
  return text === "" && lines.length === 0
    ? ""
    : card("Commit", { text: text || "unknown" }, lines);
}

function workCard({ hosts }: FleetStatus): string {
  const [total = "", ...problems] = summarizeWork(hosts).split("; ");
  if (total === "") return card("Work", { text: "unknown" }, [{ text: "no daemon reports it" }]);
  const lines = problems.map((text): Line => ({ text, tone: "warn" }));
  return card("Work", { text: total }, lines);
}

function queueCard({ queue }: FleetStatus): string {
  if (queue === undefined) return "";
  if (queue.error !== null) return card("Queue", { text: "unknown", tone: "warn" }, []);
  const tone = queue.failed > 0 ? "warn" : undefined;
  return card("Queue", { text: describeOpenJobs(queue) }, [
    { text: describeEndedJobs(queue), tone },
    ...[describeUnread(queue)].filter(Boolean).map((text): Line => ({ text, tone: "warn" })),
  ]);
}

function roundSection({ round }: FleetStatus): string {
  if (round === undefined) return "";
  const notes = linkNotes(round).map((note) => `<p class="warn">${escapeHtml(note)}</p>\n`);
  return `<h2>Round</h2>\n<p>${round.map(describeLink).join(" → ")}</p>\n${notes.join("")}`;
}

function checksCard({ failedChecks = [] }: FleetStatus): string {
  const [first, ...rest] = failedChecks.map((check): Line => ({
    text: describeCheck(check, SHOWN_HOSTS),
    tone: "ill",
  }));
  return first ? card("Not working", first, rest.slice(0, SHOWN_TROUBLES)) : "";
}

function costCard(cost: FleetCost | undefined): string {
  if (cost?.total.hosts.length === 0) return card("Cost", { text: "nothing is rented" }, []);
  if (!cost || !hasPrices(cost.total))
    return card("Cost", { text: "unknown" }, [{ text: PRICE_REMEDY }]);
  const { total } = cost;
  const unused = unusedSums(cost).map(({ name, sum }): Line => ({
    text: `${name}: ${describeSum(sum)} (${hostList(sum.hosts, SHOWN_HOSTS)})`,
    tone: "warn",
  }));
  const unknown = { text: `price unknown: ${hostList(total.unknown, SHOWN_HOSTS)}` };
  return card("Cost", { text: describeSum(total) }, [
    ...unused,
    ...(total.unknown.length > 0 ? [unknown] : []),
  ]);
}

/** Renders the table of providers, including those at which machines are paid for, but none is deployed. */
function providerTable({ hosts, cost }: FleetStatus): string {
  const deployed = byProvider(hosts);
  const sums = new Map(cost?.providers.map((sum) => [sum.provider, sum]));
  const others = [...sums.keys()]
    .filter((name) => !deployed.some(({ provider }) => provider === name))
    .map((provider) => ({ provider, hosts: 0, healthy: 0, troubles: [] }));
  const costCell = ({ provider }: ProviderStatus): string => {
    const sum = sums.get(provider);
    return sum ? escapeHtml(describeSum(sum)) : "";
  };
  const columns: Column<ProviderStatus>[] = [
    { title: "Provider", isObvious: true, cell: ({ provider }) => escapeHtml(provider) },
    { title: "Healthy", kind: "short", cell: healthyCell },
    { title: "Cost", kind: "text", cell: costCell },
    { title: "Not healthy", kind: "text", isObvious: true, cell: troublesCell },
  ];
  return table(columns, [...deployed, ...others]);
}

function healthyCell({ hosts, healthy }: ProviderStatus): string {
  return `<span class="${healthy === hosts ? "well" : "ill"}">${healthy} of ${hosts}</span>`;
}

/** Lists a provider's problems, those of the most hosts first. */
function troublesCell({ troubles }: ProviderStatus): string {
  if (troubles.length === 0) return "";
  const sorted = [...troubles].sort((a, b) => b.hosts.length - a.hosts.length);
  const rest = sorted.slice(SHOWN_TROUBLES).flatMap(({ hosts }) => hosts).length;
  const items = [
    ...sorted.slice(0, SHOWN_TROUBLES).map(troubleItem),
    ...(rest > 0 ? [`and ${rest} more in the table of hosts`] : []),
  ];
  return `<ul>${items.map((item) => `<li>${item}</li>`).join("")}</ul>`;
}

function troubleItem({ state, since, hosts }: Trouble): string {
  const when = since === null ? "" : ` since ${time(since)}`;
  return `<b>${escapeHtml(hostList(hosts, SHOWN_HOSTS))}</b> <span class="ill">${state}</span>${when}`;
}
