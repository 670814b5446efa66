/** `p2p:busyWorkers`: a worker that a job defers is drained, and switches by itself when the job has ended. */

import * as pulumi from "@pulumi/pulumi";
import { matchesLimit } from "../fleet/limit";
import { operatorName } from "../fleet/operator";
import { type Notice } from "../fleet/report/notice";
import { failureOf } from "../fleet/resources/commandResult";
import {
  type Feature,
  type FeatureRun,
  type RunEnd,
  type RunStart,
} from "../fleet/resources/feature";
import { noteOwnWork } from "../fleet/resources/stackRun";
import { isActivated, type Task } from "../fleet/resources/task";
import { isUnattended } from "../fleet/unattended";
import { packAgent } from "../host/agent";
import { isArmed } from "../host/facts/pending";
import { codeDigest } from "../host/facts/prepared";
import { stageScript } from "../host/remoteText";
import { commitOf } from "../host/restart";
import { releaseChecksFeature } from "../releaseChecks/feature";
import { whyDowngrade } from "../version";
import { busyNotices } from "./notices";
import { type ArmRequest, PENDING_HOURS, type PendingRequest } from "./request";
import {
  afterRollout,
  beforeRollout,
  maySwitchAlone,
  type Rules,
  waitsForJob,
} from "./resources/decision";
import { whyDistrusted } from "./resources/trust";

const STAGE_MILLISECONDS = 60_000;

/** It also runs with `defer`, to cancel what earlier runs have left. */
export const busyFeature: Feature = (start, checks = []) =>
  Promise.resolve(new BusyRun(start, checks));
busyFeature.needs = [releaseChecksFeature];

class BusyRun implements FeatureRun {
  private readonly rules: Rules;
  private tasks: readonly Task[] = [];
  /** These hosts have an armed switch at present. */
  private readonly armed = new Set<string>();
  private readonly withAgent = new Set<string>();
  private readonly failures = new Map<string, string>();
  private said: Notice[] = [];

  constructor(
    private readonly start: RunStart,
    private readonly checks: readonly FeatureRun[],
  ) {
    const { config, plan } = start;
    this.rules = {
      isOn: config.busyWorkers === "drain" && !config.rollout.endJobs && plan.coordinator !== null,
      isPass: isUnattended(),
      voters: [...plan.voters.declared, plan.coordinator ?? ""],
    };
  }

  async register(tasks: readonly Task[]): Promise<readonly Task[]> {
    this.tasks = tasks.filter(
      ({ facts, skipped }) => facts && !skipped && !whyDowngrade("it", facts.writtenBy),
    );
    await Promise.all(
      this.tasks.map(async (task) => {
        if (isArmed(task.facts?.pendingSwitch)) this.armed.add(task.name);
        const action = this.includes(task) && beforeRollout(task, this.rules);
        if (action) await this.send(task, { action });
      }),
    );
    return tasks.map((task) =>
      maySwitchAlone(task, this.rules) ? { ...task, finishesJobs: true } : task,
    );
  }

  async finish(end: RunEnd): Promise<void> {
    const checks = this.checks.flatMap((run) => run.notices?.() ?? []);
    const distrust = whyDistrusted(end, this.start.plan.coordinator, checks);
    await Promise.all(
      this.tasks.map(async (task) => {
        const result = end.results.get(task.name);
        if (!result || !this.includes(task)) return;
        // A failed request is made up for now, unless an activation has replaced what was pending.
        const isUnsettled = this.failures.delete(task.name) && !isActivated(result);
        const isTrusted = distrust === undefined && !end.trials?.needsCanary(task.name);
        const action = afterRollout(task, result, isTrusted, this.rules);
        const request = action === "arm" && this.armRequest(task, end);
        if (request && (await this.send(task, request))) return;
        if (action || isUnsettled) await this.send(task, { action: "cancel" });
      }),
    );
    this.said = this.noticesAfter(end, distrust);
  }

  notices(): readonly Notice[] {
    return this.said;
  }

  private includes({ name }: Task): boolean {
    return matchesLimit(name, this.start.config.limit) && !this.start.partial.leavesOut(name);
  }

  private armRequest(
    { prepare, activate: { spec }, facts }: Task,
    end: RunEnd,
  ): ArmRequest | undefined {
    const { plan, now } = this.start;
    if (spec.state === "absent" || prepare.spec.state === "absent" || !facts) return undefined;
    const leader = end.results.get(plan.coordinator ?? "");
    const commit = commitOf(spec.release);
    return {
      action: "arm",
      spec: { ...spec, keepsClaims: true, operator: operatorName(), runStart: now },
      commit,
      needsCommit: commit !== null && commit !== facts.source?.commit,
      code: codeDigest(prepare.spec),
      leader: plan.coordinator ?? "",
      isLeaderDone: isActivated(leader) || leader?.activateDecision.kind === "in-order",
      release: facts.release.current,
      runSeconds: Math.max(0, Date.now() - Date.parse(now)) / 1000,
      seconds: PENDING_HOURS * 3600,
    };
  }

  /** Sends a request, and returns whether it was carried out. A preview assumes that it would be. */
  private async send(task: Task, request: PendingRequest): Promise<boolean> {
    const { name } = task;
    const [arms, wasArmed] = [request.action === "arm", this.armed.has(name)];
    if (wasArmed) noteOwnWork();
    const failure = pulumi.runtime.isDryRun() ? undefined : await this.deliver(task, request);
    if (failure === undefined) this.armed[arms ? "add" : "delete"](name);
    else if (arms || wasArmed)
      this.failures.set(
        name,
        `its switch could not be ${arms ? "armed" : "cancelled"}: ${failure}`,
      );
    return failure === undefined;
  }

  /** Returns the reason if the request has failed. */
  private async deliver(task: Task, request: PendingRequest): Promise<string | undefined> {
    const { name, connection, facts } = task;
    const { connector } = this.start;
    if (facts?.installedAgent !== packAgent().digest && !this.withAgent.has(name)) {
      const script = { ...stageScript(), deadline: STAGE_MILLISECONDS };
      const failure = await connector.stage(connection, script);
      if (failure !== undefined) return failure;
      this.withAgent.add(name);
    }
    const stdin = JSON.stringify({ node: name, ...request });
    const result = await connector.runPhase(connection, "pending", stdin);
    const release = result.kind === "verdict" && request.action !== "arm" && result.verdict.release;
    const hasSwitched = release && ![facts?.release.good, facts?.release.current].includes(release);
    return failureOf(result) ?? (hasSwitched ? "it has switched during this run" : undefined);
  }

  private noticesAfter({ results }: RunEnd, distrust: string | undefined): Notice[] {
    const { config } = this.start;
    const deferred = [...results].flatMap(([name, one]) => (waitsForJob(one) ? name : [])).sort();
    const pending = deferred.filter((name) => this.armed.has(name) && !this.failures.has(name));
    const cancelled = this.tasks.flatMap(({ name, facts }) =>
      isArmed(facts?.pendingSwitch) && !this.armed.has(name) ? name : [],
    );
    // The plugin runs each command once, and so cannot wait.
    const canWait = config.busyWorkers === "drain" && config.commandRunner === "program";
    const waiting = canWait ? deferred.filter((name) => !pending.includes(name)) : [];
    const hosts = { pending, cancelled, waiting, distrust, failures: this.failures };
    return busyNotices(hosts, pulumi.getStack(), pending.length > 0 ? waiting : config.limit);
  }
}
