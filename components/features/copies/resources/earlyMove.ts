/**
 * A leader gives out its data only once it has led with a forwarder. This refuses a run that would replace a live leader
 * before that. Holding only the move would not do, because the other daemons would lose the leader that has no forwarder.
 * Example: one edit turns the forwarders on, and names hub-2 in place of hub-1. No host is changed. If hub-1 is down, or
 * with `--leave-data`, the run goes ahead.
 * Rules: components/features/copies/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { isGone } from "../../../../hosts/plan/action";
import { flagOf, isSet, LEAVE_DATA } from "../../../fleet/common/overrides";
import { change } from "../../../fleet/conditions/step";
import { hasStarter } from "../../../fleet/leader/part";
import { commandLine } from "../../../fleet/next/commandLine";
import { asText, renderNext } from "../../../fleet/next/render";
import { stackName } from "../../../fleet/resources/stackRun";
import { type RunStart } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import { isUnattended } from "../../../fleet/settings/unattended";
import { assignLeader } from "../../../fleet/state/leader";
import { isSeenLeading, leads } from "../../../fleet/voters/leadership";
import { trustedFactsAmong } from "../../../fleet/voters/trustedFacts";
import { DATA } from "../leftBehind";

const WIDTH = 96;

/** @throws RunError */
export function refuseEarlyMove(tasks: readonly Task[], start: RunStart): void {
  const { config, plan, shardPlan, previous } = start;
  const to = plan.coordinator;
  if (to === null || config.state !== "present" || plan.failover || isSet(LEAVE_DATA)) return;
  // A pass of repair only continues what a person's run has begun.
  if (isUnattended()) return;
  const seen = new Map(tasks.map(({ name, facts }) => [name, facts]));
  const trustedFacts = trustedFactsAmong(shardPlan, tasks);
  const isLeading = (name: string): boolean =>
    seen.get(name) ? leads(name, seen.get(name)) : isSeenLeading(name, trustedFacts);
  // A stack that has lost its state remembers no leader, but the probe finds it.
  const found = tasks.flatMap(({ name, handover, facts }) =>
    handover === "from" && !facts?.paths ? name : [],
  );
  // The stack learns of a forwarder only in a run that finds the leader in order, which may not have happened yet.
  const isInstalledSince = (name: string): boolean =>
    seen.get(name)
      ? hasStarter(seen.get(name))
      : [...trustedFacts.values()].some((facts) => facts?.paths?.watched[name]?.up.length);
  // A leader that took over from one with a forwarder has had its own, even if its release failed in that run.
  const hadForwarders = previous.leader?.movedFrom.some(({ stepsDown }) => stepsDown);
  const remembered = assignLeader(to, previous.leader).pending.flatMap(({ host, stepsDown }) =>
    stepsDown || hadForwarders || isInstalledSince(host) ? [] : host,
  );
  const from = [...found, ...remembered].find(
    (name) => isLeading(name) && !seen.get(name)?.oldDaemon && !isGone(plan.hosts.get(name)),
  );
  if (from === undefined || isLeading(to)) return;

  const scope = { stack: stackName() };
  const step = change(
    `let ${from} lead until a run has restarted it with its forwarder, and choose ${to} again afterwards`,
    commandLine(scope, "leader", from, "--write"),
  );
  const anyway = {
    advice: `move the lead now, and leave ${DATA} on ${from}`,
    command: commandLine(scope, "up", flagOf(LEAVE_DATA)),
  };
  throw new pulumi.RunError(
    [
      `Fleet: red (the daemon of ${from} has no forwarder yet to give its data to ${to}, so no host is changed)`,
      ...renderNext([{ ...step, or: [anyway] }], asText(WIDTH)),
    ].join("\n"),
  );
}
