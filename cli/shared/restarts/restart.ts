/** Plans the restarts of `fleet restart` and `fleet rollback`, and makes them in waves. */

import { factsIn, factsOf } from "../../../components/fleet/conditions/commandDecision";
import { type Blame, blameFor } from "../../../components/fleet/rollout/failures";
import { QuorumGuard } from "../../../components/fleet/rollout/quorumGuard";
import { operatorName } from "../../../components/fleet/settings/operator";
import { leads } from "../../../components/fleet/voters/leadership";
import { misnamedAmong, votesOf, whyNotDown } from "../../../components/fleet/voters/quorum";
import { type PhaseResult } from "../../../components/host/connector";
import { type Facts } from "../../../components/host/facts";
import { type Deploy } from "../../../components/host/facts/deploys";
import {
  describeJobs,
  evaluationsOf,
  interruptedJobs,
  type RunningJob,
  trainingOf,
} from "../../../components/host/facts/jobs";
import { reachableFromItself } from "../../../components/host/render";
import { type FactsRequest, type RestartRequest } from "../../../components/host/spec";
import { sshConnector } from "../../../components/host/sshConnector";
import { selfManagedVoters } from "../../../hosts/plan/selfManaged";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { NETWORK } from "../stack/mistakes";
import { restartAfterJobs } from "./afterJobs";
import { approve, interruptibly } from "./approval";
import {
  type HostSelection,
  partition,
  type Probes,
  type Reached,
  runAgent,
} from "./hostSelection";
import { type RestartOptions } from "./options";
import {
  hasEnded,
  type HostResult,
  INTERRUPT_NOTICE,
  type OperationReport,
  resultOf,
  tell,
} from "./results";
import { groupingOf, orderOf, runWaves, type TurnResult } from "./waves";

/** A change that restarts the daemon. */
export interface RestartPlan {
  readonly phase: "restart" | "rollback";
  readonly hosts: readonly Reached[];
  /** Chosen hosts that are left out, and why. */
  readonly others: readonly HostResult[];
  /** The hosts record this rollback of the whole fleet. */
  readonly deploy?: Deploy;
  /** Does further work before and after the restarts, and returns the results of all hosts that it has changed. */
  readonly around?: (
    probes: Probes,
    restart: (except: readonly string[]) => Promise<HostResult[]>,
    signal: AbortSignal,
  ) => Promise<HostResult[]>;
  /** Says what changes on a host besides the restart, or returns an empty text. */
  readonly describe: (one: Reached) => string;
}

const WORDS = {
  restart: { verb: "restart", doing: "restarting", done: "restarted" },
  rollback: { verb: "roll back", doing: "rolling back", done: "rolled back" },
} as const;

/** These settings decide who votes, and how the waves keep the quorum. */
export const WAVE_SETTINGS = [
  ...NETWORK,
  ...(["maxParallel", "allowQuorumLoss", "healthSeconds", "voterReturnSeconds"] as const),
];

/** Probes the hosts, and all voters if one of them is among those. */
export function surveyWithVoters(
  selection: HostSelection,
  more?: Partial<FactsRequest>,
  names: readonly string[] = selection.chosen.map(({ name }) => name),
): Promise<Probes> {
  const { declared, effective } = selection.plan.voters;
  return selection.survey(
    names.some((name) => declared.includes(name)) ? [...names, ...effective] : names,
    more,
  );
}

/** Shows the plan, asks, and restarts the hosts in waves. */
export async function applyChange(
  selection: HostSelection,
  surveyed: Probes,
  change: RestartPlan,
  options: RestartOptions,
): Promise<OperationReport> {
  const unconfirmed = await askForChange(selection, surveyed, change, options);
  if (unconfirmed) return unconfirmed;
  const probes = await probesAfterQuestion(selection, surveyed, options);
  return interruptibly(INTERRUPT_NOTICE, (signal) =>
    makeChange(selection, probes, change, options, signal),
  );
}

