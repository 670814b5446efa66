/**
 * Finds the failed checks and the nodes without a path to the leader, for the recap: those that a preview expects to go
 * on failing, or that still fail after `up`.
 */

import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { withoutGpuCheck } from "../../host/probe/types";
import { chooseMonitors } from "../common/monitors";
import { factsOf } from "../conditions/commandDecision";
import { type Notice, notice, withAdvice } from "../conditions/notice";
import { type Outcome, type OutcomeKind } from "../conditions/outcome";
import { NOT_WORKING } from "../conditions/run";
import { runProgress } from "../resources/progress";
import { type RunEnd, type RunStart } from "../run/hooks";
import { type Task } from "../run/task";
import { isUnattended } from "../settings/unattended";
import { isWatched } from "../state/nodes/list";
import { type CheckedFacts, failedChecks, type OpenCheck } from "./judge";
import {
  conditionOf,
  cutOffHosts,
  describeLostContact,
  findLostContact,
  type LostContact,
} from "./leaderContact";
import { type FailedCheck, groupChecks, splitChecks, summarizeChecks, waitsOf } from "./text";
import { awaitChecks } from "./wait";

const SETTLED: readonly OutcomeKind[] = ["healthy", "changed", "planned", "isolated", "deferred"];

export async function checkFleet(
  start: RunStart,
  end: RunEnd & { readonly outcomes: readonly Outcome[] },
): Promise<FailedCheck[]> {
  const { config } = start;
  if (!config.probe || (config.paths === null && config.monitoring === null)) return [];
  const tasks = [...end.tasks.values()];
  const seen = new Map(tasks.map((task) => [task.name, stays(task) ? task.facts : undefined]));
  // Self-managed nodes have no facts, and the run cannot make them answer.
  for (const name of end.members?.keys() ?? []) seen.set(name, undefined);
  const settled = end.outcomes
    .filter(({ host, kind }) => SETTLED.includes(kind) && seen.get(host) !== undefined)
    .map(({ host }) => host);
  if (pulumi.runtime.isDryRun()) {
    const repaired = tasks.filter(repairsNetwork).map(({ name }) => name);
    const lasts = ({ host, name }: OpenCheck): boolean =>
      settled.includes(host) && !repaired.includes(host) && !repaired.includes(name);
    return groupChecks(failedChecks(seen).filter(lasts));
  }
  const changed = tasks.filter((task) => settled.includes(task.name) && changesSetup(task));
  const outdated = outdatedBy(changed, start).filter((host) => seen.get(host) !== undefined);
  const check = changed.length > 0 ? { run: randomUUID() } : {};
  const open = await awaitChecks(
    {
      seen,
      outdated,
      settled: new Set(settled),
      touched: new Set(changed.map(({ name }) => name)),
      seconds: config.rollout.checkSeconds,
    },
    {
      ask: (hosts) => ask(hosts, check, start, end),
      sleep: (seconds) => setTimeout(seconds * 1000),
      now: () => performance.now() / 1000,
      onWait: (waiting) => runProgress.waitFor(waitsOf(waiting)),
    },
  );
  return groupChecks(open);
}

/**
 * Returns the reasons that the network gives for the run's light. It comes after the rollout, and so holds nothing back.
 * @param hasLeader is false if the run is red for its leadership already, which then explains why nodes miss the leader
 */
export async function networkNotices(
  start: RunStart,
  end: RunEnd,
  failed: readonly FailedCheck[],
  hasLeader: boolean,
): Promise<Notice[]> {
  const contact = hasLeader ? await lostContactAfter(start, end, failed) : undefined;
  const notWorking = summarizeChecks(
    contact ? splitChecks(failed, cutOffHosts(contact)).others : failed,
  );
  const others = notWorking === undefined ? [] : [notice(NOT_WORKING, notWorking)];
  if (!contact) return others;
  const entry = conditionOf(contact);
  const mayBeMended =
    pulumi.runtime.isDryRun() &&
    [contact.leader, ...contact.hosts]
      .flatMap((name) => end.tasks.get(name) ?? [])
      .some(changesSetup);
  const advice = mayBeMended ? "up changes these hosts, and then checks again" : entry.remedy;
  // In a pass of `fleet repair`, it is the failover's rules that say when a missing leader needs a person.
  const light = mayBeMended || isUnattended() ? "yellow" : entry.light;
  const found = notice(entry, describeLostContact(contact), light);
  return [...others, withAdvice(found, `: ${advice}`, mayBeMended ? null : undefined)];
}

