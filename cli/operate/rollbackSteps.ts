/** Decides what a rollback does on each host. Pure. */

import { awaitedBy } from "../../components/features/busy/awaited";
import { type Deploys } from "../../components/fleet/deploys/deploys";
import { minute } from "../../components/fleet/report/text";
import { shortCommit } from "../../components/fleet/report/versions";
import { type Facts } from "../../components/host/facts";
import { type Deploy, type WantedRelease } from "../../components/host/facts/deploys";
import { isArmed } from "../../components/host/facts/pending";
import { singleLine } from "../../components/shared/untrusted";
import { type ReleaseMove, moveOf } from "./rollbackPlan";

export type RollbackStep =
  /** The host returns to its previous release. If that `isBehind`, it may lack the latest settings. */
  | { readonly kind: "return"; readonly move: ReleaseMove; readonly isBehind?: boolean }
  /** It runs or awaits what is taken back, and lacks the release to return to. */
  | { readonly kind: "run" }
  /** It keeps its release. If that `isBehind`, its code is older than the target's, or its settings may be. */
  | { readonly kind: "stay"; readonly why: string; readonly isBehind?: boolean }
  | { readonly kind: "refuse"; readonly why: string };

const NO_PREVIOUS = "it has no previous healthy release";
const ROLLED_BACK = { kind: "stay", why: "it was rolled back already" } as const;

const previousOf = ({ release: { previous } }: Facts): WantedRelease => ({
  id: previous?.deploy ?? "",
  commit: previous?.commit ?? null,
});

/** Returns a host's step in the rollback of a deploy. */
export function stepInRollback(
  name: string,
  facts: Facts,
  deploys: Deploys,
  rollback: Deploy,
): RollbackStep {
  const { to } = rollback;
  const { pendingSwitch, release } = facts;
  if (pendingSwitch?.isRollback && pendingSwitch.state === "switching")
    return { kind: "stay", why: "it is going back by itself now" };
  const running = deploys.releaseOn(name);
  if (!deploys.isConcerned(running, rollback) && !deploys.isWithdrawn(running)) {
    const hasCode = deploys.isSameCode(running.commit, to.commit);
    const isBehind = !hasCode || deploys.mayLackSettings(running, to);
    // Its switch to the withdrawn release would also have brought what it lacks of the target.
    const losesSwitch = isArmed(pendingSwitch) && !keepsSwitch(facts, rollback);
    if (losesSwitch && (!hasCode || deploys.hasMissed(name, to))) return { kind: "run" };
    if (release.rolledBackFrom && !release.previous) return { ...ROLLED_BACK, isBehind };
    return { kind: "stay", why: "it does not run the newest release", isBehind };
  }
  const [move, previous] = [moveOf(facts), previousOf(facts)];
  const hasCode =
    deploys.isSameCode(previous.commit, to.commit) || (!!to.id && previous.id === to.id);
  const hasWithdrawnSettings = deploys.isWithdrawn({ ...previous, commit: null });
  if (!move || !hasCode || hasWithdrawnSettings) {
    const isOnItsWay = !pendingSwitch?.isRollback && keepsSwitch(facts, rollback);
    return isOnItsWay ? { kind: "stay", why: "a run has prepared its way back" } : { kind: "run" };
  }
  return { kind: "return", move, isBehind: deploys.mayLackSettings(previous, to) };
}

/** Returns the step of a host that the operator has named. */
export function stepByName(facts: Facts, deploys: Deploys): RollbackStep {
  const { pendingSwitch, release } = facts;
  // The release to take back from such a host is the one that it waits for.
  if (isArmed(pendingSwitch) && !pendingSwitch?.isRollback)
    return { kind: "stay", why: "it has not switched yet" };
  const [move, previous] = [moveOf(facts), previousOf(facts)];
  if (!move) return release.rolledBackFrom ? ROLLED_BACK : { kind: "refuse", why: NO_PREVIOUS };
  const isOtherCode = !deploys.isSameCode(move.from.commit, previous.commit);
  const fault = deploys.isWithdrawn(isOtherCode ? previous : { ...previous, commit: null })
    ? "withdrawn"
    : isOtherCode && deploys.isRejected(previous.commit) && "rejected";
  const why = `its previous release was ${fault}; fleet deploy COMMIT --limit HOST gives it another`;
  return fault ? { kind: "refuse", why } : { kind: "return", move };
}

/** Returns a host's step if no deploy can be taken back. */
export function stepWithoutDeploy(facts: Facts): RollbackStep {
  if (!moveOf(facts))
    return facts.release.rolledBackFrom ? ROLLED_BACK : { kind: "refuse", why: NO_PREVIOUS };
  const why =
    "no host has a record of a deploy that can be taken back; name the hosts to roll back";
  return { kind: "refuse", why };
}

/**
 * Returns whether a host's armed switch stays. One that an older version has armed cannot learn of the rollback.
 * @param rollback is undefined for named hosts
 */
export function keepsSwitch({ pendingSwitch }: Facts, rollback: Deploy | undefined): boolean {
  const pending = pendingSwitch?.deploy || pendingSwitch?.isRollback ? pendingSwitch : undefined;
  const worker = { runsWanted: false, runsWithdrawn: false, isReady: false, pending };
  return awaitedBy(worker, rollback?.to) === "earlier switch";
}

export const nameOf = ({ commit }: WantedRelease): string =>
  commit === null ? "the earlier release" : `commit ${singleLine(shortCommit(commit))}`;

/** Names the release that the fleet leaves, and the one that it is to reach. */
export function describeRollback(rollback: Deploy, deploys: Deploys): string {
  const { id, from, to } = rollback;
  const way = deploys.changesCode(rollback)
    ? `from ${nameOf(from)} to ${nameOf(to)}`
    : `from the settings of ${minute(from.id)} to those ${to.id ? `of ${minute(to.id)}` : "before"}`;
  return deploys.last?.id === id
    ? `The rollback of ${minute(id)} goes ${way}.`
    : `This takes back the deploy of ${singleLine(minute(from.id))}: the fleet goes ${way}.`;
}
