/** Chooses the step of a run that holds its pinned commit. */

import { TRAINS } from "../../fleet/conditions/rolloutHolds";
import { ALL_HOSTS, byHand, change, fixThenUp } from "../../fleet/conditions/step";
import { type History } from "../../fleet/deploys/history";
import { commandLine } from "../../fleet/next/commandLine";
import { type NextStep } from "../../fleet/next/nextStep";
import { shortCommit } from "../../fleet/run/versions";
import { PIN_REPLACED, RELEASE_WITHDRAWN } from "./conditions";

const deploy = (commit: string, stack: string): string =>
  commandLine({ stack }, "deploy", shortCommit(commit));

/** Returns the step for a withdrawn pin. Its commit is the voters', because a pin reaches every host. */
export function stepsToPin(commit: string | null, fleet: History, stack: string): NextStep[] {
  const wanted = fleet.last?.to.commit;
  if (!commit || !wanted || !fleet.isWithdrawnCode(commit)) return [];
  return [
    {
      ...change(
        `To pin ${shortCommit(wanted)}, which the fleet has gone back to`,
        deploy(wanted, stack),
      ),
      or: [{ advice: `ship ${shortCommit(commit)} again`, command: deploy(commit, stack) }],
      urgency: "code",
      isDecisive: true,
      covers: { codes: [RELEASE_WITHDRAWN.code, TRAINS.code] },
    },
  ];
}

/** Returns the step for a leader that has failed to start on its own code. Every further `up` would try only that again. */
export function stepsToShip(commit: string | null, leader: string, stack: string): NextStep[] {
  if (!commit) return [];
  const advice = `The leader ${leader} has not started on the code that it has. If ${shortCommit(commit)} mends that, ship it although nobody leads`;
  return [{ ...byHand(advice, deploy(commit, stack), "leader"), isAlwaysShown: true }];
}

/** Returns the step for a pin that a later deploy has replaced. Only a pull also brings that checkout's other edits. */
export function stepsToPull(commit: string | null, deployed: string, stack: string): NextStep[] {
  if (!commit) return [];
  const advice = `Update this checkout with git pull, so that it pins ${shortCommit(deployed)} like the last deploy, which may not be pushed yet`;
  return [
    {
      ...fixThenUp(advice, ALL_HOSTS),
      or: [{ advice: `go back to ${shortCommit(commit)}`, command: deploy(commit, stack) }],
      urgency: "code",
      isDecisive: true,
      covers: { codes: [PIN_REPLACED.code, TRAINS.code] },
    },
  ];
}
