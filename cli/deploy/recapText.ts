/** Renders the lines with which `fleet deploy` ends: the verdict, the problems, and what is left to do. */

import { withFlags } from "../../components/fleet/overrides";
import { counted } from "../../components/fleet/report/amounts";
import { awaitedJobs } from "../../components/fleet/report/awaitedJobs";
import { type RunRecap } from "../../components/fleet/report/commits";
import { describeTimes } from "../../components/fleet/report/progress";
import { type Recap, lightOf } from "../../components/fleet/report/report";
import { SPLITS_FLEET } from "../../components/fleet/rollout/holds";
import { CLAIMS_REFUSED } from "../../components/fleet/work/conditions";
import { clip, wrap } from "../../components/shared/columns";
import { hostList } from "../../components/shared/hostList";
import { type MacResult } from "../mac/turn";
import { adviceOf } from "./advice";
import { type Deployment, type Ending, hasArrived, hostsOn } from "./deployment";
import { problemsOf, titleOf } from "./lines";

const MOST_ROWS = 10;

export function renderEnding(
  deployment: Deployment,
  ending: Ending,
  width: number,
  macs: readonly MacResult[] = [],
): string {
  const recap = ending.pin === "undecided" ? undefined : ending.result;
  const facts = [
    // After the way back, the colour of the first run is no longer the fleet's.
    ...(ending.pin === "new" ? [`Fleet: ${lightOf(ending.result)}`] : []),
    // The rows are needed for the problems of a fleet that is not green.
    ...(recap?.times && recap.light === "green" ? [`Time: ${describeTimes(recap.times)}`] : []),
  ].map((line) => clip(line, width));
  const wayBack = ending.pin === "new" ? wayBackOf(ending.result) : [];
  const head = [
    ...wayBack,
    headline(deployment, ending),
    ...departures(deployment, recap),
    ...facts,
  ];
  const advice = [
    ...(ending.pin === "new" ? macs.flatMap(macLines) : []),
    ...(wayBack.length > 0 ? [] : adviceOf(deployment, ending, macs)),
  ];
  const rows = [...head, ...advice].reduce((sum, line) => sum + Math.ceil(line.length / width), 0);
  const problems = fit(recap ? problemsOf(recap) : [], Math.max(2, MOST_ROWS - rows), width);
  const notes = (recap?.releaseNotices ?? [])
    .filter((text) => ending.pin === "new" || !recap?.noticesForPin?.includes(text))
    .flatMap((text) => wrap(`Note: ${text}`, width, "", "  "));
  const jobs = recap
    ? jobLines(recap, MOST_ROWS - rows - problems.length - notes.length, width)
    : [];
  return `${[...head, ...problems, ...jobs, ...notes, ...advice].join("\n")}\n`;
}

/** Gives the ages of the jobs that defer hosts, as far as rows are left. A job that may hang is always named. */
function jobLines(recap: RunRecap, spareRows: number, width: number): string[] {
  return awaitedJobs(recap).flatMap(([text, command], index) => {
    if (command !== undefined) return [...wrap(text, width, "  ", "    "), `    ${command}`];
    return index < spareRows ? clip(`  ${text}`, width) : [];
  });
}

/** Returns the way back if the commit has proved bad after the canary. */
function wayBackOf({ light, next, conditions = [] }: Recap): string[] {
  const isBad = conditions.some(
    ({ code }) => code === CLAIMS_REFUSED.code || code === SPLITS_FLEET.code,
  );
  return next && light === "red" && isBad ? [`${next.text} ${next.command}`] : [];
}

function macLines({ host, outcome, detail, command }: MacResult): string[] {
  if (outcome === "done") return [];
  return [
    `  ${outcome} ${host}: ${withFlags(detail)}`,
    ...(command ? [`To install ${host}: ${command}`] : []),
  ];
}

/** Says what the hosts do that were at work when the run ended. */
function describeUnfinished({ target, found = [] }: Deployment, active: readonly string[]): string {
  const title = titleOf(target);
  const waiting = active.filter((name) => found.some(({ host, jobs }) => host === name && jobs));
  const switching = active.filter((name) => !waiting.includes(name));
  return [
    "The run has not finished.",
    switching.length > 0 &&
      `These hosts were switching to ${title}, and finish by themselves: ${switching.join(", ")}.`,
    waiting.length > 0 &&
      `These keep their release, unless their job has ended by now or does within a minute: ${waiting.join(", ")}.`,
    active.length > 0 ? "Others may run it already." : `Some hosts may run ${title}.`,
    found.some(({ jobs }) => jobs) &&
      "The run has armed no switch, and its drains end within 20 minutes.",
  ]
    .filter(Boolean)
    .join(" ");
}

function headline(deployment: Deployment, ending: Ending): string {
  const { target } = deployment;
  const title = titleOf(target);
  if (ending.pin === "undecided") return describeUnfinished(deployment, ending.switching ?? []);
  const running = hostsOn(target.commit, ending.result);
  const count = running.length;
  if (ending.result?.isRolledBack)
    return `Not deployed: somebody has rolled back during the run of ${title}.`;
  if (count > 0 && ending.result?.isRejected)
    return `Not deployed: a canary has rejected ${title}. It still runs on ${hostList(running, 6)}.`;
  if (count === 0 && hasArrived(target.commit, ending.result))
    return `No host runs ${title} before its job has ended.`;
  if (count === 0)
    return `Not deployed: no host runs ${title}.${ending.result ? "" : " The run has ended early; see above."}`;
  const all = ending.result?.commits?.length ?? count;
  return count === all
    ? `Deployed ${title} to ${all === 1 ? "the only host" : `all ${all} hosts`}.`
    : `Deployed ${title} to ${count} of ${counted(all, "host")}.`;
}

/** Names the hosts that have left. A host whose removal has failed or waits is among the problems instead. */
function departures({ leaving = [] }: Deployment, recap: Recap | undefined): string[] {
  const staying = recap?.groups.flatMap(({ kind, hosts }) => (kind === "absent" ? [] : hosts));
  const left = leaving.filter((host) => staying?.includes(host) === false);
  return left.length > 0 ? [`Left the fleet: ${hostList(left, 6)}.`] : [];
}

/** Fits the problems into the rows. The worst one gets a spare row, because its cause is often at its end. */
function fit(problems: readonly string[], rows: number, width: number): string[] {
  if (problems.length > rows) {
    const more = `  and ${problems.length - rows + 1} other outcomes: npx fleet status`;
    return [...problems.slice(0, rows - 1).map((line) => clip(line, width)), more];
  }
  const spare = problems.length < rows ? width : 0;
  return problems.map((line, index) => clip(line, width + (index === 0 ? spare : 0)));
}
