/** Chooses the steps with which `fleet destroy` ends. Pure. */

import { END_JOBS, flagOf, WAIT_FOR_JOBS } from "../../components/fleet/common/overrides";
import { removeForeign } from "../../components/fleet/conditions/hostStep";
import { change, byHand } from "../../components/fleet/conditions/step";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type Action, type NextStep } from "../../components/fleet/next/nextStep";
import { hostList } from "../../components/shared/hostList";
import { shellWord } from "../../hosts/shellWord";
import { type DestroyPlan, trainersIn } from "./plan";

const SHOWN_HOSTS = 6;

export interface DestroyCall {
  /** As given with `--stack`. */
  readonly stack: string | undefined;
  /** The name by which Pulumi knows the stack. */
  readonly pulumiStack: string;
  /** The overrides that the command was given. */
  readonly overrides: readonly string[];
}

/** Returns the same command again. @param forJobs replaces the way in which it has dealt with jobs */
function again({ stack, overrides }: DestroyCall, forJobs?: string): string {
  const variables = overrides.filter((one) => !forJobs || ![WAIT_FOR_JOBS, END_JOBS].includes(one));
  const scope = { stack, overrides: { variables, limit: [] } };
  return commandLine(scope, "destroy", ...(forJobs ? [flagOf(forJobs)] : []));
}

const restore = ({ stack, pulumiStack }: DestroyCall): string =>
  `pulumi config set p2p:state present --stack ${shellWord(pulumiStack)} && ${commandLine({ stack }, "up")}`;

const endJobs = (invocation: DestroyCall): Action =>
  change("to end the jobs, which are then lost", again(invocation, END_JOBS));

/**
 * Returns the way to keep the fleet, if the command has begun to change it.
 * @param drained the hosts that it may have drained
 */
export function keepFleet(
  invocation: DestroyCall,
  drained: readonly string[],
  isAbsent: boolean,
): Action[] {
  const commands = [
    ...(isAbsent ? [restore(invocation)] : []),
    ...(drained.length > 0
      ? [commandLine({ stack: invocation.stack }, "drain", ...drained, "--end")]
      : []),
  ];
  // The drains have to end even if the run fails on some host.
  return commands.length > 0 ? [{ advice: "to keep the fleet", command: commands.join("; ") }] : [];
}

/** Returns the step past what keeps the command from going on. A wait alone would be refused while more is in the way. */
export function pastObstacles(
  plan: DestroyPlan,
  invocation: DestroyCall,
  keep: readonly Action[],
): NextStep {
  const hasJobs = trainersIn(plan).length > 0;
  const command = again(invocation, hasJobs ? WAIT_FOR_JOBS : undefined);
  const others = plan.obstacles.filter(({ kind }) => kind !== "deferred");
  if (hasJobs && others.length + plan.failures.length === 0) {
    const advice = "To let the jobs finish first, for up to a day";
    return { ...change(advice, command, "fleet"), or: [endJobs(invocation), ...keep] };
  }
  const foreign = others.flatMap(({ hasOtherOwner, hosts }) => (hasOtherOwner ? hosts : []));
  if (foreign.length > 0) {
    const remove = `${removeForeign(hostList(foreign, SHOWN_HOSTS))}. Then go on`;
    return { ...byHand(remove, command, "fleet"), or: keep };
  }
  const silent = others.flatMap(({ kind, hosts }) =>
    kind === "unreachable" || kind === "untrusted" ? hosts : [],
  );
  const advice =
    silent.length > 0
      ? `Make ${hostList(silent, SHOWN_HOSTS)} reachable. If a machine is gone for good, write status: terminated in its entry instead. Then go on`
      : "Remove the cause that is named above, and then go on";
  return { ...byHand(advice, command, "fleet"), or: keep };
}

/** Returns the step after the wait for jobs was interrupted, or has reached its limit. */
export function waitAgain(invocation: DestroyCall, keep: readonly Action[]): NextStep {
  const or = [endJobs(invocation), ...keep];
  return { ...change("To wait again", again(invocation), "fleet"), or };
}

/** Returns the steps for what stays. No later command reminds anybody of it, so they always show. */
export function forLeftovers(
  { untouched, stays }: DestroyPlan,
  invocation: DestroyCall,
): NextStep[] {
  const hosts = hostList(
    untouched.flatMap((one) => one.hosts),
    SHOWN_HOSTS,
  );
  const uninstall = `Our software may be left on ${hosts}. To remove it from a host on which runs get root, start the machine, set status: retired, and run`;
  const rest = 'Go through "This stays" above, and remove what you no longer need as its line says';
  return [
    ...(untouched.length > 0 ? [byHand(uninstall, again(invocation))] : []),
    ...(stays.length > 0 ? [byHand(rest)] : []),
  ].map((step) => ({ ...step, isAlwaysShown: true }));
}

export function pushAbsent(file: string, invocation: DestroyCall): NextStep {
  const advice = `Commit and push ${file}. Until then, an up from another checkout installs the fleet again`;
  const or = [change("to begin anew", restore(invocation))];
  return { ...byHand(advice, undefined, "code"), isAlwaysShown: true, or };
}
