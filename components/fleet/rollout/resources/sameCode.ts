/** Finds out before a rollout what the wanted commit holds for the daemon, so that the plan knows who has to restart. */

import * as pulumi from "@pulumi/pulumi";
import { listFiles } from "../../../shared/gitClone";
import { packAgent } from "../../../host/agent";
import { daemonCodeOf } from "../../../host/facts/daemonCode";
import { type ProbeResult } from "../../../host/probe/types";
import { stageScript } from "../../../host/remoteText";
import { factsOf } from "../../commandDecision";
import { type VoterFacts, voterFactsOf } from "../../membership/voterFacts";
import { warn } from "../../plan/resources/previewLog";
import { type RunStart } from "../../run/hooks";
import { engineCommand } from "../../resources/stackRun";
import { STAGE_DEADLINE } from "../../resources/stage";
import { type Task } from "../../run/task";
import { isUnattended } from "../../unattended";

type Probes = ReadonlyMap<string, ProbeResult>;

/** If this machine cannot read the repository, this many voters try to. */
const FETCHING_HOSTS = 3;

/**
 * Returns the wanted commit's digest, and the probes with it. A host knows it only once it has fetched that commit.
 * The digest comes from a voter, or from this machine's git. Without it, each host keeps what it has reported itself.
 * @param tasks makes the tasks as they are without it
 */
export async function withWantedCode(
  probes: Probes,
  start: RunStart,
  tasks: () => readonly Task[],
): Promise<{ readonly probes: Probes; readonly content?: string }> {
  const seen = new Map([...probes].map(([name, probe]) => [name, factsOf(probe)]));
  if (![...seen.values()].some((facts) => facts?.daemonCode)) return { probes };
  const voters = voterFactsOf(start.shardPlan, seen);
  const reported = [...voters.values()].flatMap(({ daemonCode }) => daemonCode ?? []);
  const link = reported.find((one) => one.link)?.link;
  const known = reported.find((one) => one.wanted)?.wanted;
  const wanted = link ? null : (known ?? (await readCommit(start, tasks, voters)));
  if (wanted === undefined) return { probes };
  const obstacle = link ? `the link ${link} leads out of them` : "the commit lacks one of them";
  if (wanted === null) warn(`p2p:daemonPaths spare no restart, because ${obstacle}`);
  const completed = [...probes].map(([name, probe]): [string, ProbeResult] => {
    if (!("facts" in probe) || !probe.facts?.daemonCode) return [name, probe];
    const daemonCode = { ...probe.facts.daemonCode, wanted };
    return [name, { ...probe, facts: { ...probe.facts, daemonCode } }];
  });
  return { probes: new Map(completed), content: wanted ?? undefined };
}

/** Returns the digest, null if the commit lacks one of the paths, or undefined if the commit cannot be read. */
async function readCommit(
  { config, connector }: RunStart,
  tasks: () => readonly Task[],
  voters: VoterFacts,
): Promise<string | null | undefined> {
  const { source, daemonPaths } = config;
  if (!source || isUnattended()) return undefined;
  const logins = (config.logins ?? []).filter(({ setting }) => setting === "source.repository");
  const listing = await listFiles(source.repository, source.commit, logins[0]);
  if (listing !== undefined) return daemonCodeOf(listing, daemonPaths);
  // A preview changes no host, and a saved plan has to be carried out as it was made.
  if (pulumi.runtime.isDryRun() || engineCommand().usesPlan) return undefined;
  for (const { name, connection, facts, prepare } of tasks()
    .filter((task) => voters.has(task.name) && mayFetch(task))
    .slice(0, FETCHING_HOSTS)) {
    if (facts?.installedAgent !== packAgent().digest)
      await connector.stage(connection, { ...stageScript(), deadline: STAGE_DEADLINE });
    const place = "source" in prepare.spec && {
      source: prepare.spec.source,
      proxy: prepare.spec.proxy,
    };
    const request = JSON.stringify({ node: name, ...place, logins, daemonPaths });
    const result = await connector.runPhase(connection, "fetch", request);
    if (result.kind === "verdict" && result.verdict.ok) return result.verdict.daemonCode;
  }
  return undefined;
}

/** Returns whether the run would fetch the commit there anyway, by the agent. */
const mayFetch = ({ facts, prepare }: Task): boolean =>
  prepare.decision.kind === "needed" && facts?.daemonCode !== undefined && facts.init !== "launchd";
