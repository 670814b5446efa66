/**
 * A rollback may leave hosts that have not gone back. This chooses the steps that finish it. Pure.
 * Example: w2 has no release of A to return to, so the step is a run that gives it A.
 * Rules: docs/operate/releases.md#rollback
 */

import { look, change, byHand } from "../../components/fleet/conditions/step";
import { endedTrials } from "../../components/fleet/deploys/trials";
import { commandLine, type CommandScope } from "../../components/fleet/next/commandLine";
import { type NextStep } from "../../components/fleet/next/nextStep";
import { minute } from "../../components/fleet/report/text";
import { groupBy } from "../../components/shared/groupBy";
import { hostList } from "../../components/shared/hostList";
import { type MacResult, macStep } from "../shared/mac/turn";
import { type Reached } from "../shared/restarts/hostSelection";
import { hostSteps, isFinished, nameHosts, type Operation } from "../shared/restarts/hostSteps";
import { changesCommit, describeMove, moveOf } from "../shared/restarts/rollbackPlan";
import { type RollbackPlan } from "../shared/restarts/rollbackSteps";

const SHOWN_HOSTS = 6;

/** One matter, as a screen shows it and as JSON has it. */
export interface Advice {
  readonly steps: readonly NextStep[];
  /** The entries of `advice` in JSON. Scripts read them, so they keep their wording. */
  readonly entries: readonly string[];
}

/** Says where a rollback stands. */
export interface Aftermath {
  readonly plan: RollbackPlan;
  readonly results: readonly MacResult[];
  readonly operation: Operation;
  /** The stack's `p2p:limit`, or that of the command. */
  readonly limit: readonly string[];
  /** The commit that a run has to ship. It is undefined if the operator has to restore the settings first. */
  readonly commit: string | undefined;
  /** True if the stack's file has that commit now. Only then is a plain run safe. */
  readonly isPinned: boolean;
  /** True if the rollback has paused repair and failover. */
  readonly isPaused: boolean;
  /** Too few hosts have recorded that pause, so a pass may not see it. */
  readonly lacksPause?: true;
}

export const asked = (step: NextStep, advice = step.advice): Advice => ({
  steps: [step],
  entries: [step.command ? `${advice}: ${step.command}` : `${advice}.`],
});

/** Returns whether the host goes back by itself, or by a Mac's printed command. */
export const isOnItsWay = (one: MacResult): boolean => one.isArmed === true || "command" in one;

/** Returns the hosts that lack the release, or have failed to go back to it. */
export const hostsForRun = ({ steps }: RollbackPlan, results: readonly MacResult[]): string[] =>
  results
    .flatMap(({ host, needsRun }) => (needsRun || steps.get(host)?.kind === "run" ? host : []))
    .sort();

const scopeOf = ({ operation, plan }: Aftermath, limit: readonly string[]): CommandScope => ({
  ...operation.scope,
  limit,
  deployId: plan.id,
});

/** Says which commands would take the hosts back, after a rollback that has found nothing to do. */
export function adviceWithoutMove(hosts: readonly Reached[], after: Aftermath): Advice {
  const scope = scopeOf(after, []);
  const possible = (after.plan.rollback ? [] : hosts).flatMap(({ host: { name }, facts }) => {
    const move = moveOf(facts);
    if (!move) return [];
    return { name, way: changesCommit(move) ? describeMove(move) : "to the previous settings" };
  });
  const offers = groupBy(
    possible,
    ({ way }) => way,
    ([{ way }], alike) =>
      change(`To go back ${way}`, commandLine(scope, "rollback", ...alike.map(({ name }) => name))),
  );
  const deploy = commandLine({ stack: scope.stack }, "deploy", "COMMIT");
  const any = byHand("To ship any earlier commit", deploy);
  const [first = any, ...or] = [...offers, any];
  return {
    steps: [{ ...first, or, urgency: after.plan.rollback ? "later" : "code" }],
    entries: [
      "Nothing was rolled back.",
      ...[first, ...or].map(({ advice, command }) => `${advice}: ${command}`),
    ],
  };
}

/** Names the run that gives the hosts the release to which the fleet has gone back. */
export function adviceForRun(words: string, names: readonly string[], after: Aftermath): Advice[] {
  if (names.length === 0) return [];
  const { commit, operation, results } = after;
  const [shown, stored] = [nameHosts(names, operation.leader), hostList(names, SHOWN_HOSTS)];
  const urgency = names.includes(operation.leader ?? "") ? "leader" : "code";
  if (commit === undefined) {
    const rest = ", restore the settings first, and then apply them with a run";
    const advice = `${words} ${shown}${rest}`;
    return [asked(byHand(advice, undefined, "code"), `${words} ${stored}${rest}`)];
  }
  const command = commandLine(scopeOf(after, names), "deploy", commit);
  const step = change(`${words} ${shown}`, command, urgency);
  const hasCrashed = results.some(({ host, wasTried }) => wasTried && names.includes(host));
  // The old code has run and failed there, so a run fails too until somebody has removed the cause.
  const advice = `Once the earlier release can run, finish the rollback on ${shown}`;
  return [asked(hasCrashed ? byHand(advice, command) : step, `${words} ${stored}`)];
}

