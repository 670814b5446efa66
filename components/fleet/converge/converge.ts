/** Runs the program's steps: inventory, probe, rollout, outputs. The decisions are made in other files. */

import * as pulumi from "@pulumi/pulumi";
import { inventoryCopy } from "../../../hosts/inventoryCopy";
import { planFirewall } from "../../../hosts/plan/firewall";
import { selfManagedVoters } from "../../../hosts/plan/selfManaged";
import { withRelayModes } from "../../../hosts/relayMode";
import { type Connector } from "../../host/connector";
import { type ProbeResult } from "../../host/probe/types";
import { reportWaitsTo, withConnectionPool, withSsh } from "../../host/sshConnector";
import { factsOf } from "../conditions/commandDecision";
import { Deploys } from "../deploys/deploys";
import { onOwnMachines, skipUninstalled } from "../membership/tasks";
import { adviseOnSaves, MANY_HOSTS } from "../report/stateSaves";
import { planInventory } from "../resources/inventory";
import { withPreviewLog } from "../resources/previewLog";
import { runProgress } from "../resources/progress";
import { keepHeapSmaller } from "../resources/smallerHeap";
import { guardHeldHosts, hasWork, stageAll } from "../resources/stage";
import { withFreeCanary } from "../rollout/freeCanary";
import { relaySetsOf } from "../rollout/groups";
import { rollOut } from "../rollout/resources/rollout";
import { withWantedCode } from "../rollout/resources/sameCode";
import { type RolloutOptions } from "../rollout/rolloutOptions";
import { type FleetConfig } from "../run/fleetConfig";
import { makeGoals, type HostGoal, type GoalOptions, rebuildGoals } from "../run/goals";
import { type CommonOutputs, type Feature, Features, type RunStart } from "../run/hooks";
import { type PartialRun } from "../run/leftOut";
import { RolloutGuard } from "../run/rolloutGuard";
import { deployOf, type RunDeploy } from "../run/runDeploy";
import { keepRunningWork } from "../run/runningWork";
import { type Task } from "../run/task";
import { makeTask } from "../run/tasks";
import { VerdictTracker } from "../run/verdictTracker";
import { resultsWithoutProbe } from "../run/withoutProbe";
import { operatorName } from "../settings/operator";
import { carriesTransfers } from "../settings/transfersMode";
import { isUnattended } from "../settings/unattended";
import { HostReports } from "../voters/hostReports";
import { endOfRun } from "./endOfRun";
import { settleToken, tokenOf } from "./fleetToken";
import { checkContact, probeAgain, probeAndCorrectGoals } from "./probe";
import { report } from "./runReport";
import { beginRun } from "./runStart";

/** Holds every host's goal (its desired state), and what the probe found there. */
interface ProbedFleet {
  readonly goals: readonly HostGoal[];
  readonly probes: ReadonlyMap<string, ProbeResult>;
  /** Whether daemons that will require another token restart together. */
  readonly atOnce: boolean;
  /** Hosts that do not have the cluster token yet. */
  readonly missing: readonly string[];
}

/**
 * Makes one run, and returns the stack's outputs.
 * @param connector reaches the hosts; the default uses SSH
 */
export function convergeFleet(
  config: FleetConfig,
  features: readonly Feature[],
  planned = planInventory(config),
  connector?: Connector,
): Promise<CommonOutputs> {
  const runWith = (chosen: Connector) =>
    withPreviewLog(async () => converge(await beginRun(config, planned, chosen), features));
  if (connector) return runWith(connector);
  reportWaitsTo((message) => void pulumi.log.info(message));
  // A preview sends most hosts only one command, so it does not keep their agents running between commands.
  return withConnectionPool(() => withSsh(runWith, !pulumi.runtime.isDryRun()));
}

async function converge(start: RunStart, all: readonly Feature[]): Promise<CommonOutputs> {
  const features = await Features.begin(all, start);
  const probedFleet = await probeFleetForGoals(start, features);
  const { tasks, codeDigest } = await makeTasks(start, features, probedFleet);
  prepareForLargeRollout(tasks.filter(hasWork).length);
  const hostReports = hostReportsOf(start, tasks);
  const codeVerdicts = new VerdictTracker(tasks, hostReports, {
    stored: start.previous.verdicts,
    ofVoters: start.config.fromVoters?.verdicts,
    content: codeDigest,
    skipChecks: start.config.rollout.skipChecks,
  });
  const options = rolloutOptions(start, probedFleet.goals, tasks);
  const runDeploy = deployOfRun(start, tasks, hostReports, codeVerdicts);
  const deployOn = options.runStart === undefined ? undefined : runDeploy.deployOn;
  const rolloutGuard = rolloutGuardOf(start, tasks, runDeploy.earlier, codeVerdicts, options.probe);
  const probe = rolloutGuard?.probe ?? options.probe;
  const results = await rollOut(tasks, { ...options, deployOn, rolloutGuard, probe }, codeVerdicts);
  const ended = endOfRun(start, tasks, results, probedFleet.missing, features.members);
  const end = { ...ended, codeVerdicts, runDeploy, rolloutGuard };
  await features.finish(end);
  return report(start, features, end, await checkContact(start, probedFleet, results));
}

