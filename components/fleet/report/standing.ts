/** A standing note asks for no action, and the last `up` has shown it already. Screens only count such notes. Pure. */

import { type Note } from "../../host/notes/note";
import { type RunRecap } from "./commits";
import { type Notice } from "./notice";
import { type Recap } from "./report";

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

/**
 * Replaces the standing notes with one notice that says where to read them.
 * @param outputs the command that prints this stack's outputs; null in a lab, which has none
 */
export function foldStanding(
  recap: RunRecap,
  outputs: string | null = "npx fleet outputs",
): RunRecap {
  const { standing = [], notes, notices = [] } = recap;
  if (standing.length === 0) return recap;
  const count = standing.length === 1 ? "1 note is" : `${standing.length} notes are`;
  const where = outputs === null ? "run with P2P_DETAILS=1" : `${outputs} --format report`;
  return {
    ...recap,
    notes: notes.filter(({ note }) => !standing.includes(note)),
    notices: [
      ...notices.filter((text) => !standing.includes(text)),
      `${count} unchanged since the last up: ${where}`,
    ],
  };
}
