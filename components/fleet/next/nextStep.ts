/** Describes what a screen asks its reader to do next, and chooses the steps that it shows. Pure. */

import { groupBy } from "../../shared/groupBy";

/**
 * Lists how urgent a step can be, most urgent first:
 *
 * - `fleet`: no host works, or data is at risk, until it is done.
 * - `leader`: it is about the leader, which hands out all work, or about a voter that is down while no other may fail.
 * - `code`: it decides which code the fleet runs.
 * - `host`: a host that answers does not work as it should.
 * - `absent`: a host does not answer, such as a dead rental.
 * - `later`: the work goes on without it.
 */
export const URGENCIES = ["fleet", "leader", "code", "host", "absent", "later"] as const;
export type Urgency = (typeof URGENCIES)[number];

/** Describes a further `up`. It is no finished command, because users of `fleet`, of Pulumi and of a lab each type another. */
export interface FurtherRun {
  /** The patterns of its hosts, or none for all. @default the hosts that this run has left unfinished */
  readonly limit?: readonly string[];
  /** The overrides that the step proposes, such as `P2P_WAIT_FOR_JOBS`. @default none */
  readonly variables?: readonly string[];
}

/** One way to take a step. */
export interface Action {
  /**
   * Says what the command is for, or what to do by hand. It has no command in it. The renderer capitalizes it, so it
   * does not begin with the name of a host, and ends it with a colon or a full stop.
   */
  readonly advice: string;
  /** The line to type. A step that is done by hand may have none, or the command that follows it. */
  readonly command?: string;
  /** Stands in place of `command` in the step of a run, until the recap is shown. */
  readonly up?: FurtherRun;
  /** The advice is to be followed first, and does not mention `up`. */
  readonly isRunAfterwards?: true;
}

export interface NextStep extends Action {
  /** Says whether the step only shows something, changes something, or needs a person to act outside `fleet`. */
  readonly effect: "looks" | "changes" | "manual";
  /** @default by the host's role and state, or else `host` */
  readonly urgency?: Urgency;
  /** Other ways, of which the reader takes at most one instead. */
  readonly or?: readonly Action[];
  /** The step is shown however many more urgent ones there are, because nothing else would remind the reader of it. */
  readonly isAlwaysShown?: true;
  /** Nothing has to be done, so only the JSON of `fleet why` has the step. */
  readonly isOptional?: true;
  /** Lets a command that has a better step of its own recognize this one. @default the code of its condition */
  readonly topic?: string;
  /** The hosts that a run's step is about, if no outcome names them. @default none */
  readonly hosts?: readonly string[];
  /** It says how the run has to go on, as in a takeover or after bad code. No other step then repeats the run. */
  readonly isDecisive?: true;
  /** Its condition usually follows from another host's trouble, so it gives way to any step about that. */
  readonly isConsequence?: true;
  /** These conditions and hosts of the run need no step of their own beside this one. */
  readonly covers?: { readonly codes?: readonly string[]; readonly hosts?: readonly string[] };
}

export interface ChosenSteps {
  readonly shown: readonly NextStep[];
  /** The number of further steps. */
  readonly more: number;
}

const SHOWN_STEPS = 3;

export const rankOfStep = ({ urgency = "host" }: NextStep): number => URGENCIES.indexOf(urgency);

/** Sorts steps by urgency, and makes one of those that ask for the same. Equally urgent steps keep their order. */
export function sortSteps(steps: readonly NextStep[]): NextStep[] {
  // Two steps by hand differ even if the same command follows both.
  const keyOf = ({ effect, advice, command, or = [] }: NextStep): string =>
    JSON.stringify([effect === "manual" || !command ? advice : "", command, or]);
  return groupBy(
    steps.toSorted((a, b) => rankOfStep(a) - rankOfStep(b)),
    keyOf,
    ([first], same) =>
      same.some(({ isAlwaysShown }) => isAlwaysShown) ? { ...first, isAlwaysShown: true } : first,
  );
}

/** Chooses the most urgent steps, and those that always show. */
export function chooseSteps(steps: readonly NextStep[], most = SHOWN_STEPS): ChosenSteps {
  const sorted = sortSteps(steps);
  const shown = sorted.filter(({ isAlwaysShown }, index) => index < most || isAlwaysShown);
  return { shown, more: sorted.length - shown.length };
}