/** Collects the facts of the hosts that have a release of this fleet. What another fleet has recorded does not count. */
function hostReportsOf({ plan, shardPlan }: RunStart, tasks: readonly Task[]): HostReports {
  const installed = tasks.flatMap(({ name, facts }) =>
    facts?.release.good && (facts.fleetId ?? plan.fleetId) === plan.fleetId
      ? [[name, facts] as const]
      : [],
  );
  return new HostReports(shardPlan, new Map(installed));
}

/** Returns the deploy that the run belongs to. */
function deployOfRun(
  { config, plan, previous, now }: RunStart,
  tasks: readonly Task[],
  hostReports: HostReports,
  codeVerdicts: VerdictTracker,
): RunDeploy {
  const commit = config.source?.commit ?? null;
  const knowledge = { verdicts: codeVerdicts.atStart.code, commit, stored: previous.hosts };
  const isWriting = !pulumi.runtime.isDryRun() && tasks.some(hasWork);
  const { node = null, movedFrom = [] } = previous.leader ?? {};
  const leaders = [node ?? [], movedFrom.map(({ host }) => host), plan.voters.declared].flat();
  return deployOf(tasks, new Deploys(hostReports, knowledge), {
    commit,
    now,
    operator: isWriting ? operatorName() : null,
    isRepair: isUnattended(),
    wasLeftBehind: (name) => !["healthy", "changed"].includes(previous.hosts[name]?.state ?? ""),
    formerLeaders: [...new Set(leaders)],
  });
}

/**
 * Returns what watches the fleet during the rollout. It does not judge the new code if the checks are skipped, or if no
 * leader is planned, so that any host may lead. A preview looks at nothing, and needs a watch only to report the split
 * that has stopped an earlier run.
 */
function rolloutGuardOf(
  { config, plan }: RunStart,
  tasks: readonly Task[],
  deploys: Deploys,
  codeVerdicts: VerdictTracker,
  probe: RolloutOptions["probe"],
): RolloutGuard | undefined {
  const leader = config.rollout.skipChecks ? undefined : (plan.coordinator ?? undefined);
  const rolloutGuard = new RolloutGuard(tasks, leader, codeVerdicts, probe, deploys);
  return pulumi.runtime.isDryRun() && !rolloutGuard.lateFailure ? undefined : rolloutGuard;
}

/** Collects the options from which the goals of all hosts are made. */
export async function goalOptions(start: RunStart, features: Features): Promise<GoalOptions> {
  const { config, plan, text, previous } = start;
  const token = await tokenOf(config);
  const copy = withRelayModes(text, plan);
  return {
    ...features.forHosts(),
    config,
    inventory: inventoryCopy(copy, plan, {
      copy: config.inventoryCopy,
      isForwarded: config.paths !== null,
      hasTransfers: carriesTransfers(config),
    }),
    token,
    machines: previous.machines,
    requiredToken: () => (config.requireAuth ? (token?.digest ?? null) : null),
    firewall: (host) => planFirewall(host, plan, config.firewall),
  };
}

/** Probes all hosts, and returns their goals, corrected by what the probe found. */
async function probeFleetForGoals(start: RunStart, features: Features): Promise<ProbedFleet> {
  const { config, plan, shardPlan, previous } = start;
  const options = features.extend(await goalOptions(start, features));
  const guesses = makeGoals(shardPlan, options);
  if (!config.probe) {
    return {
      goals: guesses,
      probes: resultsWithoutProbe(guesses, previous),
      atOnce: false,
      missing: [],
    };
  }
  const began = Date.now();
  const { goals, probes } = await probeAndCorrectGoals(guesses, start, options);
  const isRevised = features.revise(
    new Map([...probes].map(([name, one]) => [name, factsOf(one)])),
  );
  const finalOptions = isRevised ? features.extend(await goalOptions(start, features)) : options;
  const revised = isRevised ? rebuildGoals(goals, plan, probes, finalOptions) : goals;
  const settled = settleToken(revised, probes, plan, finalOptions);
  const seconds = ((Date.now() - began) / 1000).toFixed(1);
  // A preview shows this only as progress, so that its plan is the first of the messages at the end.
  const isEphemeral = pulumi.runtime.isDryRun();
  void pulumi.log.info(
    `probed ${probes.size} hosts in ${seconds} s`,
    undefined,
    undefined,
    isEphemeral,
  );
  return { ...settled, probes: pulumi.runtime.isDryRun() ? withFreeCanary(probes) : probes };
}

