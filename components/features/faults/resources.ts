/** Finds the faults of the commit that a run has just deployed. */

import * as pulumi from "@pulumi/pulumi";
import { factsOf } from "../../fleet/conditions/commandDecision";
import { isPlanned } from "../../fleet/run/forecast";
import { type RunEnd, type RunStart } from "../../fleet/run/hooks";
import { isActivated, type Task } from "../../fleet/run/task";
import { withoutGpuCheck } from "../../host/probe/types";
import { type CheckoutFaults, checkoutOf, type Checkouts } from "./checkouts";

/** Checkouts without local changes are equal, so only this many of them are probed again. */
const SAMPLE = 2;

/**
 * Returns each host's checkout after the run. A preview cannot know the new commit's faults, so it takes the hosts that
 * would get it for free of them.
 * @param before what was known when the run began
 */
export async function checkoutsAfterRun(
  { config, connector, plan }: RunStart,
  { tasks, results }: RunEnd,
  before: Checkouts,
): Promise<Checkouts> {
  const commit = config.source?.commit;
  if (commit === undefined) return before;
  const isPreview = pulumi.runtime.isDryRun();
  const moved = [...tasks.values()].filter(
    ({ name, facts, activate }) =>
      activate.spec.state === "present" &&
      facts?.source?.commit !== commit &&
      (isPreview ? isPlanned : isActivated)(results.get(name)),
  );
  const isEdited = ({ facts }: Task): boolean => facts?.source?.dirty === true;
  // The leader's login is in use, because the release checks ask it at the same time.
  const isLeader = ({ name }: Task): number => Number(name === plan.coordinator);
  const sample = moved
    .filter((task) => !isEdited(task))
    .sort((a, b) => isLeader(a) - isLeader(b))
    .slice(0, SAMPLE);
  const asked = isPreview ? [] : [...sample, ...moved.filter(isEdited)];
  const options = { parallel: config.probeParallel, longest: config.probeSeconds * 1000 };
  const targets = asked.flatMap(({ target }) => target ?? []).map(withoutGpuCheck);
  const probes = targets.length > 0 ? await connector.probe(targets, options) : undefined;
  const found = ({ name }: Task): CheckoutFaults | undefined =>
    checkoutOf(factsOf(probes?.get(name)));
  const common = isPreview ? { commit, faults: [] } : sample.map(found).find(Boolean);
  const after = new Map(before);
  for (const task of moved) {
    const checkout = found(task) ?? common;
    if (checkout) after.set(task.name, checkout);
    else after.delete(task.name);
  }
  return after;
}
