/** A standing note asks for no action, and the last `up` has shown it already. Screens only count such notes. Pure. */

import { type Note } from "../../host/notes/note";
import { type Notice } from "../conditions/notice";
import { commandLine } from "../next/commandLine";
import { type RunRecap } from "./commits";
import { type Recap } from "./report";
import { type Caller } from "./steps";

type Notes = Pick<Recap, "notes" | "notices">;

/**
 * Returns the texts of the recap's standing notes. A note is about single hosts, and is new once it has spread to
 * another. A notice is about the fleet.
 * @param remarks the notes and notices of this run, as their sources have marked them
 * @param last the recap of the last `up`
 */
export function findStanding(
  { notes, notices = [] }: Notes,
  remarks: readonly (Note & Pick<Notice, "wasShown">)[],
  last: Partial<Notes> | undefined,
): string[] {
  const background = new Set(remarks.filter((one) => one.isBackground).map(({ text }) => text));
  const wasShown = new Map(remarks.map((one) => [one.text, one.wasShown]));
  const lastHosts = new Map(last?.notes?.map(({ note, hosts }) => [note, new Set(hosts)]));
  return [
    ...notes
      .filter(({ note, hosts }) => hosts.every((host) => lastHosts.get(note)?.has(host)))
      .map(({ note }) => note),
    ...notices.filter((text) => wasShown.get(text) ?? last?.notices?.includes(text)),
  ].filter((text) => background.has(text));
}

export function withoutStanding(recap: RunRecap): RunRecap {
  const { standing = [], notes, notices = [] } = recap;
  return {
    ...recap,
    notes: notes.filter(({ note }) => !standing.includes(note)),
    notices: notices.filter((text) => !standing.includes(text)),
    standing: [],
  };
}

/** Replaces the standing notes with one notice that says where to read them. */
export function foldStanding(recap: RunRecap, caller?: Caller): RunRecap {
  const { length } = recap.standing ?? [];
  if (length === 0) return recap;
  const count = length === 1 ? "1 note is" : `${length} notes are`;
  const where =
    caller?.by === "lab"
      ? "run with P2P_DETAILS=1"
      : commandLine(caller?.by === "fleet" ? caller : {}, "preview", "--details");
  const rest = withoutStanding(recap);
  return {
    ...rest,
    notices: [...(rest.notices ?? []), `${count} unchanged since the last up: ${where}`],
  };
}