/** Advises on the hosts that have not gone back, and need no run for that. */
export function adviceForOpenHosts(after: Aftermath): Advice {
  const { plan, results, operation, limit } = after;
  const lacking = hostsForRun(plan, results);
  const unfinished = results.filter((one) => !isOnItsWay(one) && !isFinished(one));
  const open = unfinished.filter(({ host }) => !lacking.includes(host));
  const crashed = unfinished.filter(({ wasTried }) => wasTried);
  const names = open
    .flatMap(({ host, cause }) => (plan.rollback || cause === "switched" ? host : []))
    .sort();
  const again = plan.rollback
    ? commandLine(scopeOf(after, limit), "rollback")
    : operation.again(names);
  return {
    steps: [
      ...results.flatMap((one) => macStep("roll back", one, operation.leader)),
      ...afterCrash(crashed, operation),
      ...hostSteps(
        open.filter((one) => !crashed.includes(one)),
        operation,
      ),
    ],
    entries:
      names.length > 0 ? [`To try again later on ${hostList(names, SHOWN_HOSTS)}: ${again}`] : [],
  };
}

/** The earlier release was not healthy on these hosts, so another attempt would fail too. */
function afterCrash([first]: readonly MacResult[], { scope, leader }: Operation): NextStep[] {
  if (!first) return [];
  const advice = `To see why the earlier release has failed on ${first.host}`;
  const fix = change(
    "if the old code cannot run any more, ship a fix instead",
    commandLine(scope, "deploy", "COMMIT"),
  );
  const step = look(
    advice,
    commandLine(scope, "logs", first.host),
    first.host === leader ? "leader" : "code",
  );
  return [{ ...step, or: [fix] }];
}

/** Names the run that updates the hosts on an older release, and the one that lets repair go on. */
export function adviceForFleet(after: Aftermath): Advice[] {
  const { plan, results, operation, limit, commit, isPinned, isPaused } = after;
  const lacking = hostsForRun(plan, results);
  const behind = results.flatMap(({ host }) => {
    const step = plan.steps.get(host);
    return step && "isBehind" in step && step.isBehind && !lacking.includes(host) ? host : [];
  });
  const names = plan.rollback ? behind.sort() : [];
  const alsoTo = "To bring that release also to";
  const up = commandLine({ ...operation.scope, limit }, "up");
  const ended = endedTrials(plan.deploys, commit);
  const updates = isPinned
    ? [asked(change(`${alsoTo} ${hostList(names, SHOWN_HOSTS)}${ended}`, up))]
    : adviceForRun(alsoTo, names, after);
  // These hosts run no withdrawn code, so they can wait until the others have gone back.
  const [update] = names.length > 0 ? updates : [];
  const steps = (update?.steps ?? []).map((step): NextStep => ({ ...step, urgency: "later" }));
  const entries = update?.entries ?? [];
  if (!isPaused) return [{ steps, entries }];

  const paused = after.lacksPause
    ? "Automatic repair and failover could not be paused, but stop once they reach a voter that was rolled back"
    : "Automatic repair and failover are suspended";
  const onAll = commandLine(operation.scope, "up");
  const isOneRun = steps[0]?.command === onAll;
  const resume =
    isPinned && commit !== undefined
      ? change(
          `${paused}. ${isOneRun ? `${steps[0]?.advice}, and to resume them` : `To resume them${ended}`}`,
          onAll,
          "later",
        )
      : byHand(
          `${paused}. Once the stack's settings agree with the rollback, resume them${ended}`,
          onAll,
          "later",
        );
  return [{ steps: [...(isOneRun ? [] : steps), { ...resume, isAlwaysShown: true }], entries }];
}

/** Names the way round the workers whose later deploy has narrowed the rollback. */
export function adviceForVoters({ plan, operation }: Aftermath): Advice[] {
  const last = plan.deploys.fleet.lastOfVoters;
  if (!plan.rollback?.ofWorkers || last?.action !== "up") return [];
  const advice = `To take back the voters' deploy of ${minute(last.id)}`;
  const command = commandLine({ ...operation.scope, deployId: last.id }, "rollback");
  return [asked(byHand(`${advice}, if you meant that one`, command, "later"), advice)];
}