/** The run may have mended or broken a path, so `up` asks again before it names a node. */
async function lostContactAfter(
  start: RunStart,
  end: RunEnd,
  failed: readonly FailedCheck[],
): Promise<LostContact | undefined> {
  const { plan } = start;
  // Nobody can reach a self-managed leader before its first installation.
  if (end.members?.get(plan.coordinator ?? "")?.outcome.kind === "awaited") return undefined;
  const tasks = [...end.tasks.values()].filter(stays);
  const seen = new Map<string, CheckedFacts | undefined>(
    tasks.map(({ name, facts }) => [name, facts]),
  );
  const before = findLostContact(plan, seen);
  if (pulumi.runtime.isDryRun()) return before;
  const suspects = new Set([...(before?.hosts ?? []), ...suspectsOf(failed, plan)]);
  const asked = [...suspects].filter((host) => seen.get(host) !== undefined);
  if (asked.length === 0) return undefined;
  const answers = await ask(asked, {}, start, end);
  for (const host of asked) seen.set(host, answers.get(host));
  return findLostContact(plan, seen);
}

/** Returns the hosts that may have lost the leader during the run, to judge by the checks that fail after it. */
function suspectsOf(failed: readonly FailedCheck[], plan: RunStart["plan"]): string[] {
  const hosts = failed.flatMap((check) => (check.kind === "monitor" ? [] : check.hosts));
  return hosts.includes(plan.coordinator ?? "") ? [...plan.hosts.keys()] : hosts;
}

const stays = ({ activate }: Task): boolean => activate.spec.state === "present";

/** Returns whether a task may affect paths, relays or monitors. A restart of the daemon or a new commit does not. */
function changesSetup({ prepare, secrets, join }: Task): boolean {
  return [prepare, secrets, join].some(
    (step) =>
      step?.decision.kind === "needed" && step.decision.drift.some(({ kind }) => kind !== "commit"),
  );
}

/**
 * Returns whether a task changes the host's network, so that a failure now says nothing about the time after the run.
 */
function repairsNetwork({ prepare: { decision }, secrets, join }: Task): boolean {
  if (secrets?.decision.kind === "needed" || join?.decision.kind === "needed") return true;
  return (
    decision.kind === "needed" &&
    decision.drift.some(({ kind }) => kind === "support-service" || kind === "firewall")
  );
}

/** Returns the hosts whose reports say nothing about the time after these changes. */
function outdatedBy(changed: readonly Task[], { config, plan }: RunStart): string[] {
  if (changed.length === 0) return [];
  const monitors = config.monitoring ? chooseMonitors(plan, config.monitoring.hosts) : [];
  const deployed = config.paths
    ? [...plan.hosts.values()].filter((host) => host.action === "deploy")
    : [];
  const names = new Set(changed.map(({ name }) => name));
  // Every host checks its paths to the voters and relays, and only they check those to a worker.
  const isAll = deployed.some((host) => isWatched(host) && names.has(host.name));
  const forwarders = deployed.filter((host) => isAll || isWatched(host) || names.has(host.name));
  return [...new Set([...forwarders, ...monitors].map(({ name }) => name))];
}

async function ask(
  hosts: readonly string[],
  check: { readonly run?: string },
  { config, connector }: RunStart,
  { tasks }: RunEnd,
): Promise<Map<string, CheckedFacts>> {
  const targets = hosts
    .flatMap((host) => tasks.get(host)?.target ?? [])
    .map(withoutGpuCheck)
    .map((target) => ({ ...target, request: { ...target.request, check } }));
  const options = { parallel: config.probeParallel, longest: config.probeSeconds * 1000 };
  return new Map(
    [...(await connector.probe(targets, options))].flatMap(([host, probe]) => {
      const facts = factsOf(probe);
      return facts ? [[host, facts] as const] : [];
    }),
  );
}
