/**
 * Once a rollback has its target, this decides for each host whether it returns, needs a run, or stays. Pure.
 * Example: the fleet goes from C back to B. w1 had B before, and returns. w2 was installed with C, so it needs a run.
 * Rules: components/fleet/deploys/README.md#what-a-rollback-takes-back
 */

import { leadsTo } from "../../../components/features/busy/awaited";
import { type Deploys } from "../../../components/fleet/deploys/deploys";
import { type History } from "../../../components/fleet/deploys/history";
import { idAfter } from "../../../components/fleet/deploys/hostRecord";
import { chooseRollback } from "../../../components/fleet/deploys/wayBack";
import { minute } from "../../../components/fleet/report/text";
import { shortCommit } from "../../../components/fleet/run/versions";
import { operatorName } from "../../../components/fleet/settings/operator";
import { type Facts } from "../../../components/host/facts";
import { type Deploy, type WantedRelease } from "../../../components/host/facts/deploys";
import { isStillPending } from "../../../components/host/facts/pending";
import { hostList } from "../../../components/shared/hostList";
import { singleLine } from "../../../components/shared/untrusted";
import { type Reached } from "./hostSelection";
import { moveOf, type ReleaseMove } from "./rollbackPlan";

export type RollbackStep =
  /** The host returns to its previous release. If that `isBehind`, it may lack the latest settings. */
  | { readonly kind: "return"; readonly move: ReleaseMove; readonly isBehind?: boolean }
  /** It runs or awaits what is taken back, and lacks the release to return to. */
  | { readonly kind: "run" }
  /** It keeps its release. If that `isBehind`, its code is older than the target's, or its settings may be. */
  | { readonly kind: "stay"; readonly why: string; readonly isBehind?: boolean }
  /** The rollback is not about this host, so even its pending switch stays. */
  | { readonly kind: "leave"; readonly why: string }
  | { readonly kind: "refuse"; readonly why: string };

export interface RollbackPlan {
  /** The deploys as they are once the rollback has begun. */
  readonly deploys: Deploys;
  /** The hosts record this. It is undefined if each returns to its own previous release. */
  readonly rollback: Deploy | undefined;
  /** True if the hosts have recorded that rollback before. */
  readonly isRepeated: boolean;
  /** The release whose commit is pinned. A rollback by name pins it only if its hosts go there. */
  readonly target: WantedRelease | undefined;
  /** The commands that are printed for later are for this ID. */
  readonly id: string;
  readonly steps: ReadonlyMap<string, RollbackStep>;
}

interface Asked {
  readonly isNamed: boolean;
  readonly pin: string | undefined;
  /** The ID of `--for`. */
  readonly deployId: string | undefined;
}

export function planRollback(
  hosts: readonly Reached[],
  found: Deploys,
  asked: Asked,
): RollbackPlan {
  const { isNamed, pin, deployId } = asked;
  const now = new Date().toISOString();
  const chosen = chooseRollback(found, { now, operator: operatorName(), pin, deployId });
  const rollback = isNamed ? undefined : chosen;
  const deploys = rollback ? found.after(rollback) : found;
  const stepOf = ({ host: { name }, facts }: Reached): RollbackStep => {
    if (deployId !== undefined && found.keepsLaterDeploy(name, deployId)) return HAS_LATER_DEPLOY;
    if (isNamed) return stepByName(facts, deploys.on(name));
    if (rollback) return stepInRollback(name, facts, deploys, rollback);
    return stepWithoutDeploy(name, facts, deploys, pin);
  };
  return {
    deploys,
    rollback,
    isRepeated: !!rollback && !!found.fleet.find(rollback.id),
    target: chosen?.to,
    id: rollback?.id ?? idAfter(found.fleet.lastAskedAt, now),
    steps: new Map(hosts.map((one) => [one.host.name, stepOf(one)])),
  };
}

const NO_PREVIOUS = "it has no previous healthy release";
const ROLLED_BACK = { kind: "stay", why: "it was rolled back already" } as const;
const HAS_LATER_DEPLOY = { kind: "leave", why: "it has a later deploy" } as const;

const previousOf = ({ release: { previous } }: Facts): WantedRelease => ({
  id: previous?.deploy ?? "",
  commit: previous?.commit ?? null,
});

/** Returns a host's step in the rollback of a deploy. @param deploys includes that rollback */
export function stepInRollback(
  name: string,
  facts: Facts,
  deploys: Deploys,
  rollback: Deploy,
): RollbackStep {
  const [{ to }, { pendingSwitch }] = [rollback, facts];
  const [history, running] = [deploys.on(name), deploys.releaseOn(name)];
  if (pendingSwitch?.isRollback && pendingSwitch.state === "switching")
    return { kind: "stay", why: "it is going back by itself now" };
  if (history.isWithdrawn(running)) return wayBackOf(facts, history, rollback);
  if (rollback.ofWorkers && !hasDeployOf(rollback, history))
    return { kind: "leave", why: "it has not got that deploy" };

  const hasCode = history.isSameCode(running.commit, to.commit);
  // Its switch to the withdrawn release would also have brought what it lacks of the target.
  const losesSwitch = isStillPending(pendingSwitch) && !keepsSwitch(facts, rollback);
  if (losesSwitch && (!hasCode || deploys.hasMissed(name, to))) return { kind: "run" };
  const isBehind = !hasCode || history.mayLackSettings(running, to);
  const { rolledBackFrom, previous } = facts.release;
  if (rolledBackFrom && !previous) return { ...ROLLED_BACK, isBehind };
  const why = hasCode
    ? "it already runs the commit to which the fleet goes back"
    : "it never got the withdrawn release";
  return { kind: "stay", why, isBehind };
}

