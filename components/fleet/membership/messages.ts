/** Words what preview and recap say about a change of voters. Pure. */

import { yamlScalar } from "../../../hosts/yamlText";
import { condition } from "../conditions/catalogue";
import { fixThenUp, ALL_HOSTS, change } from "../conditions/step";
import { neededFor } from "./lease";
import { type UnsafeChange } from "./voterChange";

export const VOTERS_UNSAFE = condition({
  code: "voters-unsafe",
  light: "yellow",
  scope: "host",
  text: "The edit of p2p_voters would cost the leader its majority.",
  remedy: "change the voters in the steps that the recap lists",
  step: ({ hosts }) =>
    hosts.length > 0
      ? undefined
      : {
          ...fixThenUp("Change the voters in the safe steps that the notes above list", ALL_HOSTS),
          urgency: "host",
        },
});

export const VOTERS_UNFINISHED = condition({
  code: "voters-unfinished",
  light: "policy",
  scope: "host",
  text: "A change of voters has not reached every host.",
  remedy: "run up again, first in the stack that has the voters",
  step: () => ({
    ...change(
      "Finish the change of voters with a run on all hosts, first in the stack that has the voters",
      ALL_HOSTS,
    ),
    isConsequence: true,
  }),
});

export const OVERRIDE = "P2P_ALLOW_QUORUM_LOSS=true overrides this for one run";

export const HELD = "the change of voters is held";

/** Returns the inventory's line for these voters. Names that YAML would read as something else are quoted. */
export function votersLine(voters: readonly string[]): string {
  return `p2p_voters: [${voters.map(yamlScalar).join(", ")}]`;
}

export function describeLoss({ voters, granting }: UnsafeChange): string {
  const left = granting.join(", ") || "nobody";
  return `the leader would have ${granting.length} of the ${neededFor(voters)} votes that it needs (voters: ${voters.join(", ")}; left: ${left})`;
}

export interface VoterAdvice {
  /** Values of `p2p_voters`, one for each run; undefined if there is no safe way. */
  readonly steps: readonly (readonly string[])[] | undefined;
  /** Running voters that the file drops, retires, skips or has an error at. */
  readonly missing: readonly string[];
  /** Wanted voters that are down, unreachable or not deployed. */
  readonly down: readonly string[];
  /** Whether `p2p_voters` differs from the leader's list. */
  readonly isListChanged: boolean;
}

/** Returns the advice as one note for each line, so that a step is not wrapped in the middle. */
export function describeAdvice({ steps, missing, down, isListChanged }: VoterAdvice): string[] {
  const restore = `voters that still run, but are not deployed by this file: ${missing.join(", ")}; restore their entries (status: ready), and remove a host only after it has left p2p_voters`;
  const first = missing.length === 0 ? [] : [restore];
  if (!isListChanged && missing.length > 0) return [...first, OVERRIDE];
  if (steps === undefined) {
    const hint =
      down.length > 0
        ? `these voters cannot vote: ${down.join(", ")}`
        : "the leader has to be a voter, before and after it moves";
    return [...first, `there are no safe steps to these voters; ${hint}`, OVERRIDE];
  }
  return [
    ...first,
    "change the voters in these steps, each with an up of its own and without p2p:limit:",
    ...steps.map((voters, index) => `${index + 1}. ${votersLine(voters)}`),
    OVERRIDE,
  ];
}
