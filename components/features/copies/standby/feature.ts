/**
 * Chooses the standby once the hosts are probed, and remembers it. The features for copies, paths and failover ask it.
 * Example: the stack names no standby. The plan says that hub-2 becomes one, and the output `standby` has it afterwards.
 * Rules: components/features/copies/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { matchesLimit } from "../../../fleet/common/limit";
import { type Notice } from "../../../fleet/conditions/notice";
import { ALL_HOSTS, change } from "../../../fleet/conditions/step";
import { planRole } from "../../../fleet/resources/previewLog";
import {
  type Feature,
  type FeatureRun,
  type RunEnd,
  type RunStart,
} from "../../../fleet/run/hooks";
import { isActivated } from "../../../fleet/run/task";
import { type Standby } from "../../../fleet/settings/features/standby";
import { carriesTransfers } from "../../../fleet/settings/transfersMode";
import { isUnattended } from "../../../fleet/settings/unattended";
import { type StandbyState } from "../../../fleet/state/standby";
import { type Facts } from "../../../host/facts";
import { bestVoter, decideStandby, standbyIn, type StandbySituation } from "./choice";
import { describeFirstCopy } from "./firstCopy";
import { situationOf } from "./situation";

export interface StandbyChoice {
  /** Until the hosts are probed, this is the standby of the last run. */
  readonly standby: Standby | null;
  readonly state: StandbyState;
}

/** Finds this feature's run in another feature's argument `before`. */
export function standbyChoiceOf(runs: readonly FeatureRun[]): StandbyChoice {
  return runs.find((run) => run instanceof StandbyRun) ?? { standby: null, state: {} };
}

export const standbyFeature: Feature = (start) => {
  const { config } = start;
  const isOn = config.state === "present" && config.standby !== null && carriesTransfers(config);
  return Promise.resolve(isOn ? new StandbyRun(start) : {});
};

class StandbyRun implements FeatureRun, StandbyChoice {
  state: StandbyState;
  /** This is undefined without a leader, without a probe, and in a stack without the voters. */
  private situation: StandbySituation | undefined;
  private found: Notice[] = [];

  constructor(private readonly start: RunStart) {
    this.state = start.previous.standby ?? {};
  }

  get standby(): Standby | null {
    return standbyIn(this.start.config.standby, this.state);
  }

  revise(seen: ReadonlyMap<string, Facts | undefined>): boolean {
    const { config, plan, partial } = this.start;
    if (plan.coordinator === null || config.fromVoters) return false;
    this.situation = situationOf(this.start, plan.coordinator, seen);
    const [last, next] = [this.state, decideStandby(this.situation)];
    // A choice counts only if this run can give the host its rules, and no mistake has removed the last one.
    const host = standbyIn(config.standby, next)?.host;
    const isOutside =
      host !== undefined && (partial.leavesOut(host) || !matchesLimit(host, config.limit));
    if (isUnattended() || isOutside || partial.spared.includes(last.host ?? "")) return false;
    this.state = next;
    return JSON.stringify(next) !== JSON.stringify(last);
  }

  async finish(end: RunEnd): Promise<void> {
    const { start, standby, situation } = this;
    if (!situation) return;
    this.found = withoutCopyNotices(standby, situation, end);
    const isNew = standby?.isChosen && standby.host !== situation.last.host;
    if (!isNew || !pulumi.runtime.isDryRun()) return;
    const reviewed = `${standby.host} becomes the standby`;
    const copy = await describeFirstCopy(standby, situation, end, start);
    planRole({ text: `${reviewed}; ${copy}`, reviewed });
  }

  notices(): readonly Notice[] {
    return this.found;
  }

  outputs(): Promise<{ standby?: StandbyState }> {
    const isStored = !this.start.config.fromVoters && Object.keys(this.state).length > 0;
    return Promise.resolve(isStored ? { standby: this.state } : {});
  }
}

/** Says so if the run leaves the leader's data without a copy, although the fleet has a second voter. */
function withoutCopyNotices(
  standby: Standby | null,
  { plan, isMoving, hasLoss, answering }: StandbySituation,
  { results }: RunEnd,
): Notice[] {
  const leader = plan.coordinator ?? "";
  if (plan.voters.declared.every((name) => name === leader)) return [];
  const hasTakenOver = !isMoving || isActivated(results.get(leader));
  if (standby ? standby.host !== leader || !hasTakenOver : hasLoss) return [];
  const reason = `${standby ? `the standby ${leader} leads now, so ` : ""}no host keeps a copy of the leader's data`;
  // An old leader has stepped down by now, and can be chosen too.
  const others = [
    ...answering,
    ...[...results].flatMap(([name, one]) => (isActivated(one) ? name : [])),
  ];
  if (bestVoter(plan, others) === undefined)
    return [
      { light: "green", reason: `${reason}: no other voter answers and is outside relay mode` },
    ];
  if (!standby)
    return [{ light: "green", reason: `${reason} until an up on all hosts chooses a standby` }];
  const step = change("Let another voter copy the new leader's data", ALL_HOSTS, "leader");
  return [{ light: "green", reason, isNews: true, step: { ...step, isAlwaysShown: true } }];
}
