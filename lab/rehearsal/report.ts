/** The result of a rehearsal, and its text. Pure. */

import {
  type AdvisedEdits,
  adviceFor,
  countDiagnosed,
  idsOf,
  MEND_TOGETHER,
  whyUnmended,
} from "../../components/ringrift/advice";
import { type Fault } from "../../components/ringrift/faults";
import { escapeControls } from "../../hosts/finding";

export interface LinkResult {
  /** The number of its round; null for a link of the whole rehearsal. */
  readonly round: number | null;
  readonly link: string;
  /** A link is `skipped` if an earlier one has failed, and `bridged` if the rehearsal has gone on without it. */
  readonly state: "ok" | "bridged" | "failed" | "skipped";
  readonly seconds: number;
  /** What was seen, or the cause of the failure. */
  readonly text: string;
  /** The IDs of the checkout's unmended faults at this link, unless it is `ok`. */
  readonly faults: readonly string[];
}

export type FaultResult = Pick<Fault, "id" | "link" | "file" | "consequence"> & {
  /** The edit, or why none is advised. */
  readonly edit: string;
  /** Whether the rehearsal has made the edit in its own copy. */
  readonly applied: boolean;
};

/** Also the JSON. */
export interface Rehearsal {
  /** Whether the exit code is 0. Links may be bridged all the same. */
  readonly ok: boolean;
  /** The rehearsed `ai-service` folder; null for the stand-in. */
  readonly checkout: string | null;
  readonly seconds: number;
  readonly links: readonly LinkResult[];
  readonly faults: readonly FaultResult[];
  /** What was replaced, made small or overruled. */
  readonly smaller: readonly string[];
}

const SURROUNDINGS = [
  "Copies and failover have shorter intervals. Hosts hide this machine's load and memory, and the GPU is faked.",
  "The providers' commands and APIs, and so S3, are mocks with invented keys.",
  "Where a promotion is bridged, the rehearsal copies the candidate over the champion, and writes its checksum.",
  "With --fill-disk, the disks are shrunk and filled with one file, and a copy of the round's games stands for the canonical ones.",
];

/** What hosts.ts, rehearsal_jobs.py and rehearsal_modules.py change. */
export const SMALLER = {
  standIn: [
    "The programs are the lab's stand-ins, and play one game in a round. A training waits for the new file.",
    ...SURROUNDINGS,
  ],
  real: [
    "The real selfplay program never runs. In its place, one job of a round plays 8 random games of hex8 for two with run_self_play_soak.py. All other selfplay waits, and tournaments fail.",
    "An export needs 8 games in place of 50, and waits for new games. The exports of all other configurations are made to fail.",
    "Workers get only some kinds of job: the container asks for one selfplay and one training in a round, and the others only for evaluations.",
    "A training waits for the new file, and runs one epoch of two batches of 16, on one thread of the CPU. A long training sleeps first.",
    "Evaluations and the match against the champion load their models, but no game is played. The file's name decides: a candidate wins 90 % against baselines, and 70 % against the champion.",
    "The promotion's gates for quality, stability and velocity, and its cooldown, are overruled.",
    "Your other scripts run at the lowest priority, and the daemons get longer to start.",
    ...SURROUNDINGS,
  ],
} as const;

/** @param isEdited with `--edit`, a bridged link is no failure, because no edit of ours is left to try */
export function hasPassed(links: readonly LinkResult[], isEdited: boolean): boolean {
  return links.every(({ state }) => state === "ok" || (isEdited && state === "bridged"));
}

export function describeFault(
  fault: Fault,
  { withheld }: AdvisedEdits,
  applied: boolean,
): FaultResult {
  const { id, link, file, consequence } = fault;
  const edit = idsOf(withheld).includes(id)
    ? `For now, ${whyUnmended([fault])}.`
    : (fault.edit?.text ?? `None is offered: ${MEND_TOGETHER}`);
  return { id, link, file, consequence, edit, applied };
}

const duration = (seconds: number): string =>
  `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;

export function renderLink({ round, link, state, seconds, text, faults }: LinkResult): string {
  const word = state === "failed" ? "FAILED" : state;
  const name = round === null ? link : `${round}. ${link}`;
  const time = state === "skipped" ? "" : duration(seconds);
  const known = faults.length === 0 ? "" : `; known faults: ${faults.join(", ")}`;
  return `${word.padEnd(8)}${name.padEnd(25)}${time.padStart(5)}  ${escapeControls(text)}${known}`;
}

/** Returns a sentence each for the withheld edits and the diagnosis, where they apply. */
export function renderCautions({ withheld, diagnosed }: AdvisedEdits): string[] {
  return [
    ...(withheld.length > 0 ? [`In your own code, ${whyUnmended(withheld)}.`] : []),
    ...(diagnosed.length > 0
      ? [`The checkout has ${countDiagnosed(diagnosed)}; ${MEND_TOGETHER}`]
      : []),
  ];
}

function renderFaults({ faults }: Rehearsal): string[] {
  const advice = adviceFor(idsOf(faults));
  const applied = idsOf(faults.filter((fault) => fault.applied));
  const open = advice.edits.filter(({ id }) => !applied.includes(id));
  const lines = [
    ...(applied.length > 0 ? [`Edits made in the lab's copy: ${applied.join(", ")}.`] : []),
    ...(open.length > 0
      ? ["The checkout needs these edits; --edit tries them, and --patch prints them:"]
      : []),
    ...open.map(({ id, file, edit }) => `  ${id} (${file}): ${edit.text}`),
    ...renderCautions(advice),
  ];
  return lines.length > 0 ? ["", ...lines] : [];
}

function verdictOf(links: readonly LinkResult[]): string {
  const named = (wanted: LinkResult["state"]): string[] => [
    ...new Set(links.filter(({ state }) => state === wanted).map(({ link }) => link)),
  ];
  const [broken, bridged] = [named("failed"), named("bridged")];
  if (broken.length > 0) return `The rehearsal has failed at: ${broken.join(", ")}`;
  const gap = bridged.length > 0 ? `, but ${bridged.join(" and ")} had to be bridged` : "";
  return `Jobs run and files move${gap}`;
}

export function renderRehearsal(rehearsal: Rehearsal): string {
  const { seconds, links, smaller } = rehearsal;
  const lines = [
    `${verdictOf(links)} (${duration(seconds)} minutes in all).`,
    "",
    ...links.map(renderLink),
    ...renderFaults(rehearsal),
    "",
    "A rehearsal cannot show that the better model wins. It replaces or overrules this:",
    ...smaller.map((line) => `  ${line}`),
  ];
  return `${lines.join("\n")}\n`;
}
