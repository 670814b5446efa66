/**
 * Keeps workers from beginning jobs on the code that a rollback withdraws. Before the restarts, it tells the voters,
 * cancels pending switches, and drains workers. Afterwards it gives busy workers a pending switch back.
 * Example: w1 trains on B, which is withdrawn. It claims nothing new, and returns to A by itself after its job.
 * Rules: docs/operate/releases.md#rollback
 */

import {
  awaitRun,
  PENDING_HOURS,
  type PendingRequest,
} from "../../components/features/busy/request";
import { type Connector } from "../../components/host/connector";
import { awaitsRun, isStillPending, targetOf } from "../../components/host/facts/pending";
import { sshConnector } from "../../components/host/sshConnector";
import { hostList } from "../../components/shared/hostList";
import {
  type HostSelection,
  partition,
  type Probes,
  type Reached,
  runAgent,
} from "../shared/restarts/hostSelection";
import { type RestartPlan, restartRequest } from "../shared/restarts/restart";
import { type HostResult, resultOf, tell } from "../shared/restarts/results";
import { type ReleaseMove } from "../shared/restarts/rollbackPlan";
import {
  keepsSwitch,
  nameOf,
  type RollbackPlan,
  type RollbackStep,
} from "../shared/restarts/rollbackSteps";

const DRAINED = `for at most ${PENDING_HOURS} hours`;

export class RollbackSwitches {
  /** @param surveyed has the probes of all hosts, also of those that are not chosen */
  constructor(
    private readonly selection: HostSelection,
    private readonly plan: RollbackPlan,
    private readonly surveyed: Probes,
  ) {}

  /** Returns whether the host can be drained, and can go back by itself. */
  isWorker({ host, facts }: Reached): boolean {
    const { voters, coordinator } = this.selection.plan;
    const isFree = ![...voters.declared, coordinator].includes(host.name) && !host.byInstaller;
    return isFree && facts.tracksJobs === true;
  }

  /** Returns whether the rollback ends what the host waits for. A drain on withdrawn code stays. */
  private losesSwitch(one: Reached): boolean {
    const { pendingSwitch } = one.facts;
    if (
      !isStillPending(pendingSwitch) ||
      ["leave", "refuse"].includes(this.stepOf(one)?.kind ?? "")
    )
      return false;
    return awaitsRun(pendingSwitch)
      ? !this.staysDrained(one)
      : !keepsSwitch(one.facts, this.plan.rollback);
  }

  /** Returns whether the host may begin no job while it has its present release. */
  private staysDrained(one: Reached): boolean {
    return this.isWorker(one) && this.plan.deploys.runsWithdrawnCode(one.host.name);
  }

  private stepOf({ host }: Reached): RollbackStep | undefined {
    return this.plan.steps.get(host.name);
  }

  /** Returns the plan's row for a host whose daemon is not restarted. */
  rowOf(one: Reached, step: Exclude<RollbackStep, { kind: "return" }>): HostResult {
    const host = one.host.name;
    if (step.kind === "run") return { host, outcome: "planned", detail: this.describeRun(one) };
    if (this.losesSwitch(one))
      return { host, outcome: "planned", detail: `only cancels ${switchOf(one)}${worksOn(step)}` };
    const isKept = step.kind === "stay" && keepsSwitch(one.facts, this.plan.rollback);
    const detail = step.why + (isKept ? `; it keeps ${switchOf(one)}` : worksOn(step));
    if (step.kind === "refuse") return { host, outcome: "failed", detail, cause: "no-way-back" };
    return { host, outcome: "unchanged", detail };
  }

  /** Records the rollback and drains the workers, runs the restarts, and then gives the remaining workers a way back. */
  readonly around: NonNullable<RestartPlan["around"]> = async (probes, restart, signal) => {
    const connector = sshConnector(this.selection.settings.probeParallel);
    try {
      await this.record(connector);
      const hosts = this.hostsIn(probes);
      const begun = await Promise.all(hosts.map((one) => this.begin(one, connector)));
      const early = begun.flatMap((result) => result ?? []);
      const lost = early.flatMap(({ host, outcome }) => (outcome === "failed" ? host : []));
      const results = new Map([...early, ...(await restart(lost))].map((one) => [one.host, one]));
      const ended = hosts.map(async (one) => {
        const result = results.get(one.host.name);
        return result ? [await this.end(one, result, connector, signal.aborted)] : [];
      });
      for (const result of (await Promise.all(ended)).flat()) results.set(result.host, result);
      return [...results.values()];
    } finally {
      await connector.close();
    }
  };