/** Returns the step of a host that runs what is taken back. */
function wayBackOf(facts: Facts, history: History, rollback: Deploy): RollbackStep {
  const [{ to }, move, previous] = [rollback, moveOf(facts), previousOf(facts)];
  const hasCode =
    history.isSameCode(previous.commit, to.commit) || (!!to.id && previous.id === to.id);
  if (move && hasCode && !history.isWithdrawn({ ...previous, commit: null }))
    return { kind: "return", move, isBehind: history.mayLackSettings(previous, to) };
  const isOnItsWay = !facts.pendingSwitch?.isRollback && keepsSwitch(facts, rollback);
  return isOnItsWay ? { kind: "stay", why: "a run has prepared its way back" } : { kind: "run" };
}

/** Returns whether the host with this history has recorded the deploy that a rollback of workers takes back. */
const hasDeployOf = ({ id }: Deploy, history: History): boolean =>
  history.find(history.find(id)?.from.id ?? "") !== undefined;

/** Returns the step of a host that the operator has named. */
export function stepByName(facts: Facts, history: History): RollbackStep {
  const { pendingSwitch, release } = facts;
  // The host still waits to switch, so the rollback cancels that. Going back as well would leave a release that was good.
  if (isStillPending(pendingSwitch) && !pendingSwitch?.isRollback)
    return { kind: "stay", why: "it has not switched yet" };
  const [move, previous] = [moveOf(facts), previousOf(facts)];
  if (!move) return release.rolledBackFrom ? ROLLED_BACK : { kind: "refuse", why: NO_PREVIOUS };
  const isOtherCode = !history.isSameCode(move.from.commit, previous.commit);
  const fault = history.isWithdrawn(isOtherCode ? previous : { ...previous, commit: null })
    ? "withdrawn"
    : isOtherCode && history.isRejected(previous.commit) && "rejected";
  const why = `its previous release was ${fault}; fleet deploy COMMIT --limit HOST gives it another`;
  return fault ? { kind: "refuse", why } : { kind: "return", move };
}

/** Returns a host's step if no deploy can be taken back. Where nobody speaks for the fleet, the pin says who goes back. */
function stepWithoutDeploy(
  name: string,
  facts: Facts,
  deploys: Deploys,
  pin: string | undefined,
): RollbackStep {
  const history = deploys.on(name);
  if (pin !== undefined && hasNoRecord(deploys)) {
    const isOnPin = history.isSameCode(deploys.releaseOn(name).commit, pin);
    return isOnPin
      ? stepByName(facts, history)
      : { kind: "stay", why: "it does not run the pinned commit" };
  }
  if (!moveOf(facts))
    return facts.release.rolledBackFrom ? ROLLED_BACK : { kind: "refuse", why: NO_PREVIOUS };
  const why = "no deploy is known that can be taken back; name the hosts to roll back";
  return { kind: "refuse", why };
}

const hasNoRecord = ({ hostReports, fleet }: Deploys): boolean =>
  !hostReports.hasVoters && !fleet.last;

/**
 * Returns whether a host's armed switch stays. One that an older version has armed cannot learn of the rollback.
 * @param rollback is undefined for named hosts
 */
export function keepsSwitch({ pendingSwitch }: Facts, rollback: Deploy | undefined): boolean {
  const isKnown = pendingSwitch?.deploy || pendingSwitch?.isRollback;
  return !!isKnown && leadsTo(pendingSwitch, rollback?.to);
}

export const nameOf = ({ commit }: WantedRelease): string =>
  commit === null ? "the earlier release" : `commit ${singleLine(shortCommit(commit))}`;

/** Returns whether the rollback takes other code back from any host, and not only settings. */
export function takesCodeBack({ deploys, rollback }: RollbackPlan): boolean {
  const views = [...deploys.hostReports.hosts.keys()].map((name) => deploys.on(name));
  return [deploys.fleet, ...(rollback?.ofWorkers ? views : [])].some((history) => {
    const own = rollback && history.find(rollback.id);
    return own !== undefined && history.changesCode(own);
  });
}

/** Names the release that the fleet leaves, and the one that it is to reach. */
export function describeRollback(plan: RollbackPlan, isNamed: boolean): string | undefined {
  const { deploys, rollback, isRepeated, steps } = plan;
  if (!rollback)
    return !isNamed && hasNoRecord(deploys)
      ? "Neither a voter nor most hosts report a deploy, so each host on the pinned commit returns to its own previous release."
      : undefined;
  const { id, from, to } = rollback;
  const deploy = `the deploy of ${singleLine(minute(from.id))}`;
  if (rollback.ofWorkers) {
    const names = [...steps.keys()].filter((name) => hasDeployOf(rollback, deploys.on(name)));
    const where = names.length > 0 ? hostList(names.sort(), 6) : "other workers";
    return `This takes back ${deploy} on ${where}. The voters never got it, and stay on ${nameOf(to)}.`;
  }
  const way = deploys.fleet.changesCode(rollback)
    ? `from ${nameOf(from)} to ${nameOf(to)}`
    : `from the settings of ${minute(from.id)} to those ${to.id ? `of ${minute(to.id)}` : "before"}`;
  return isRepeated
    ? `The rollback of ${minute(id)} goes ${way}.`
    : `This takes back ${deploy}: the fleet goes ${way}.`;
}
