/** Says what a rollback does with the hosts that it does not restart, and with their pending switches. Pure. */

import { PENDING_HOURS } from "../../components/features/busy/request";
import { awaitsRun, isStillPending, targetOf } from "../../components/host/facts/pending";
import { hostList } from "../../components/shared/hostList";
import { type HostSelection, type Reached } from "../shared/restarts/hostSelection";
import { type HostResult } from "../shared/restarts/results";
import { nameOf, type RollbackPlan, type RollbackStep } from "../shared/restarts/rollbackSteps";
import { type HostState } from "./hostStates";

export const DRAINED = `for at most ${PENDING_HOURS} hours`;
const GETS_SECRETS = `claims nothing new, and restarts with the new secrets after its job, ${DRAINED}`;

/** Returns the plan's row for a host, or undefined if the restarts have its row. */
export function rowOf(state: HostState, plan: RollbackPlan): HostResult | undefined {
  const { step } = state;
  const host = state.host.name;
  if (step.kind === "return") return undefined;
  if (step.kind === "run") return { host, outcome: "planned", detail: describeRun(state, plan) };
  if (state.keepsSecrets)
    return { host, outcome: "planned", detail: describeKept(state, "only cancels") };
  if (state.losesSwitch)
    return { host, outcome: "planned", detail: `only cancels ${switchOf(state)}${worksOn(step)}` };
  const { pendingSwitch } = state.facts;
  const hasSwitch = isStillPending(pendingSwitch) && !awaitsRun(pendingSwitch);
  const isKept = step.kind === "stay" ? state.awaitsTarget : step.kind === "leave" && hasSwitch;
  const detail = step.why + (isKept ? `; it keeps ${switchOf(state)}` : worksOn(step));
  if (step.kind === "refuse") return { host, outcome: "failed", detail, cause: "no-way-back" };
  return { host, outcome: "unchanged", detail };
}

/** Says why a host needs a run, and what it does until then. */
export function describeRun(
  { host: { name }, staysDrained, keepsSecrets }: HostState,
  { rollback, deploys }: RollbackPlan,
): string {
  const to = rollback?.to ?? { id: "", commit: null };
  const lacks = deploys.on(name).isSameCode(deploys.releaseOn(name).commit, to.commit)
    ? "it lacks the earlier settings"
    : `it has no release of ${nameOf(to)} to return to`;
  if (keepsSecrets) return `${lacks}, and needs a run; it ${GETS_SECRETS}`;
  const meanwhile = staysDrained ? `claims nothing new, ${DRAINED}` : "works on";
  return `${lacks}, and needs a run; until then it ${meanwhile}`;
}

export function switchOf({ facts: { pendingSwitch, release } }: Reached): string {
  if (!pendingSwitch) return "its pending switch";
  const keepsCommit = pendingSwitch.commit !== null && pendingSwitch.commit === release.goodCommit;
  return `its pending switch to ${keepsCommit ? "other settings" : targetOf(pendingSwitch)}`;
}

/** Says that a worker keeps its release, and still gets the secrets that it waits for. */
export function describeKept(state: HostState, verb: "only cancels" | "has cancelled"): string {
  const kept = `it ${GETS_SECRETS}`;
  return state.facts.pendingSwitch?.keepsRelease ? kept : `${verb} ${switchOf(state)}; ${kept}`;
}

export const worksOn = (step: RollbackStep): string =>
  step.kind === "stay" && step.isBehind ? "; it works on with an older release until a run" : "";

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