/** Shows the plan, and asks. Returns undefined if the change is to be made, and otherwise the command's report. */
export async function askForChange(
  selection: HostSelection,
  surveyed: Probes,
  change: RestartPlan,
  options: RestartOptions,
): Promise<OperationReport | undefined> {
  const plan = [...planOf(selection, surveyed, change, options), ...change.others];
  const voters = selection.plan.voters.declared;
  const unconfirmed = { confirmed: false, interrupted: false, hosts: plan, advice: [], voters };
  // Without anything to do, the ending has the only table.
  if (hasEnded(unconfirmed, options)) return unconfirmed;
  return (await approve(WORDS[change.phase].verb, plan, options, voters)) ? undefined : unconfirmed;
}

/** Probes again, because the question may have been open for long, and a voter that was down may be up again. */
export async function probesAfterQuestion(
  selection: HostSelection,
  surveyed: Probes,
  { yes }: RestartOptions,
): Promise<Probes> {
  return yes ? surveyed : surveyWithVoters(selection);
}

/** Restarts the hosts of an approved change in waves. */
export async function makeChange(
  selection: HostSelection,
  probes: Probes,
  change: RestartPlan,
  options: RestartOptions,
  signal: AbortSignal,
): Promise<OperationReport> {
  const restart = (except: readonly string[]): Promise<HostResult[]> => {
    const hosts = change.hosts.filter(({ host }) => !except.includes(host.name));
    return restartAll(selection, probes, { ...change, hosts }, options, signal);
  };
  const first = await (change.around?.(probes, restart, signal) ?? restart([]));
  const restartOne = (name: string) =>
    restart(change.hosts.flatMap(({ host }) => (host.name === name ? [] : host.name)));
  const results = options.waitForJobs
    ? await restartAfterJobs(selection, change.hosts, first, restartOne, signal)
    : first;
  const others = change.others.filter(({ host }) => !results.some((one) => one.host === host));
  const isDeferred = results.some(({ outcome, isArmed }) => outcome === "deferred" && !isArmed);
  return {
    confirmed: true,
    interrupted: signal.aborted,
    hosts: [...results, ...others],
    voters: selection.plan.voters.declared,
    advice: isDeferred
      ? ["--wait-for-jobs waits for a host's training to finish; --end-jobs ends it instead."]
      : [],
  };
}

/** Lists the hosts in the order of their turns, with what is going to happen to them. */
function planOf(
  { plan, settings }: HostSelection,
  probes: Probes,
  { phase, hosts, describe }: RestartPlan,
  { endJobs = false, waitForJobs }: RestartOptions,
): HostResult[] {
  const { voters } = plan;
  const { starting, worker, voter } = orderOf(hosts, voters);
  const { alive, silent, unknown } = votesOf(
    voters.effective,
    factsIn(probes),
    selfManagedVoters(plan),
  );
  const misnamed = misnamedAmong(voters.effective, factsIn(probes));
  const votes = {
    alive,
    misnamed,
    doubtful: new Set([...silent, ...unknown]),
    quorum: voters.quorum,
  };
  const order = [...starting, ...worker.slice(0, 1), ...voter, ...worker.slice(1)];
  const sorted = hosts.toSorted((a, b) => order.indexOf(a.host.name) - order.indexOf(b.host.name));
  return sorted.map(({ host, facts }) => {
    const { name } = host;
    const refusal = voter.includes(name) ? whyNotDown(name, votes) : undefined;
    const role = voters.declared.includes(name) ? "voter" : "worker";
    const kept = keptJobs(facts, endJobs, waitsForEvaluation(name, phase, plan));
    const jobsText = describeJobs(kept.length > 0 ? kept : interruptedJobs(facts));
    const remarks = [
      leads(name, facts) ? "leader" : role,
      starting.includes(name) ? "its daemon is down" : "",
      describe({ host, facts }),
      jobsText &&
        `${kept.length === 0 ? "ends" : waitForJobs ? "waits for" : "will be deferred:"} ${jobsText}`,
      refusal === undefined
        ? ""
        : settings.allowQuorumLoss
          ? "breaks the quorum"
          : `will be held: ${refusal}`,
    ];
    return { host: name, outcome: "planned", detail: remarks.filter(Boolean).join("; "), jobsText };
  });
}

