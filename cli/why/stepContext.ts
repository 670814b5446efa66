/** Holds what every step of `fleet why` and `fleet status` is made from, and builds the commands that they share. Pure. */

import {
  commandLine,
  type CommandName,
  type CommandScope,
} from "../../components/fleet/next/commandLine";
import { type NextStep, type Urgency } from "../../components/fleet/next/nextStep";
import { trainingOf } from "../../components/host/facts/jobs";
import { hostList } from "../../components/shared/hostList";
import { type FleetCode, isPinUnwanted } from "../health/code";
import { type FleetObservation } from "../health/explain";

const SHOWN_HOSTS = 3;

export interface StepScope extends Pick<CommandScope, "stack" | "file"> {
  /** In a fleet with several stacks, the one with the voters and the leader. */
  readonly votersStack?: string | undefined;
  /** Another stack deploys the host, so this stack's pin and deploys say nothing about it. */
  readonly isOfOtherStack?: boolean;
}

export interface StepContext extends StepScope {
  readonly observation: FleetObservation;
  readonly code: FleetCode | undefined;
  /** The hosts that the step is about. A command that takes one host gets the first. */
  readonly hosts: readonly string[];
  /** Matches these hosts and no others. */
  readonly limit: string;
}

/** A step before it has its urgency. It always has a command, because the JSON of `fleet why` promises one. */
export interface DraftStep extends Omit<NextStep, "urgency"> {
  readonly command: string;
  /** @default by the host's role and state */
  readonly urgency?: Urgency;
  /** Nothing has to be done, so no screen shows the step. */
  readonly isOptional?: true;
}

export type RankedStep = DraftStep & NextStep;

const withEffect =
  (effect: NextStep["effect"]) =>
  (advice: string, command: string): DraftStep => ({ effect, advice, command });

export const look = withEffect("looks");
export const change = withEffect("changes");
export const byHand = withEffect("manual");
export const optional = (remedy: DraftStep): DraftStep => ({ ...remedy, isOptional: true });

export const namesIn = ({ hosts }: StepContext): string => hostList(hosts, SHOWN_HOSTS);

export const codeIn = ({ code, isOfOtherStack }: StepContext): FleetCode | undefined =>
  isOfOtherStack ? undefined : code;

export const inVotersStack = (context: StepContext): StepContext => ({
  ...context,
  stack: context.votersStack ?? context.stack,
});

export function onHost(context: StepContext, name: CommandName, ...words: string[]): string {
  return commandLine(
    { stack: context.stack, file: context.file },
    name,
    ...context.hosts.slice(0, 1),
    ...words,
  );
}

export function onFleet(
  { stack, file }: StepContext,
  name: CommandName,
  ...words: string[]
): string {
  return commandLine({ stack, file }, name, ...words);
}

/** Returns the scope of a command that is to refuse if somebody deploys before it is typed. */
export function scopeOfDeploy(context: StepContext): CommandScope {
  const { stack, file, hosts, limit } = context;
  const deployId = codeIn(context)?.deploys.fleet.lastOfVoters?.id;
  return { stack, file, deployId, limit: hosts.length > 0 ? [limit] : [] };
}

/** Returns the run that converges the hosts, or the fleet. It names the voters' commit if `up` would ship an unwanted one. */
export function runCommand(context: StepContext, ...flags: string[]): string {
  const code = codeIn(context);
  return code?.commit && isPinUnwanted(code)
    ? commandLine(scopeOfDeploy(context), "deploy", code.commit, ...flags)
    : commandLine(scopeOfDeploy(context), "up", ...flags);
}

export const areAllTraining = ({ hosts, observation }: StepContext): boolean =>
  hosts.every((name) => trainingOf(observation.facts.get(name)).length > 0);

/**
 * Returns the step that restarts the hosts' daemons. `fleet restart` leaves out a host that trains, and such a host
 * claims its next job at once, so hosts that all train are drained first.
 * @param purpose a clause such as `because it hangs`
 */
export function restartStep(context: StepContext, purpose: string): DraftStep {
  const { hosts, limit, observation } = context;
  const advice = `restart the daemon on ${namesIn(context)} ${purpose}`;
  const restart = onFleet(context, "restart", limit);
  if (!areAllTraining(context)) return change(advice, restart);
  const working = hosts.filter((name) => !observation.facts.get(name)?.drain);
  const resume = working.length > 0 ? [onFleet(context, "drain", working.join(), "--end")] : [];
  const commands = [onFleet(context, "drain", limit), restart, ...resume];
  return change(`once the training has ended, ${advice}`, commands.join(" && "));
}
