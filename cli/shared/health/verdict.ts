/** Renders what both text forms of `fleet status` share: the verdict, the list of problems and the next steps. Pure. */

import { plural } from "../../../components/fleet/common/amounts";
import { type NextStep } from "../../../components/fleet/next/nextStep";
import { asText, renderNext } from "../../../components/fleet/next/render";
import { shortCommit } from "../../../components/fleet/run/versions";
import { wrap } from "../../../components/shared/columns";
import { singleLine } from "../../../components/shared/untrusted";
import { colour } from "../terminal/terminal";
import { type Concern } from "./concern";
import { exitCodeOf } from "./exitCode";
import { type FleetStatus } from "./fleetStatus";
import { hostCount, isPart } from "./part";
import { commitsOf } from "./rollout";

export const FULL = "--full shows all";

const SHOWN_DETAILS = 4;

const countOf = ({ length }: readonly Concern[]): string =>
  length === 0 ? "OK" : plural(length, "problem");

/** Returns the sentences with which the terminal and the page begin. */
export function verdictOf(status: FleetStatus, concerns: readonly Concern[]): string {
  const { hosts, leader, voters } = status;
  const total = hostCount(status);
  if (total === 0) return "No host is deployed.";
  const healthy = hosts.filter(({ state }) => state === "HEALTHY").length;
  const [commit] = commitsOf(hosts);
  const leads = leader?.state === "one" && !status.lostContact?.isLeaderCutOff;
  const clauses = [
    `${healthy} of ${plural(total, "host")} ${healthy === 1 ? "is" : "are"} healthy`,
    ...(commit?.hosts.length === total ? [`the commit is ${shortCommit(commit.commit)}`] : []),
    ...(voters.alive < voters.quorum && !voters.noContact ? ["the voters have no quorum"] : []),
    ...(leads ? [`${leader.leaders.join("")} leads`] : []),
    ...(leader?.state === "none" ? ["nobody leads"] : []),
    ...(leader?.state === "waiting" ? ["nobody leads yet"] : []),
  ];
  const count = concerns.length;
  const verdict = countOf(concerns);
  const [needs, itself] = count === 1 ? ["needs", "itself"] : ["need", "themselves"];
  const outlook = concerns.some(({ next }) => next) ? `${needs} attention` : `will mend ${itself}`;
  const sentence = singleLine(new Intl.ListFormat("en").format(clauses));
  const lead = count === 0 ? `${verdict}:` : `${verdict} ${outlook}.`;
  const part = isPart(status)
    ? ` This is only ${total} of the fleet's ${status.fleetSize} hosts.`
    : "";
  return `${lead} ${sentence}.${part}`;
}

export function verdictLines(
  status: FleetStatus,
  concerns: readonly Concern[],
  width: number,
): string[] {
  const [verdict, count] = [countOf(concerns), concerns.length];
  const paint =
    exitCodeOf(status) !== 0 ? colour.red : count > 0 ? colour.yellow : wellColour(status);
  const [first = "", ...rest] = wrap(verdictOf(status, concerns), width, "", "  ");
  return [first.replace(verdict, colour.bold(paint(verdict))), ...rest];
}

/** Returns the colour of a sum that is in order. A part of the fleet is not green, because the rest may be down. */
export const wellColour = (status: FleetStatus): ((text: string) => string) =>
  isPart(status) ? (text) => text : colour.green;

export const describeNoQuorum = ({ alive, quorum, declared }: FleetStatus["voters"]): string =>
  `no quorum: it takes ${quorum} of the ${declared} voters, and ${alive} ${alive === 1 ? "is" : "are"} alive`;

/** Renders the first items, and counts the others. */
export function firstOf<T>(
  items: readonly T[],
  most: number,
  render: (item: T) => string[],
): string[] {
  const more = items.length - most;
  return [
    ...items.slice(0, most).flatMap(render),
    ...(more > 0 ? [`and ${more} more: ${FULL}`] : []),
  ];
}

export function concernLines(
  { text, details = [] }: Concern,
  width: number,
  most = SHOWN_DETAILS,
): string[] {
  const below = firstOf(details, most, (line) => wrap(singleLine(line), width - 4, "", "  "));
  return [...wrap(singleLine(text), width, "- ", "  "), ...below.map((line) => `    ${line}`)];
}

export const nextLines = (steps: readonly NextStep[], width: number, most?: number): string[] =>
  renderNext(steps, asText(width, colour.cyan), most);

/** Joins the blocks that have lines, with an empty line between them. */
export function joinBlocks(blocks: readonly (readonly string[])[]): string {
  const texts = blocks.filter((lines) => lines.length > 0).map((lines) => lines.join("\n"));
  return `${texts.join("\n\n")}\n`;
}
