/**
 * Gives hosts their turns in `fleet restart` and `fleet rollback`, in the order and with the quorum checks of `up`.
 * Example: `fleet restart h2` while h3 is off. Only h1 would be left, so h2 is held.
 * Rules: components/fleet/rollout/README.md#who-fails-alone
 */

import { type Blame, Failures } from "../../../components/fleet/rollout/failures";
import { relaySetsOf, RestartGroups } from "../../../components/fleet/rollout/groups";
import { type QuorumGuard } from "../../../components/fleet/rollout/quorumGuard";
import { Scheduler } from "../../../components/fleet/rollout/scheduler";
import { orderRestarts, type Restarts, type Wave } from "../../../components/fleet/rollout/waves";
import { leads } from "../../../components/fleet/voters/leadership";
import { isAlive, mayBeWorking } from "../../../components/fleet/voters/quorum";
import { type Facts } from "../../../components/host/facts";
import { type FleetPlan, type VoterPlan } from "../../../hosts/plan/types";
import { type Reached } from "./hostSelection";
import { type HostResult } from "./results";

export function orderOf(hosts: readonly Reached[], voters: VoterPlan): Restarts {
  return orderRestarts(
    hosts.map(({ host: { name }, facts }) => ({
      name,
      isVoter: voters.declared.includes(name),
      isAlive: mayBeWorking(name, facts),
      keepsRunning: false,
      isLeader: leads(name, facts),
    })),
  );
}

/** Returns the option for `p2p:voterRestarts: groups`. */
export function groupingOf(
  plan: FleetPlan,
  facts: ReadonlyMap<string, Facts>,
  quorumGuard: QuorumGuard,
): WaveOptions["grouping"] {
  const isRunning = (name: string) => isAlive(name, facts.get(name));
  return {
    groups: new RestartGroups({ quorumGuard, relaySets: relaySetsOf(plan), isRunning }),
    isSerial: (name) => leads(name, facts.get(name)),
  };
}

export interface TurnResult extends HostResult {
  /** Says whose fault a failure is. @default "change" */
  readonly blame?: Blame;
}

type Hold = Pick<HostResult, "detail" | "cause">;

export interface WaveOptions {
  /** Restarts one host. */
  readonly act: (name: string) => Promise<TurnResult>;
  readonly quorumGuard: Pick<QuorumGuard, "whyRefused" | "waitUntilCounted">;
  /** Voters that the others can reach, and so count. */
  readonly effective: readonly string[];
  /** With this, the voters that `isSerial` does not name restart in groups. @default one at a time */
  readonly grouping?: {
    readonly groups: RestartGroups;
    readonly isSerial: (name: string) => boolean;
  };
  readonly maxParallel: number;
  readonly allowQuorumLoss: boolean;
  /** Once it is aborted, no further host begins. `quorumGuard` may then reject. */
  readonly signal: AbortSignal;
  readonly tell: (host: string, text: string) => void;
}

/** Restarts the hosts wave by wave, and returns a result for each. */
export async function runWaves(restarts: Restarts, options: WaveOptions): Promise<HostResult[]> {
  const { act, quorumGuard, signal, tell, grouping } = options;
  const results: HostResult[] = [];
  const failures = new Failures();
  const whyStopped = (): Hold | undefined => {
    if (signal.aborted) return { detail: "interrupted" };
    const { stopped: detail } = failures;
    return detail === undefined ? undefined : { detail, cause: "after-failure" };
  };
  const unlessInterrupted = <T>(waiting: Promise<T>): Promise<T | undefined> =>
    waiting.catch((error: unknown) => {
      if (!signal.aborted) throw error;
      return undefined;
    });

  const whyHeld = async (host: string, wave: Wave): Promise<Hold | undefined> => {
    if (wave !== "voter" || whyStopped() !== undefined) return whyStopped();
    const refusal = await unlessInterrupted(quorumGuard.whyRefused(host));
    if (refusal === undefined || whyStopped() !== undefined) return whyStopped();
    if (!options.allowQuorumLoss) return { detail: refusal, cause: "vote-needed" };
    tell(host, `allowed by p2p:allowQuorumLoss: ${refusal}`);
    return undefined;
  };

  const perform = async (host: string, wave: Wave): Promise<TurnResult> => {
    const hold = await whyHeld(host, wave);
    if (hold) return { host, outcome: "held", ...hold };
    const result = await act(host);
    const hasRestarted = result.outcome === "done" || result.blame === "probably host";
    if (!hasRestarted || wave !== "voter" || !options.effective.includes(host)) return result;
    tell(host, "waiting until the other voters count it again");
    if ((await unlessInterrupted(quorumGuard.waitUntilCounted(host))) !== false) return result;
    const detail = `${result.detail}, but the other voters do not count it again (p2p:voterReturnSeconds)`;
    return { host, outcome: "failed", detail };
  };

  const turn = async (host: string, wave: Wave): Promise<boolean> => {
    const { blame = "change", ...result } = await perform(host, wave);
    if (result.outcome === "failed") failures.record(host, wave, blame);
    tell(host, result.outcome);
    results.push(result);
    return result.outcome === "done";
  };

  const { maxParallel } = options;
  const scheduler = new Scheduler({ turn, failures, maxParallel, groups: grouping?.groups });
  await scheduler.run(restarts, (host) => signal.aborted || (grouping?.isSerial(host) ?? true));
  return results;
}
