/** Pauses the passes of all machines, by a note on the hosts. */

import { keepersOf, readNotes, timeAfter, writeNote } from "../../components/features/repair/notes";
import { operatorName } from "../../components/fleet/operator";
import { HostSelection } from "../operate/hostSelection";
import { NETWORK } from "../stack/mistakes";
import { type RepairOptions } from "./options";

export const keepersIn = ({ shardPlan, settings }: HostSelection) =>
  keepersOf(shardPlan, settings.monitoring?.hosts);

export async function setPause({ stack, json, pause = false }: RepairOptions): Promise<void> {
  const fleet = HostSelection.open([], { stack }, NETWORK);
  if (!fleet) return;
  const keepers = keepersIn(fleet);
  const at = timeAfter((await readNotes(keepers))?.pause);
  const operator = operatorName();
  const hosts = await writeNote(keepers, { kind: "pause", at, operator, isPaused: pause });
  const missed = keepers.map(({ name }) => name).filter((name) => !hosts.includes(name));
  // A pass may reach other hosts than this machine does.
  const isRecorded = hosts.length > missed.length;
  const done = pause
    ? "Repair is paused; a pass that has begun finishes. To go on: npx fleet repair --resume"
    : "The pause is over. A pause by fleet rollback lasts until the next confirmed up.";
  if (json) process.stdout.write(`${JSON.stringify({ paused: pause, hosts, missed }, null, 2)}\n`);
  else if (isRecorded) process.stdout.write(`${done}\n`);
  if (isRecorded) return;
  process.stderr.write(
    `fleet: a pass may not learn of this, because it could not be recorded on ${missed.join(", ") || "any host"}\n  try again${pause ? ", or stop the timer" : ""}\n`,
  );
  process.exitCode = 1;
}

/** Before the first host is rolled back, so that no pass works against it. */
export async function pauseForRollback(fleet: HostSelection): Promise<void> {
  const keepers = keepersIn(fleet);
  const at = timeAfter((await readNotes(keepers))?.rollback);
  const hosts = await writeNote(keepers, { kind: "rollback", at, operator: operatorName() });
  process.stderr.write(
    hosts.length > 0
      ? "fleet repair is paused until the next confirmed up\n"
      : "warning: fleet repair could not be paused; it pauses once it reaches a host that was rolled back\n",
  );
}
