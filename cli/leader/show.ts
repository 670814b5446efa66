/** `fleet leader` without a name: who leads, and who follows whom. */

import { NO_JOBS } from "../../components/fleet/leader/followers";
import { sortSteps } from "../../components/fleet/next/nextStep";
import { isBroken, judgeLeadership } from "../../components/fleet/voters/leadership";
import { attentionOf } from "../shared/advice/attention";
import { loadStatus } from "../shared/advice/loadStatus";
import { type LeaderStatus } from "../shared/health/fleetStatus";
import { type HostStatus } from "../shared/health/hostStatus";
import { leaderLines } from "../shared/health/leaderLines";
import { type StandbyStatus } from "../shared/health/standbyLine";
import { joinBlocks, nextLines } from "../shared/health/verdict";
import { renderTable } from "../shared/terminal/table";
import { colour, printJson, tableWidth } from "../shared/terminal/terminal";
import { type LeaderOptions } from "./options";

export async function showLeader(options: LeaderOptions): Promise<void> {
  const { status, adviser, tellMistakes } = await loadStatus(options.file, options);
  const { hosts, leader = withoutHosts() } = status;
  if (options.json) printJson(leader);
  else process.stdout.write(renderLeader(leader, hosts, tableWidth(), status.standby));
  if (!options.json && isBroken(leader)) {
    const [first] = sortSteps(attentionOf(status, adviser).steps);
    process.stdout.write(`\n${joinBlocks([nextLines(first ? [first] : [], tableWidth())])}`);
  }
  tellMistakes();
  process.exitCode = leader.state === "one" || leader.state === "waiting" ? 0 : 1;
}

function withoutHosts(): LeaderStatus {
  return { ...judgeLeadership({ planned: null, facts: new Map() }), warnings: [] };
}

export function renderLeader(
  leader: LeaderStatus,
  hosts: readonly Pick<HostStatus, "host" | "state" | "detail">[],
  width: number,
  standby?: StandbyStatus,
): string {
  const follows = new Map(
    leader.followers.flatMap((group) => group.hosts.map((host) => [host, group.leader] as const)),
  );
  const rows = hosts.map(({ host, state, detail }) => {
    const named = follows.get(host);
    if (named !== undefined)
      return [host, "follower", named ?? "nobody", remark(host, named, leader)];
    const problem = state === "HEALTHY" ? "" : [state, detail].filter(Boolean).join(": ");
    return [host, leader.leaders.includes(host) ? "leader" : "unknown", "-", problem];
  });
  const header = ["HOST", "ROLE", "FOLLOWS", "DETAIL"].map((text) => colour.bold(text));
  return [
    ...leaderLines(leader),
    ...(standby ? [`standby  ${standby.text}`] : []),
    "",
    renderTable([header, ...rows], width),
    "",
  ].join("\n");
}

function remark(
  host: string,
  named: string | null,
  { leaders, withoutJobs }: LeaderStatus,
): string {
  return [
    ...(named === null || leaders.includes(named) ? [] : [`${named} is not seen to lead`]),
    ...(withoutJobs?.includes(host) ? [NO_JOBS] : []),
  ].join("; ");
}
