/** Defines the steps that conditions and notices ask for at the end of a run. Pure. */

import { type CommandName } from "../next/commandLine";
import { type Action, type NextStep } from "../next/nextStep";
import { type Outcome } from "./outcome";

/** Describes a further `up`. It is no finished command, because users of `fleet`, of Pulumi and of a lab each type another. */
export interface FurtherRun {
  /** The patterns of its hosts, or none for all. @default the hosts that this run has left unfinished */
  readonly limit?: readonly string[];
  /** The overrides that the step proposes, such as `P2P_WAIT_FOR_JOBS`. @default none */
  readonly variables?: readonly string[];
}

export interface RunAction extends Action {
  /** Stands in place of `command`. */
  readonly up?: FurtherRun;
  /** The advice is to be followed first, and does not mention `up`. */
  readonly isRunAfterwards?: true;
}

export interface RunStep
  extends
    RunAction,
    Pick<NextStep, "effect">,
    Partial<Pick<NextStep, "urgency" | "isAlwaysShown">> {
  readonly or?: readonly RunAction[];
  /** The hosts that it is about, if no outcome names them. @default none */
  readonly hosts?: readonly string[];
  /** Lets a command that has a better step of its own recognize this one. @default the code of its condition */
  readonly topic?: string;
  /** It says how the run has to go on, as in a takeover or after bad code. No other step then repeats the run. */
  readonly isDecisive?: true;
  /** Its condition usually follows from another host's trouble, so it gives way to any step about that. */
  readonly isConsequence?: true;
  /** These conditions and hosts need no step of their own beside this one. */
  readonly covers?: { readonly codes?: readonly string[]; readonly hosts?: readonly string[] };
}

/** Has the topics of the steps that belong to no single condition. */
export const TOPICS = {
  wayBack: "way-back",
  rejected: "rejected",
  install: "install",
  wait: "wait",
  hangingJob: "hanging-job",
  repair: "repair-suspended",
  takeover: "takeover",
} as const;

/** Says what a condition's step is about. */
export interface StepSubject {
  /** The hosts whose outcome has the condition. A notice about the fleet has none. */
  readonly hosts: readonly string[];
  /** Their names, for a sentence. */
  readonly names: string;
  /** The reason of the first of them, or of the notice. */
  readonly detail: string;
  /** The remedy that their hold has given, if any. */
  readonly remedy?: string | undefined;
  /** The host that the inventory makes the leader. */
  readonly leader: string | null;
  /** All hosts of the run that have failed, are held, or could not be checked. */
  readonly inTrouble: readonly Outcome[];
  readonly stack: string | undefined;
  /** Builds a command for the run's stack. */
  readonly command: (name: CommandName, ...words: string[]) => string;
}

/** Returns a condition's step, or undefined if it needs none in this run. */
export type StepRule = (subject: StepSubject) => RunStep | undefined;

/** Returns a step that a person takes by hand, and that a further run has to follow. */
export const fixThenUp = (advice: string, up: FurtherRun = {}): RunStep => ({
  advice,
  effect: "manual",
  up,
  isRunAfterwards: true,
});

export const byHand = (advice: string): RunStep => ({ advice, effect: "manual" });

export const look = (advice: string, command: string): RunStep => ({
  advice,
  effect: "looks",
  command,
});

export const change = (advice: string, how: string | FurtherRun): RunStep => ({
  advice,
  effect: "changes",
  ...(typeof how === "string" ? { command: how } : { up: how }),
});

/** Is the limit of a run on all hosts. */
export const ALL_HOSTS: FurtherRun = { limit: [] };

/** Is the rule of a hold whose reason ends with its remedy. */
export const fixAsReasonSays: StepRule = ({ hosts: [first, ...others], detail }) => {
  const rest = others.length === 0 ? "" : ". Do the same on the other hosts that are listed above";
  return fixThenUp(`Fix ${first}: ${detail}${rest}`);
};

/** Is the rule of a hold that waits for another host. */
export const afterOtherHost: StepRule = ({ names, detail }) => ({
  ...fixThenUp(`Remove what keeps ${names} waiting: ${detail}`),
  isConsequence: true,
});