  /**
   * Returns the rollback's hosts as the latest probe has them: a colleague's run may have left further switches during
   * the question.
   */
  private hostsIn(probes: Probes): Reached[] {
    const { reached } = partition(this.selection.chosen, probes);
    return reached.filter(({ host }) => this.plan.steps.has(host.name));
  }

  /**
   * Tells the voters of the rollback before any host moves, so that a repeat and a colleague's run find it.
   * @returns true if all that answer have it
   */
  async record(connector: Connector): Promise<boolean> {
    const { rollback: deploy, deploys } = this.plan;
    if (!deploy) return true;
    const { voters, hosts, hasVoters } = deploys.hostReports;
    const recipients = [...this.selection.shardPlan.hosts.values()].flatMap((host) => {
      const known = (hasVoters ? voters : hosts).get(host.name)?.release;
      const lacksIt = known && !known.deploys?.some(({ id }) => id === deploy.id);
      return host.action === "deploy" && lacksIt ? host : [];
    });
    const sent = partition(recipients, this.surveyed).reached.map(async (one) => {
      const { outcome, detail } = await send(one, { action: "record", deploy }, connector);
      if (outcome !== "done") tell(one.host.name, `the rollback could not be recorded: ${detail}`);
      return outcome === "done";
    });
    return (await Promise.all(sent)).every(Boolean);
  }

  private leaves(one: Reached): boolean {
    return ["return", "run"].includes(this.stepOf(one)?.kind ?? "");
  }

  /** Cancels a switch that is no longer wanted, and drains a worker that is going to leave its release. */
  private async begin(one: Reached, connector: Connector): Promise<HostResult | undefined> {
    const [{ rollback: deploy }, step] = [this.plan, this.stepOf(one)];
    const cancelled = this.losesSwitch(one) ? await this.cancel(one, connector) : undefined;
    if (cancelled?.outcome === "failed") return cancelled;
    const isDrained = step?.kind === "return" ? this.isWorker(one) : this.staysDrained(one);
    if (this.leaves(one) && isDrained) await send(one, { action: "hold", deploy }, connector);
    // The leader vetoes a switch that is older than its rollback. This one leads to the target, so it gets the rollback's
    // record.
    else if (deploy && keepsSwitch(one.facts, deploy))
      await send(one, { action: "release", deploy }, connector);
    if (cancelled && !this.leaves(one) && isDrained)
      return this.keepDrained(one, cancelled, connector);
    if (step?.kind !== "run") return cancelled;
    return { host: one.host.name, outcome: "held", detail: this.describeRun(one) };
  }

  /** Keeps jobs away from a worker on withdrawn code whose switch has just been cancelled. */
  private async keepDrained(
    one: Reached,
    cancelled: HostResult,
    connector: Connector,
  ): Promise<HostResult> {
    const armed = await send(one, this.wayBack(one, undefined), connector);
    return armed.outcome === "done"
      ? {
          ...cancelled,
          detail: `${cancelled.detail}; until a run, it claims nothing new, ${DRAINED}`,
        }
      : { ...armed, detail: `${cancelled.detail}; it could not be drained: ${armed.detail}` };
  }

  private async cancel(one: Reached, connector: Connector): Promise<HostResult> {
    const { host, facts } = one;
    const request = { action: "cancel", deploy: this.plan.rollback };
    const result = await runAgent(host, facts, "pending", request, connector);
    const done = `${switchOf(one)} is cancelled${worksOn(this.stepOf(one))}`;
    const ended = resultOf(host.name, result, done);
    if (result.kind === "lost" || ended.outcome !== "done")
      return { ...ended, detail: `${switchOf(one)} could not be cancelled: ${ended.detail}` };
    // During a switch, `current` is the new release already.
    if (result.verdict.release === facts.release.good) return ended;
    const isDrained = await this.drainAfterSwitch(one, result.verdict.release ?? null, connector);
    const drain = isDrained ? `, and claims nothing new, ${DRAINED}` : "";
    return {
      ...ended,
      outcome: "failed",
      detail: `it has switched meanwhile${drain}`,
      cause: "switched",
    };
  }

  /** Drains a worker that has switched to withdrawn code since the probe, and returns whether it has done so. */
  private async drainAfterSwitch(
    one: Reached,
    release: string | null,
    connector: Connector,
  ): Promise<boolean> {
    const [{ name }, { deploys }] = [one.host, this.plan];
    const commit = one.facts.pendingSwitch?.commit ?? null;
    if (!deploys.on(name).isWithdrawnCode(commit)) return false;
    const waiting = awaitRun(name, deploys, this.selection.shardPlan);
    const armed = await send(one, { ...waiting, release, withdrawn: { commit } }, connector);
    return armed.outcome === "done";
  }

