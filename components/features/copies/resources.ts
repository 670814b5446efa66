/**
 * When a run moves the leader, this has the new one fetch the data while the old one still leads. It also collects the
 * run's notices about that data.
 * Example: the lead moves from hub-1 to hub-2, whose fetch fails. Both hosts are held, and hub-1 keeps leading. In a
 * failover, the move goes ahead with the copy that hub-2 has.
 * Rules: components/features/copies/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import * as z from "zod";
import { condition } from "../../fleet/conditions/catalogue";
import { type Notice, notice } from "../../fleet/conditions/notice";
import { announce } from "../../fleet/resources/previewLog";
import { isPlanned } from "../../fleet/run/forecast";
import { type RunEnd, type RunStart } from "../../fleet/run/hooks";
import { type Task } from "../../fleet/run/task";
import { carriesTransfers } from "../../fleet/settings/transfersMode";
import { isFlagged } from "../../fleet/state/leader";
import { assignLeader } from "../../fleet/state/leader";
import { areGone, isSeenLeading } from "../../fleet/voters/leadership";
import { type TrustedFacts } from "../../fleet/voters/trustedFacts";
import { type Connector } from "../../host/connector";
import { VENV_PYTHON } from "../../host/names";
import { askHosts } from "../../host/probe/askHosts";
import { type ProbeAgain } from "../../host/probe/types";
import { withoutFatalWords } from "../../ringrift/fatalWords";
import { parseOutput, singleLine, text } from "../../shared/untrusted";
import { leftBehind } from "./leftBehind";
import { dataNotices, gamesPrecaution, gamesWarning } from "./notices";
import { COPIER, RULES } from "./part";
import { troubleNotices } from "./trouble";

const DATA_BEHIND = condition({
  code: "data-behind",
  light: "yellow",
  text: "The new leader lacks the old one's latest data.",
  remedy: "fetch what you need from the old leader's disk",
});

/** The copier ends a copy that stalls; this only has to outlast 100 GB on a slow line. */
const DEADLINE_MILLISECONDS = 24 * 3600 * 1000;

const answer = z.object({ obstacle: text(800).nullable() });

/**
 * Adds the fetch to the new leader's task, if an old leader is alive to fetch from.
 * @param former the leaders before this move; a self-managed one has no task
 * @param isFailover the standby's copy was fresh and the old leader has failed, so no file holds the move
 */
export function withPrefetch(
  tasks: readonly Task[],
  former: readonly string[],
  connector: Connector,
  isFailover: boolean,
  trustedFacts: TrustedFacts,
): readonly Task[] {
  const seen = new Map(tasks.map(({ name, facts }) => [name, facts]));
  const living = former.filter((name) =>
    tasks.some((task) => task.name === name && task.handover === "from")
      ? true
      : isSeenLeading(name, trustedFacts, seen.get(name)),
  );
  if (living.length === 0 || pulumi.runtime.isDryRun()) return tasks;
  const voters = tasks.flatMap(({ name, isVoter, facts }) =>
    isVoter && facts?.status ? [name] : [],
  );
  const isSeen = tasks.some(({ handover }) => handover === "from");
  const fetchData = async (task: Task, probe: ProbeAgain) => {
    const obstacle = await prefetch(task, living, connector);
    if (isFailover) return undefined;
    if (obstacle === undefined || isSeen) return obstacle;
    // The old leader may have been switched off just before the run, so ask the voters again.
    return areGone(living, voters, await probe(voters)) ? undefined : obstacle;
  };
  return tasks.map((task) =>
    task.handover === "to" ? { ...task, fetchData: (probe) => fetchData(task, probe) } : task,
  );
}

async function prefetch(
  task: Task,
  leaders: readonly string[],
  connector: Connector,
): Promise<string | undefined> {
  for (const old of leaders) {
    // Standard error has a line for each file, and at its end the reason for a failure.
    const command = `{ ${VENV_PYTHON} -IB ${COPIER} prefetch -- '${withoutFatalWords(old)}' 2>&1 || true; } | tail -n 1`;
    const script = { command, stdin: "", deadline: DEADLINE_MILLISECONDS };
    const result = await connector.run(task.connection, script);
    if (!result.ok) return result.reason;
    const parsed = parseOutput("copier", answer, result.stdout);
    const obstacle = parsed.ok ? parsed.value.obstacle : singleLine(result.stdout).slice(-300);
    if (obstacle !== null) return obstacle;
  }
  return undefined;
}

export function restoreNotices({ results }: Pick<RunEnd, "results">): Notice[] {
  const lacking = [...results].filter(
    ([, { activate }]) => activate.kind === "verdict" && activate.verdict.lacksData,
  );
  return lacking.map(([host]) =>
    notice(
      DATA_BEHIND,
      `${host} leads without the old leader's latest data (docs/reference/standby.md#a-move)`,
    ),
  );
}

/**
 * Returns the notices about the leader's data. The facts are from before the run, so they say nothing about the data
 * after a move. The plan of a move gets what would stay behind instead.
 */
export function leaderDataNotices(
  { tasks, results }: RunEnd,
  { config, plan, shardPlan, previous }: RunStart,
): Notice[] {
  const to = plan.coordinator;
  if (config.state !== "present" || to === null) return [];
  const facts = new Map([...tasks].map(([name, task]) => [name, task.facts]));
  const own = facts.get(to);
  const isNew = own ? !isFlagged(own, true) : previous.leader?.node !== to;
  const from = assignLeader(to, previous.leader).movedFrom.at(-1)?.host;
  const hasCopies = carriesTransfers(config);
  if (!isNew || from === undefined)
    return hasCopies ? dataNotices(facts, to, config.standby?.host) : [];
  const moves = tasks.has(to) ? isPlanned(results.get(to)) : shardPlan.hosts.has(to);
  if (!pulumi.runtime.isDryRun() || !moves) return [];
  const standby = hasCopies ? config.standby : null;
  const games = hasCopies ? gamesWarning(to, standby) : undefined;
  for (const text of leftBehind({ from, to, standby }, facts)) announce(text, "irreversible", [to]);
  if (games) announce(games, "irreversible", [to], gamesPrecaution(to, standby !== null));
  return [];
}

/** Returns the notices about the rules of `p2p:copies`. The standby's copy has its own. */
export async function copyRuleNotices({ tasks }: RunEnd, start: RunStart): Promise<Notice[]> {
  const { config, connector, plan, shardPlan } = start;
  if (!carriesTransfers(config) || !config.probe || config.state === "absent") return [];
  const hosts = [...shardPlan.hosts.values()].filter((host) => host.action === "deploy");
  // A Mac whose sudo needs a password has no task, but its user can read the copier's status.
  const lockedMacs = hosts.filter(({ name, byInstaller }) => byInstaller && !tasks.has(name));
  const asked = await askHosts(lockedMacs, connector, config);
  const reports = hosts.flatMap(({ name: host }) => {
    const { facts = asked.get(host), prepare } = tasks.get(host) ?? {};
    const drift = prepare?.decision.kind === "needed" ? prepare.decision.drift : [];
    const getsNewRules = drift.some(({ name }) => name === RULES);
    return (facts?.transfers.copies?.rules ?? []).map((rule) => ({ ...rule, host, getsNewRules }));
  });
  return troubleNotices(
    reports.filter(({ name }) => name in config.copies),
    plan,
  );
}
