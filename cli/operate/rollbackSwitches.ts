/** Does a rollback's work on busy workers: it drains them first, and at its end arms their way back. */

import { awaitedBy } from "../../components/features/busy/awaited";
import {
  awaitRun,
  PENDING_HOURS,
  type PendingRequest,
} from "../../components/features/busy/request";
import { type Connector } from "../../components/host/connector";
import { type Deploy } from "../../components/host/facts/deploys";
import { isArmed, targetOf } from "../../components/host/facts/pending";
import { sshConnector } from "../../components/host/sshConnector";
import {
  type HostSelection,
  partition,
  type Probes,
  type Reached,
  runAgent,
} from "./hostSelection";
import { type RestartPlan, restartRequest } from "./restart";
import { type HostResult, resultOf } from "./results";
import { keepsSwitch, nameOf, type RollbackStep } from "./rollbackSteps";

export interface RollbackPlan {
  readonly isNamed: boolean;
  /** This is undefined for named hosts, and if there is no deploy to take back. */
  readonly rollback: Deploy | undefined;
  /** The hosts record this. A rollback within a limit is not the fleet's, and has none. */
  readonly recorded: Deploy | undefined;
  readonly steps: ReadonlyMap<string, RollbackStep>;
}

const DRAINED = `for at most ${PENDING_HOURS} hours`;

export class RollbackSwitches {
  constructor(
    private readonly selection: HostSelection,
    private readonly plan: RollbackPlan,
  ) {}

  /** Returns whether the host can be drained, and can go back by itself. */
  isWorker({ host, facts }: Reached): boolean {
    const { voters, coordinator } = this.selection.plan;
    const isFree = ![...voters.declared, coordinator].includes(host.name) && !host.byInstaller;
    return isFree && facts.tracksJobs === true;
  }

  losesSwitch({ facts }: Reached): boolean {
    const { isNamed, rollback } = this.plan;
    if (!isNamed && !rollback) return false;
    return isArmed(facts.pendingSwitch) && !keepsSwitch(facts, rollback);
  }

  /** Returns the plan's row for a host whose daemon is not restarted. */
  rowOf(one: Reached, step: Exclude<RollbackStep, { kind: "return" }>): HostResult {
    const host = one.host.name;
    if (step.kind === "run") return { host, outcome: "planned", detail: this.describeRun(one) };
    if (this.losesSwitch(one))
      return { host, outcome: "planned", detail: `only cancels ${switchOf(one)}${worksOn(step)}` };
    const kept = isArmed(one.facts.pendingSwitch) ? `; it keeps ${switchOf(one)}` : worksOn(step);
    return {
      host,
      outcome: step.kind === "stay" ? "unchanged" : "failed",
      detail: step.why + kept,
    };
  }