/**
 * Compares each host with its goal to get its task. An update also copies the agent to the hosts that have work.
 * @returns the tasks, and the digest of `p2p:daemonPaths` in the wanted commit
 */
async function makeTasks(
  start: RunStart,
  features: Features,
  probedFleet: ProbedFleet,
): Promise<{ readonly tasks: readonly Task[]; readonly codeDigest?: string }> {
  const { config, connector, plan, partial } = start;
  runProgress.begin("planning");
  const decide = (
    { goals, atOnce }: Pick<ProbedFleet, "goals" | "atOnce">,
    found: ProbedFleet["probes"],
  ): readonly Task[] => {
    const decided = goals.map((goal) =>
      makeTask(goal, found.get(goal.name) ?? NOT_PROBED, config, config.scope.nonce, atOnce),
    );
    const installed = skipUninstalled(decided, start);
    const onePerMachine = onOwnMachines(installed, plan);
    return holdIfFleetWouldSplit(onePerMachine, partial);
  };
  const { probes, codeDigest } = await withWantedCode(probedFleet.probes, start, () =>
    decide(probedFleet, probedFleet.probes),
  );
  const remake = async (): Promise<readonly Task[]> => {
    const options = features.extend(await goalOptions(start, features));
    const goals = rebuildGoals(probedFleet.goals, plan, probes, options);
    return decide(
      config.probe ? settleToken(goals, probes, plan, options) : { ...probedFleet, goals },
      probes,
    );
  };
  const registered = keepRunningWork(
    await features.register(decide(probedFleet, probes), remake),
    config.rollout,
  );
  const isPreview = pulumi.runtime.isDryRun();
  const guarded = await guardHeldHosts(registered, connector, { limit: config.limit, isPreview });
  if (isPreview) return { tasks: guarded, codeDigest };
  const usesPlugin = config.commandRunner === "plugin";
  return { tasks: await stageAll(guarded, connector, usesPlugin), codeDigest };
}

/** Holds all tasks if daemons have to change together, but the run leaves some of them out: they would lose contact. */
function holdIfFleetWouldSplit(tasks: readonly Task[], partial: PartialRun): readonly Task[] {
  if (partial.splits(tasks, ({ together }) => together === "token"))
    return partial.holdAll("the daemons switch their cluster token together", tasks);
  if (partial.splits(tasks, ({ together }) => together === "paths"))
    return partial.holdAll("p2p:paths is turned off", tasks);
  return tasks;
}

/** Limits the heap if many hosts change, and advises how to save the state less often. */
function prepareForLargeRollout(changingHosts: number): void {
  if (changingHosts >= MANY_HOSTS) keepHeapSmaller();
  const advice = adviseOnSaves(changingHosts, pulumi.getOrganization(), process.env);
  if (advice !== undefined) void pulumi.log.info(advice);
}

function rolloutOptions(
  start: RunStart,
  goals: readonly HostGoal[],
  tasks: readonly Task[],
): RolloutOptions {
  const { config, connector, plan, shardPlan, previous, now } = start;
  const isWriting = !pulumi.runtime.isDryRun() && tasks.some(hasWork);
  const leader = plan.hosts.get(plan.coordinator ?? "");
  return {
    scope: config.scope,
    maxParallel: config.maxParallel,
    groups: config.voterRestarts === "groups" ? { relaySets: relaySetsOf(plan) } : undefined,
    settings: config.rollout,
    policy: config.policy,
    limit: config.limit,
    leader: plan.coordinator,
    ...(leader?.action === "deploy" &&
      leader.forwarded && {
        leaderAt: { node: leader.name, address: leader.loopback, port: leader.port },
      }),
    isUnattended: isUnattended(),
    hasOtherWorkers: [...plan.hosts.values()].some(
      (host) =>
        host.action === "deploy" &&
        !host.selfManaged &&
        !host.voter &&
        !shardPlan.hosts.has(host.name),
    ),
    operator: isWriting ? operatorName() : undefined,
    runStart: isWriting ? now : undefined,
    connector,
    commandRunner: config.commandRunner,
    showInputs: config.showInputs,
    allowQuorumLoss: config.allowQuorumLoss,
    keepsQuorum: isUnattended() && !plan.failover,
    stateFormat: previous.stateFormat,
    quorum: plan.voters.quorum,
    declared: plan.voters.declared,
    selfManaged: selfManagedVoters(plan),
    voterReturnMilliseconds: config.voterReturnSeconds * 1000,
    probe: probeAgain(goals, start),
  };
}

const NOT_PROBED: ProbeResult = {
  class: "unreachable",
  kind: "timed-out",
  reason: "not probed",
  milliseconds: 0,
};
