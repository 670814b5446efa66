/**
 * A leader gives out its data only once it has led with a forwarder. This refuses a run that would replace a live leader
 * before that. Holding only the move would not do, because the other daemons would lose the leader that has no forwarder.
 * Example: one edit turns the forwarders on, and names hub-2 in place of hub-1. No host is changed. If hub-1 is down, or
 * with `--leave-data`, the run goes ahead.
 * Rules: components/features/copies/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { flagOf, isSet, LEAVE_DATA } from "../../../fleet/common/overrides";
import { change } from "../../../fleet/conditions/step";
import { commandLine } from "../../../fleet/next/commandLine";
import { asText, renderNext } from "../../../fleet/next/render";
import { stackName } from "../../../fleet/resources/stackRun";
import { type RunStart } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import { isUnattended } from "../../../fleet/settings/unattended";
import { LOG_WIDTH } from "../../../shared/columns";
import { leaderWithoutForwarder } from "../earlyMove";
import { DATA } from "../leftBehind";

/** @throws RunError */
export function refuseEarlyMove(tasks: readonly Task[], start: RunStart): void {
  const { config, plan } = start;
  const to = plan.coordinator;
  if (to === null || config.state !== "present" || plan.failover || isSet(LEAVE_DATA)) return;
  // A pass of repair only continues what a person's run has begun.
  if (isUnattended()) return;
  const from = leaderWithoutForwarder(to, tasks, start);
  if (from === undefined) return;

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
      ...renderNext([{ ...step, or: [anyway] }], asText(LOG_WIDTH)),
    ].join("\n"),
  );
}