/** An evaluation holds neither a voter nor a rollback. */
function waitsForEvaluation(
  name: string,
  phase: RestartPlan["phase"],
  plan: HostSelection["plan"],
): boolean {
  return phase === "restart" && !plan.voters.declared.includes(name);
}

/** Returns the jobs that defer a host. */
function keptJobs(facts: Facts, endJobs: boolean, keepsClaims: boolean): RunningJob[] {
  return endJobs ? [] : [...trainingOf(facts), ...(keepsClaims ? evaluationsOf(facts) : [])];
}

async function restartAll(
  selection: HostSelection,
  probes: Probes,
  { phase, hosts, deploy }: RestartPlan,
  { endJobs = false }: RestartOptions,
  signal: AbortSignal,
): Promise<HostResult[]> {
  const { plan, settings } = selection;
  const { reached, unusable } = partition(
    hosts.map(({ host }) => host),
    probes,
  );
  const connector = sshConnector(settings.probeParallel);
  const act = async (name: string): Promise<TurnResult> => {
    const { host, facts } = reached.find((one) => one.host.name === name) as Reached;
    const planned = hosts.find((one) => one.host.name === name);
    if (facts.release.current !== planned?.facts.release.current)
      return { host: name, outcome: "held", detail: "its release has changed since the plan" };
    tell(name, WORDS[phase].doing);
    const keepsClaims = waitsForEvaluation(name, phase, plan);
    const leaves = planned.facts.release.good ?? undefined;
    const request = { ...restartRequest(selection, host, deploy), endJobs, keepsClaims, leaves };
    const result = await runAgent(host, facts, phase, request, connector);
    const ended = resultOf(name, result, WORDS[phase].done);
    if (ended.outcome !== "failed") return ended;
    return { ...ended, blame: blameOf(result, phase, plan.voters.declared.includes(name)) };
  };
  const quorumGuard = new QuorumGuard(
    plan.voters.effective.map((name) => ({ name, facts: factsOf(probes.get(name)) })),
    {
      allowQuorumLoss: settings.allowQuorumLoss,
      quorum: plan.voters.quorum,
      selfManaged: selfManagedVoters(plan),
      voterReturnMilliseconds: settings.voterReturnSeconds * 1000,
      probe: async (names) => {
        signal.throwIfAborted();
        return factsIn(await selection.probe(names));
      },
    },
  );
  const results = await runWaves(orderOf(reached, plan.voters), {
    act,
    quorumGuard,
    effective: plan.voters.effective,
    grouping:
      settings.voterRestarts === "groups"
        ? groupingOf(plan, factsIn(probes), quorumGuard)
        : undefined,
    maxParallel: settings.maxParallel,
    allowQuorumLoss: settings.allowQuorumLoss,
    signal,
    tell,
  });
  await connector.close();
  return [...results, ...unusable];
}

/** @param deploy the rollback of the whole fleet that the restart belongs to */
export function restartRequest(
  { settings }: HostSelection,
  { name, listen, port }: DeployHostPlan,
  deploy?: Deploy,
): RestartRequest {
  const address = reachableFromItself(listen);
  const health = { address, port, deadlineSeconds: settings.healthSeconds };
  return { node: name, health, operator: operatorName(), deploy, ofFleet: deploy?.id };
}

/** Every host has been healthy on its previous release, so a worker that cannot go back is probably at fault itself. */
function blameOf(result: PhaseResult, phase: RestartPlan["phase"], isVoter: boolean): Blame {
  const isRollback = phase === "rollback";
  const blame = result.kind === "verdict" ? blameFor(result.verdict, isRollback) : "change";
  return blame === "change" && isRollback && !isVoter ? "probably host" : blame;
}