  /** Runs the restarts between the two parts of this work, and returns the results of both. */
  readonly around: NonNullable<RestartPlan["around"]> = async (probes, restart, signal) => {
    const connector = sshConnector(this.selection.settings.probeParallel);
    try {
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

  /** A colleague's run may have armed further hosts during the question, so these come from the latest probe. */
  private hostsIn(probes: Probes): Reached[] {
    const { reached } = partition(this.selection.chosen, probes);
    return reached.filter(({ host }) => this.plan.steps.has(host.name));
  }

  private leaves({ host }: Reached): boolean {
    return ["return", "run"].includes(this.plan.steps.get(host.name)?.kind ?? "");
  }

  /** Cancels a switch that is no longer wanted, and drains a worker that is going to leave its release. */
  private async begin(one: Reached, connector: Connector): Promise<HostResult | undefined> {
    const { recorded: deploy, steps } = this.plan;
    const step = steps.get(one.host.name);
    const cancelled = this.losesSwitch(one) ? await this.cancel(one, connector) : undefined;
    if (cancelled?.outcome === "failed") return cancelled;
    const hasSwitch = !cancelled && isArmed(one.facts.pendingSwitch);
    if (this.leaves(one) && this.isWorker(one))
      await send(one, { action: "hold", deploy }, connector);
    else if (step?.kind === "run") await send(one, { action: "cancel", deploy }, connector);
    else if (hasSwitch && deploy) await send(one, { action: "release", deploy }, connector);
    if (step?.kind !== "run") return cancelled;
    return { host: one.host.name, outcome: "held", detail: this.describeRun(one) };
  }

  private async cancel(one: Reached, connector: Connector): Promise<HostResult> {
    const { host, facts } = one;
    const request = { action: "cancel", deploy: this.plan.recorded };
    const result = await runAgent(host, facts, "pending", request, connector);
    const done = `${switchOf(one)} is cancelled${worksOn(this.plan.steps.get(host.name))}`;
    const ended = resultOf(host.name, result, done);
    if (result.kind === "lost" || ended.outcome !== "done")
      return { ...ended, detail: `${switchOf(one)} could not be cancelled: ${ended.detail}` };
    // During a switch, `current` is the new release already.
    if (result.verdict.release === facts.release.good) return ended;
    const detail = `it has switched meanwhile; run fleet rollback ${host.name}`;
    return { ...ended, outcome: "failed", detail };
  }

  /** Leaves a worker that has not gone back with what it waits for. After Ctrl-C, no host is to begin anything. */
  private async end(
    one: Reached,
    result: HostResult,
    connector: Connector,
    isInterrupted: boolean,
  ): Promise<HostResult> {
    if (!this.leaves(one) || !this.isWorker(one) || result.outcome === "done") return result;
    const step = this.plan.steps.get(one.host.name);
    const isStranded =
      step?.kind === "return" &&
      result.outcome === "failed" &&
      !!this.plan.rollback &&
      !isInterrupted;
    const worker = {
      runsWanted: false,
      runsWithdrawn: isStranded || (step?.kind === "run" && result.outcome === "held"),
      isReady: result.outcome === "deferred" && !isInterrupted,
      pending: undefined,
    };
    const awaited = awaitedBy(worker, { id: "", commit: null });
    const request =
      awaited === "nothing"
        ? { action: "release" as const }
        : this.wayBack(one, isStranded ? undefined : step);
    const ended = await send(one, request, connector);
    if (awaited === "nothing") return result;
    if (isStranded) {
      const drained = `; until a run, it claims nothing new, ${DRAINED}`;
      const detail = result.detail + (ended.outcome === "done" ? drained : "");
      return { ...result, detail, needsRun: true };
    }
    if (ended.outcome !== "done")
      return {
        ...ended,
        outcome: "failed",
        detail: `it works on with its release: ${ended.detail}`,
      };
    const goesBack = `; it claims nothing new, and goes back by itself after its job, ${DRAINED}`;
    return awaited === "run"
      ? result
      : { ...result, detail: result.detail + goesBack, isArmed: true };
  }

  private wayBack({ host, facts }: Reached, step: RollbackStep | undefined): PendingRequest {
    const { selection, plan } = this;
    const { coordinator: leader } = selection.plan;
    const waiting = {
      ...awaitRun({ node: host.name, release: facts.release.current, leader }, plan.recorded),
      hasOwnLeader: selection.shardPlan.hosts.has(leader ?? ""),
    };
    if (step?.kind !== "return") return { ...waiting, commit: plan.rollback?.to.commit ?? null };
    const spec = { ...restartRequest(selection, host, plan.recorded), keepsClaims: true };
    return { ...waiting, spec, returnsTo: step.move.to.release, commit: step.move.to.commit };
  }

  private describeRun(one: Reached): string {
    const { rollback } = this.plan;
    const lacks = `it does not have ${rollback ? nameOf(rollback.to) : "the release"}, and needs a run`;
    return `${lacks}; until then it ${this.isWorker(one) ? `claims nothing new, ${DRAINED}` : "works on"}`;
  }
}

const switchOf = ({ facts: { pendingSwitch } }: Reached): string =>
  `its pending switch${pendingSwitch ? ` to ${targetOf(pendingSwitch)}` : ""}`;

const worksOn = (step: RollbackStep | undefined): string =>
  step?.kind === "stay" && step.isBehind ? "; it works on with an older release until a run" : "";

async function send(
  { host, facts }: Reached,
  request: PendingRequest,
  connector: Connector,
): Promise<HostResult> {
  return resultOf(host.name, await runAgent(host, facts, "pending", request, connector), "");
}

/** Names the workers that may have a pending switch which this command cannot see. */
export function unseenSwitches(
  { settings, plan }: HostSelection,
  reached: readonly Reached[],
  unusable: readonly HostResult[],
): string[] {
  if (settings.busyWorkers !== "drain" && !reached.some(({ facts }) => facts.tracksJobs)) return [];
  const names = unusable
    .filter(
      ({ host, outcome }) => outcome === "unreachable" && !plan.voters.declared.includes(host),
    )
    .map(({ host }) => host);
  if (names.length === 0) return [];
  return [
    `A switch may still be pending on ${names.join(", ")}, which could not be reached. It does not happen once the leader is rolled back.`,
  ];
}
