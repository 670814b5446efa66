/**
 * A host accepts no request while a run switches it. This lets a rollback stop that run, and wait for such hosts.
 * Example: w1 is soaking B. The voters record the rollback, which holds the run's other hosts. After the soak, w1 goes
 * back.
 * Rules: components/fleet/deploys/README.md#what-a-rollback-takes-back
 */

import { setTimeout as sleep } from "node:timers/promises";
import { factsOf } from "../../components/fleet/conditions/commandDecision";
import { afterSwitch, switchOfRun } from "../../components/fleet/deploys/switchUnderWay";
import { hostList } from "../../components/shared/hostList";
import { type HostSelection, type Probes } from "../shared/restarts/hostSelection";
import { tell } from "../shared/restarts/results";

/** A rollback asks for these facts too. */
export const WAY_BACK = { wayBack: true } as const;

const LOOK_MILLISECONDS = 2000;
/** No switch takes longer, because this is the time limit of a command on a host. */
const LONGEST_SECONDS = 900;
/** Other hosts that have to go back wait only this long. */
const BRIEF_SECONDS = 120;

/** Returns the chosen hosts that a run is switching. */
export function switchingHosts({ chosen }: HostSelection, probes: Probes): string[] {
  return chosen.flatMap(({ name }) => {
    const facts = factsOf(probes.get(name));
    return facts && switchOfRun(facts) ? name : [];
  });
}

/** Returns the probes as they will be if every host passes the switch that a run has begun there. */
export function afterSwitches(probes: Probes): Probes {
  const now = new Date().toISOString();
  return new Map(
    [...probes].map(([name, probe]) => [
      name,
      "facts" in probe && probe.facts ? { ...probe, facts: afterSwitch(probe.facts, now) } : probe,
    ]),
  );
}

/** Returns the plan's sentence about the hosts that a run is switching, if there are any. */
export const describeStop = (names: readonly string[]): string =>
  `A run is under way. This stops it, and waits until it has finished with ${hostList(names, 6)}.`;

interface Wait {
  /** Records the rollback on the voters, which stops the run, and returns whether all of them have it. */
  readonly record: () => Promise<boolean>;
  /** True if hosts that are not switching have to go back too. */
  readonly othersWait: boolean;
  readonly signal: AbortSignal;
}

/** Stops the run, waits until it switches no chosen host any more, and returns new probes of all hosts. */
export async function stopRun(
  selection: HostSelection,
  surveyed: Probes,
  { record, othersWait, signal }: Wait,
): Promise<Probes> {
  const end = Date.now() + (othersWait ? BRIEF_SECONDS : LONGEST_SECONDS) * 1000;
  const mayWait = (): boolean => Date.now() < end && !signal.aborted;
  const answering = [...surveyed].flatMap(([name, probe]) => ("facts" in probe ? name : []));
  let [probes, isRecorded] = [surveyed, false];
  // The run may begin further switches before it notices the rollback.
  for (let awaited = switchingHosts(selection, probes); awaited.length > 0;) {
    for (const name of awaited) tell(name, "waiting for the end of its switch");
    do {
      // A voter that is switching takes the record only afterwards.
      isRecorded ||= await record();
      await sleep(LOOK_MILLISECONDS);
      awaited = switchingHosts(selection, await selection.probe(awaited));
    } while (awaited.length > 0 && mayWait());
    probes = new Map([...surveyed, ...(await selection.probe(answering, undefined, WAY_BACK))]);
    awaited = mayWait() ? switchingHosts(selection, probes) : [];
  }
  return probes;
}
