/** Renders the short form of `fleet status`: the verdict, what needs a person, and one table of hosts. Pure. */

import { describeSum, hasPrices, unusedSums } from "../../components/features/monitoring/cost/text";
import { plural } from "../../components/fleet/report/amounts";
import { describeVoters } from "../../components/fleet/report/report";
import { shortCommit } from "../../components/fleet/report/versions";
import { jobCount } from "../../components/fleet/work/judge";
import { describeQueue } from "../../components/fleet/work/queueText";
import { describeActivity } from "../../components/fleet/work/text";
import { columnsOf, wrap } from "../../components/shared/columns";
import { groupBy } from "../../components/shared/groupBy";
import { foldColumns, renderTable } from "../table";
import { colour, safeLine } from "../terminal";
import { concernsOf, remarksOf } from "./attention";
import { type Adviser, type Concern } from "./concern";
import { exitCodeOf, type FleetStatus, type HostStatus } from "./fleetStatus";
import { describeRepair, isRepairing } from "./lastPass";
import { byNumber } from "./providers";
import { commitsOf, describeRollout } from "./rollout";
import { labelled, SHOWN_CONCERNS, SHOWN_ROWS } from "./section";

const SHOWN_DETAILS = 4;
const SHOWN_REMARKS = 4;
/** In a larger fleet, hosts that are alike share a row. */
const OWN_ROWS = 12;
/** On a narrow terminal, the columns for role and provider are folded into the last. */
const FOLDED = [3, 4];
const FULL = "--full shows all";

export function renderScreen(status: FleetStatus, adviser: Adviser, width: number): string {
  const concerns = concernsOf(status, adviser);
  const blocks = [
    verdictLines(status, concerns.length, width),
    firstOf(concerns, SHOWN_CONCERNS, (one) => concernLines(one, width)),
    hostLines(status, width),
    summaryLines(status, width),
  ];
  const texts = blocks.filter((lines) => lines.length > 0).map((lines) => lines.join("\n"));
  return `${texts.join("\n\n")}\n`;
}

function firstOf<T>(items: readonly T[], most: number, render: (item: T) => string[]): string[] {
  const more = items.length - most;
  return [
    ...items.slice(0, most).flatMap(render),
    ...(more > 0 ? [`and ${more} more: ${FULL}`] : []),
  ];
}

function verdictLines(status: FleetStatus, concerns: number, width: number): string[] {
  const { hosts, leader } = status;
  if (hosts.length === 0) return ["No host is deployed."];
  const healthy = hosts.filter(({ state }) => state === "HEALTHY").length;
  const [commit] = commitsOf(hosts);
  const clauses = [
    `${healthy} of ${plural(hosts.length, "host")} ${healthy === 1 ? "is" : "are"} healthy`,
    ...(commit?.hosts.length === hosts.length
      ? [`the commit is ${shortCommit(commit.commit)}`]
      : []),
    ...(leader?.state === "one" && !status.lostContact?.isLeaderCutOff
      ? [`${leader.leaders.join("")} leads`]
      : []),
  ];
  const verdict = concerns === 0 ? "OK" : plural(concerns, "problem");
  const paint = exitCodeOf(status) !== 0 ? colour.red : concerns > 0 ? colour.yellow : colour.green;
  const sentence = safeLine(new Intl.ListFormat("en").format(clauses));
  const lead =
    concerns === 0 ? `${verdict}:` : `${verdict} ${concerns === 1 ? "needs" : "need"} attention.`;
  const [first = "", ...rest] = wrap(`${lead} ${sentence}.`, width, "", "  ");
  return [first.replace(verdict, colour.bold(paint(verdict))), ...rest];
}

/** Renders a concern and its advice. The command is never wrapped, so that it can be copied. */
function concernLines({ text, details = [], next }: Concern, width: number): string[] {
  const advice = wrap(`${safeLine(next.advice)}:`, width, "  Next: ", "        ");
  const last = advice.pop() ?? "";
  const command = colour.cyan(next.command);
  const fits = columnsOf(`${last} ${next.command}`) <= width;
  return [
    ...wrap(safeLine(text), width, "- ", "  "),
    ...firstOf(details, SHOWN_DETAILS, (line) => wrap(safeLine(line), width - 4, "", "  ")).map(
      (line) => `    ${line}`,
    ),
    ...advice,
    ...(fits ? [`${last} ${command}`] : [last, `        ${command}`]),
  ];
}

/** Renders the table with the unhealthy hosts first, and then the leader and the voters. */
function hostLines({ hosts, leader }: FleetStatus, width: number): string[] {
  if (hosts.length === 0) return [];
  const roleOf = ({ host, voter }: HostStatus) =>
    leader?.leaders.includes(host) ? "leader" : voter ? "voter" : "worker";
  const activityOf = ({ work }: HostStatus) => (work ? describeActivity(work) : "");
  const rankOf = (host: HostStatus) =>
    (host.state === "HEALTHY" ? 3 : 0) + ["leader", "voter", "worker"].indexOf(roleOf(host));
  const sorted = [...hosts].sort((a, b) => rankOf(a) - rankOf(b) || byNumber(a.host, b.host));
  const isLarge = hosts.length > OWN_ROWS;
  const keyOf = (host: HostStatus) =>
    isLarge ? [host.state, host.commit, roleOf(host), activityOf(host)].join() : host.host;
  const rows = groupBy(sorted, keyOf, ([first], members) => {
    const jobs = members.reduce((sum, { work }) => sum + ((work && jobCount(work)) ?? 0), 0);
    const providers = [...new Set(members.map(({ provider }) => provider))].sort();
    return [
      members.length === 1 ? first.host : `${first.host} and ${members.length - 1} more`,
      (first.state === "HEALTHY" ? colour.green : colour.red)(first.state),
      first.commit === undefined ? "-" : safeLine(shortCommit(first.commit)),
      roleOf(first),
      providers.length <= 2 ? providers.join(", ") : `${providers.length} providers`,
      [plural(jobs, "job"), activityOf(first)].filter(Boolean).join(", ") || "-",
    ];
  });
  const header = ["HOST", "STATE", "COMMIT", "ROLE", "PROVIDER", "WORK"].map((text) =>
    colour.bold(text),
  );
  const table = renderTable(
    foldColumns([header, ...rows.slice(0, SHOWN_ROWS)], FOLDED, width),
    width,
  ).split("\n");
  const more = rows.length - SHOWN_ROWS;
  return more > 0 ? [...table, `and ${plural(more, "more row")}: ${FULL}`] : table;
}

/** Renders the lines below the table. What is in order has one line or none. */
function summaryLines(status: FleetStatus, width: number): string[] {
  const { hosts, voters, queue, rollout, repair, cost } = status;
  if (hosts.length === 0) return [];
  const unused = (cost ? unusedSums(cost) : []).filter(({ sum }) => hasPrices(sum));
  const waste = unused.map(({ name, sum }) => `${name}: ${describeSum(sum)}`);
  const lines = {
    rollout: rollout && rollout.switching.length > 0 && describeRollout(rollout),
    voters: voters.alive >= voters.quorum && describeVoters({ voters }),
    queue: queue?.error === null && describeQueue(queue),
    repair: repair && isRepairing(repair) && describeRepair(repair),
    cost: cost && hasPrices(cost.total) && [describeSum(cost.total), ...waste].join("; "),
  };
  const remarks = firstOf(remarksOf(status), SHOWN_REMARKS, (text) => [safeLine(text)]);
  return [
    ...Object.entries(lines).flatMap(([label, text]) =>
      text ? labelled(label, [text], width) : [],
    ),
    ...labelled("notes", remarks, width),
  ];
}
