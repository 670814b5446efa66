/** Renders what `fleet deploy` shows before it asks. Pure. */

import { type RunRecap } from "../../components/fleet/report/commits";
import { groupBy } from "../../components/fleet/report/groupBy";
import { hostList } from "../../components/fleet/report/hostList";
import { type Deployment } from "./deployment";
import { clip, counted, lightOf, problemsOf, short, titleOf } from "./lines";

const SHOWN = 12;

export function renderPlan(deployment: Deployment, preview: RunRecap, width: number): string {
  const { hasRepair, limit } = deployment;
  const hosts = preview.commits ?? [];
  const restarted = hosts.filter(({ daemon }) => daemon !== null);
  // Other edits of the settings and the inventory go out with the commit.
  const changes = groupBy(
    preview.groups.filter(({ kind }) => kind === "planned"),
    ({ summary, detail }) => summary ?? detail,
    ([{ summary, detail }], alike) =>
      `  ${hostList(alike.flatMap((group) => group.hosts).sort(), SHOWN)}: ${summary ?? detail}`,
  );
  const jobs = hosts.flatMap(({ host, endedJobs }) => (endedJobs ? `  ${host}: ${endedJobs}` : []));
  const problems = problemsOf(preview);
  const lines = [
    ...commitLines(deployment).map((line) => clip(line, width)),
    `The daemon restarts on ${restarted.length} of ${counted(hosts.length, "host")}${changes.length > 0 ? ":" : "."}`,
    ...changes,
    ...(jobs.length > 0 ? ["These jobs end:", ...first(jobs)] : ["No job ends."]),
    ...(problems.length > 0 ? ["These hosts are left out, or need attention:", ...problems] : []),
    ...(preview.light === "green" ? [] : [`The fleet is expected to be ${lightOf(preview)}.`]),
    ...(hasRepair && limit
      ? ["With a limit, a new pin suspends fleet repair and failover until a run on all hosts."]
      : []),
  ];
  return `${lines.join("\n")}\n`;
}

function commitLines({ target, pinned }: Deployment): string[] {
  const [title, old] = [titleOf(target), short(pinned)];
  if (target.commit === pinned) return [`${title} is pinned already.`];
  if (target.between === null)
    return [`${title} replaces ${old}. The repository could not tell which commits lie between.`];
  const { added, dropped } = target.between;
  const listed = (heading: string, commits: readonly string[]): string[] =>
    commits.length === 0 ? [] : [heading, ...first(commits.map((line) => `  ${line}`))];
  return [
    ...listed(`${title} adds ${counted(added.length, "commit")} to ${old}:`, added),
    ...listed(`${title} takes back ${counted(dropped.length, "commit")} of ${old}:`, dropped),
  ];
}

/** Shortens a long list. One line too many is kept, because "and 1 more" would take a line too. */
function first(lines: readonly string[]): readonly string[] {
  if (lines.length <= SHOWN + 1) return lines;
  return [...lines.slice(0, SHOWN), `  and ${lines.length - SHOWN} more`];
}
