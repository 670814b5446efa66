/**
 * A commit that changes nothing in `p2p:daemonPaths` needs no restart. This finds the digest of those paths in the
 * commit.
 * Example: B changes only a README. Its digest equals that of A, so hosts move their checkouts, and the daemons run on.
 * Rules: components/fleet/rollout/README.md#the-verdict-on-code
 */

import * as pulumi from "@pulumi/pulumi";
import { packAgent } from "../../../host/agent";
import { daemonCodeOf } from "../../../host/facts/daemonCode";
import { type ProbeResult } from "../../../host/probe/types";
import { stageScript } from "../../../host/remoteText";
import { listFiles } from "../../../shared/gitClone";
import { factsOf } from "../../conditions/commandDecision";
import { warn } from "../../resources/previewLog";
import { engineCommand } from "../../resources/stackRun";
import { STAGE_DEADLINE } from "../../resources/stage";
import { type RunStart } from "../../run/hooks";
import { type Task } from "../../run/task";
import { isUnattended } from "../../settings/unattended";
import { type VoterFacts, voterFactsOf } from "../../voters/voterFacts";

type Probes = ReadonlyMap<string, ProbeResult>;

/** If this machine cannot read the repository, this many voters try to. */
const FETCHING_HOSTS = 3;

/**
 * Adds that digest to every probe, because a host cannot compute it before it has fetched the commit. It comes from a
 * voter, or from this machine's git. If neither can tell, the probes are returned unchanged.
 * @param draftTasks makes the tasks from the unchanged probes, to find a voter that may fetch the commit
 */
export async function withWantedCode(
  probes: Probes,
  start: RunStart,
  draftTasks: () => readonly Task[],
): Promise<{ readonly probes: Probes; readonly codeDigest?: string }> {
  const seen = new Map([...probes].map(([name, probe]) => [name, factsOf(probe)]));
  if (!seen.values().some((facts) => facts?.daemonCode)) return { probes };
  const voters = voterFactsOf(start.shardPlan, seen);
  const reported = [...voters.values()].flatMap(({ daemonCode }) => daemonCode ?? []);
  // Through a symlink out of those paths, the daemon may use files that the digest does not cover.
  const symlink = reported.find((one) => one.link)?.link;
  const known = reported.find((one) => one.wanted)?.wanted;
  const named = [...new Set(reported.flatMap((one) => one.named ?? []))];
  const wanted = symlink ? null : (known ?? (await readCommit(start, draftTasks, voters, named)));
  if (wanted === undefined) return { probes };
  const obstacle = symlink
    ? `the link ${symlink} leads out of those paths`
    : "the commit lacks one of those paths";
  if (wanted === null)
    warn(`daemons restart for this commit despite p2p:daemonPaths, because ${obstacle}`);
  const completed = [...probes].map(([name, probe]): [string, ProbeResult] => {
    if (!("facts" in probe) || !probe.facts?.daemonCode) return [name, probe];
    const daemonCode = { ...probe.facts.daemonCode, wanted };
    return [name, { ...probe, facts: { ...probe.facts, daemonCode } }];
  });
  return { probes: new Map(completed), codeDigest: wanted ?? undefined };
}

/** Returns the digest, null if the commit lacks one of the paths, or undefined if the commit cannot be read. */
async function readCommit(
  { config, connector }: RunStart,
  draftTasks: () => readonly Task[],
  voters: VoterFacts,
  named: readonly string[],
): Promise<string | null | undefined> {
  const { source, daemonPaths } = config;
  if (!source || isUnattended()) return undefined;
  const logins = (config.logins ?? []).filter(({ setting }) => setting === "source.repository");
  const listing = await listFiles(source.repository, source.commit, logins[0]);
  if (listing !== undefined) return daemonCodeOf(listing, daemonPaths, named);
  // A preview changes no host, and a saved plan has to be carried out as it was made.
  if (pulumi.runtime.isDryRun() || engineCommand().usesPlan) return undefined;
  for (const { name, connection, facts, prepare } of draftTasks()
    .filter((task) => voters.has(task.name) && mayFetch(task))
    .slice(0, FETCHING_HOSTS)) {
    if (facts?.installedAgent !== packAgent().digest)
      await connector.stage(connection, { ...stageScript(), deadline: STAGE_DEADLINE });
    const place = "source" in prepare.spec && {
      source: prepare.spec.source,
      proxy: prepare.spec.proxy,
    };
    const request = JSON.stringify({ node: name, ...place, logins, daemonPaths, named });
    const result = await connector.runPhase(connection, "fetch", request);
    if (result.kind === "verdict" && result.verdict.ok) return result.verdict.daemonCode;
  }
  return undefined;
}

/** Returns whether this run's `prepare` would make the host's agent fetch the commit anyway. */
const mayFetch = ({ facts, prepare }: Task): boolean =>
  prepare.decision.kind === "needed" && facts?.daemonCode !== undefined && facts.init !== "launchd";
