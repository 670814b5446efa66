/**
 * Decides what a rollback does about a host's jobs and its pending switch, before and after the restarts. Pure.
 * Example: w1 trains on B, which is withdrawn. Before the restarts it is to `hold`. Its job defers its restart, so
 * afterwards it is to `return-after-job`.
 * Rules: docs/operate/releases.md#rollback
 */

import { awaitsRun, isStillPending } from "../../components/host/facts/pending";
import { type FleetPlan } from "../../hosts/plan/types";
import { type Reached } from "../shared/restarts/hostSelection";
import { type HostResult } from "../shared/restarts/results";
import { type ReleaseMove } from "../shared/restarts/rollbackPlan";
import {
  keepsSwitch,
  type RollbackPlan,
  type RollbackStep,
} from "../shared/restarts/rollbackSteps";

export interface HostState extends Reached {
  readonly step: RollbackStep;
  /** It can be drained, and can go back by itself. */
  readonly isWorker: boolean;
  /** It is to leave its release, now or in a run. */
  readonly mustLeave: boolean;
  /** It is a worker on withdrawn code, so it may begin no job while it has its present release. */
  readonly staysDrained: boolean;
  /** Its pending switch leads to the rollback's target. */
  readonly awaitsTarget: boolean;
  /** The rollback cancels what it waits for. */
  readonly losesSwitch: boolean;
  /** That switch still brings it the new secrets, on the release that it runs. */
  readonly keepsSecrets: boolean;
}

/** @param one has a step in the plan */
export function stateOf(one: Reached, fleet: FleetPlan, plan: RollbackPlan): HostState {
  const { host, facts } = one;
  const step = plan.steps.get(host.name) as RollbackStep;
  const hasRole = fleet.voters.declared.includes(host.name) || fleet.coordinator === host.name;
  const isWorker = !hasRole && !host.byInstaller && facts.tracksJobs === true;
  const mustLeave = step.kind === "return" || step.kind === "run";
  const staysDrained = isWorker && plan.deploys.runsWithdrawnCode(host.name);
  const awaitsTarget = keepsSwitch(facts, plan.rollback);

  const { pendingSwitch } = facts;
  const isLeftAlone = step.kind === "leave" || step.kind === "refuse";
  // A pending switch that only waits for a run is a drain, and a drain on withdrawn code stays.
  const losesSwitch =
    !isLeftAlone &&
    isStillPending(pendingSwitch) &&
    (awaitsRun(pendingSwitch) ? !staysDrained : !awaitsTarget);
  const hasSecrets = !!facts.release.awaitedSecrets && !pendingSwitch?.isRollback;
  const keepsSecrets = losesSwitch && hasSecrets && step.kind !== "return" && !staysDrained;
  return {
    host,
    facts,
    step,
    isWorker,
    mustLeave,
    staysDrained,
    awaitsTarget,
    losesSwitch,
    keepsSecrets,
  };
}

/** What a host is told before the restarts, once a switch that it loses has been cancelled. */
export type Before =
  /** It claims nothing new until the restarts are over. */
  | "hold"
  /** Its pending switch gets the rollback's record, because the leader vetoes a switch that is older than that. */
  | "renew-switch"
  /** It has lost its switch and stays on withdrawn code, so it claims nothing new until a run. */
  | "await-run"
  | "nothing";

export function beforeRestarts(state: HostState, { rollback }: RollbackPlan): Before {
  const needsDrain = state.step.kind === "return" ? state.isWorker : state.staysDrained;
  if (needsDrain && state.mustLeave) return "hold";
  if (rollback && state.awaitsTarget) return "renew-switch";
  return needsDrain && state.losesSwitch ? "await-run" : "nothing";
}

/** What a host is told after the restarts. */
export type After =
  /** It has gone back, or it is no worker that had to. */
  | { readonly kind: "nothing" }
  /** Only a job is in its way, so it goes back by itself afterwards. */
  | { readonly kind: "return-after-job"; readonly move: ReleaseMove }
  /** It is left on withdrawn code, and claims nothing new until a run. */
  | { readonly kind: "await-run" }
  /** Its code is not withdrawn, so it claims jobs again. */
  | { readonly kind: "work-on" };

/** @param isInterrupted after Ctrl-C, no host is to switch by itself */
export function afterRestarts(
  { step, mustLeave, isWorker, staysDrained }: HostState,
  outcome: HostResult["outcome"],
  isInterrupted: boolean,
): After {
  if (!mustLeave || !isWorker || outcome === "done") return { kind: "nothing" };
  if (step.kind === "return" && outcome === "deferred" && !isInterrupted)
    return { kind: "return-after-job", move: step.move };
  return { kind: staysDrained ? "await-run" : "work-on" };
}