  /**
   * Leaves a worker that has not gone back with what it waits for: its way back if only a job is in the way, or else a
   * run. After Ctrl-C, no host is to switch by itself.
   */
  private async end(
    one: Reached,
    result: HostResult,
    connector: Connector,
    isInterrupted: boolean,
  ): Promise<HostResult> {
    const step = this.stepOf(one);
    if (!this.leaves(one) || !this.isWorker(one) || result.outcome === "done") return result;
    const isReady = step?.kind === "return" && result.outcome === "deferred" && !isInterrupted;
    const needsRun = step?.kind === "return" && result.outcome === "failed" && !!this.plan.rollback;
    const ended = { ...result, ...(needsRun && !isInterrupted && { needsRun }) };
    if (!isReady && !this.staysDrained(one)) {
      await send(one, { action: "release" }, connector);
      return ended;
    }
    const armed = await send(one, this.wayBack(one, isReady ? step.move : undefined), connector);
    if (armed.outcome !== "done") {
      const detail = `${result.detail}; it could not be drained, and works on with its release: ${armed.detail}`;
      return { ...ended, outcome: "failed", detail };
    }
    if (step?.kind === "run") return ended;
    const goesBack = `it claims nothing new, and goes back by itself after its job, ${DRAINED}`;
    return isReady
      ? { ...ended, detail: [result.detail, goesBack].filter(Boolean).join("; "), isArmed: true }
      : { ...ended, detail: `${result.detail}; until a run, it claims nothing new, ${DRAINED}` };
  }

  /** @param move is undefined if the host has to wait for a run */
  private wayBack({ host }: Reached, move: ReleaseMove | undefined): PendingRequest {
    const { selection, plan } = this;
    const waiting = awaitRun(host.name, plan.deploys, selection.shardPlan);
    if (!move) return waiting;
    const spec = { ...restartRequest(selection, host, plan.rollback), keepsClaims: true };
    return { ...waiting, spec, returnsTo: move.to.release, commit: move.to.commit };
  }

  private describeRun(one: Reached): string {
    const [{ rollback, deploys }, { name }] = [this.plan, one.host];
    const to = rollback?.to ?? { id: "", commit: null };
    const lacks = deploys.on(name).isSameCode(deploys.releaseOn(name).commit, to.commit)
      ? "it lacks the earlier settings"
      : `it has no release of ${nameOf(to)} to return to`;
    const meanwhile = this.staysDrained(one) ? `claims nothing new, ${DRAINED}` : "works on";
    return `${lacks}, and needs a run; until then it ${meanwhile}`;
  }
}

function switchOf({ facts: { pendingSwitch, release } }: Reached): string {
  if (!pendingSwitch) return "its pending switch";
  const keepsCommit = pendingSwitch.commit !== null && pendingSwitch.commit === release.goodCommit;
  return `its pending switch to ${keepsCommit ? "other settings" : targetOf(pendingSwitch)}`;
}

const worksOn = (step: RollbackStep | undefined): string =>
  step?.kind === "stay" && step.isBehind ? "; it works on with an older release until a run" : "";

async function send(
  { host, facts }: Reached,
  request: PendingRequest,
  connector: Connector,
): Promise<HostResult> {
  return resultOf(host.name, await runAgent(host, facts, "pending", request, connector), "");
}

/** Names the workers that the rollback leaves with a switch to what it takes back, or may leave with one. */
export function unseenSwitches(
  { settings, plan }: HostSelection,
  { deploys, steps }: RollbackPlan,
  unusable: readonly HostResult[],
): string[] {
  const answering = [...deploys.hostReports.hosts];
  if (settings.busyWorkers !== "drain" && !answering.some(([, one]) => one.tracksJobs)) return [];
  const silent = unusable.flatMap(({ host, outcome }) =>
    outcome === "unreachable" && !plan.voters.declared.includes(host) ? host : [],
  );
  const outside = answering.flatMap(([name, { pendingSwitch }]) => {
    const awaited = { id: pendingSwitch?.deploy ?? "", commit: pendingSwitch?.commit ?? null };
    const awaitsIt = isStillPending(pendingSwitch) && deploys.on(name).isWithdrawn(awaited);
    return awaitsIt && !steps.has(name) ? name : [];
  });
  const say = (names: readonly string[], why: string): string[] =>
    names.length === 0
      ? []
      : [
          `A switch may still be pending on ${hostList(names, 12)}, ${why}. Such a worker may take the withdrawn release after its job; the next run takes it back.`,
        ];
  return [...say(silent, "which could not be reached"), ...say(outside, "outside the limit")];
}
