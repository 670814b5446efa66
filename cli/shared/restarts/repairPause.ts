/**
 * Pauses and resumes `fleet repair` on all machines that run it, by a record on the hosts.
 * Example: Before working on w1 by hand, an operator runs `fleet repair --pause`. Two of three voters store the record,
 * which is enough. With only one, the command fails, because a pass might not see the pause.
 * Rules: components/features/repair/README.md
 */

import {
  recordHostsOf,
  readRecords,
  timeAfter,
  writeRecord,
} from "../../../components/features/repair/records";
import { operatorName } from "../../../components/fleet/settings/operator";
import { NETWORK } from "../stack/mistakes";
import { HostSelection } from "./hostSelection";
import { type RepairOptions } from "./repairOptions";

export const recordHostsIn = ({ shardPlan, settings }: HostSelection) =>
  recordHostsOf(shardPlan, settings.monitoring?.hosts);

export async function setPause({ stack, json, pause = false }: RepairOptions): Promise<void> {
  const fleet = HostSelection.open([], { stack }, NETWORK);
  if (!fleet) return;
  const recordHosts = recordHostsIn(fleet);
  const former = (await readRecords(recordHosts))?.pause;
  const record = { at: timeAfter(former), operator: operatorName(), isPaused: pause };
  const { hosts, missed, isRecorded } = await writeRecord(recordHosts, {
    kind: "pause",
    ...record,
  });
  const paused = isRecorded ? pause : !pause && former?.isPaused === true;
  const done = pause
    ? "Repair is paused; a pass that has begun finishes. To go on: npx fleet repair --resume"
    : "The pause is over. A pause by fleet rollback lasts until the next confirmed up.";
  if (json) process.stdout.write(`${JSON.stringify({ paused, hosts, missed }, null, 2)}\n`);
  else if (isRecorded) process.stdout.write(`${done}\n`);
  if (isRecorded) return;
  process.stderr.write(
    `fleet: a pass may not learn of this, because it ${unrecordedOn(missed)}\n  try again${pause ? ", or stop the timer" : ""}\n`,
  );
  process.exitCode = 1;
}

/**
 * Pauses repair before the first host is rolled back, so that no pass works against it. A failure stops no rollback.
 * @returns whether a pass will see the pause
 */
export async function pauseForRollback(fleet: HostSelection): Promise<boolean> {
  const recordHosts = recordHostsIn(fleet);
  const at = timeAfter((await readRecords(recordHosts))?.rollback);
  const record = { kind: "rollback", at, operator: operatorName() } as const;
  const { missed, isRecorded } = await writeRecord(recordHosts, record);
  process.stderr.write(
    isRecorded
      ? "fleet repair is paused until the next confirmed up\n"
      : `warning: fleet repair could not be paused, because the pause ${unrecordedOn(missed)}. The rollback goes on without the pause. A pass pauses once it reaches a voter that was rolled back; to be sure, stop its timer\n`,
  );
  return isRecorded;
}

const unrecordedOn = (missed: readonly string[]): string =>
  `could not be recorded on ${missed.join(", ") || "any host"}`;
