/** The result of a rehearsal, and its text. Pure. */

import { type Fault } from "../../components/ringrift/faults";
import { escapeControls } from "../../hosts/finding";

export interface LinkResult {
  /** The number of its round; null for a link of the whole rehearsal. */
  readonly round: number | null;
  readonly link: string;
  /** A link is `skipped` if an earlier one has failed. */
  readonly state: "ok" | "failed" | "skipped";
  readonly seconds: number;
  /** What was seen, or the cause of the failure. */
  readonly text: string;
  /** The IDs of the checkout's unmended faults at this link, unless it is `ok`. */
  readonly faults: readonly string[];
}

export type FaultResult = Pick<Fault, "id" | "link" | "file" | "consequence" | "edit"> & {
  /** Whether the rehearsal has made the edit in its own copy. */
  readonly applied: boolean;
};

/** Also the JSON. */
export interface Rehearsal {
  readonly ok: boolean;
  /** The rehearsed `ai-service` folder; null for the stand-in. */
  readonly checkout: string | null;
  readonly seconds: number;
  readonly links: readonly LinkResult[];
  readonly faults: readonly FaultResult[];
  /** What was made small or overruled. */
  readonly smaller: readonly string[];
}

const FASTER =
  "Copies and failover have shorter intervals, and hosts hide this machine's load and memory.";

/** What hosts.ts, rehearsal_jobs.py and rehearsal_modules.py change. */
export const SMALLER = {
  standIn: ["The programs are the lab's stand-ins, and play one game in a round.", FASTER],
  real: [
    "One selfplay job of a round plays 8 random games of hex8 for two. All other selfplay waits, and tournaments fail.",
    "An export needs 8 games in place of 50, and waits for new games.",
    "A worker asks for one training in a round, once it has the new file. It trains on two batches of 16, on the CPU.",
    "Evaluations and the match against the champion load their models, but no game is played: a candidate wins 90 % against baselines, and 70 % against the champion. The team's code builds the results.",
    "The promotion's gates for quality, stability and velocity, and its cooldown, are overruled.",
    FASTER,
  ],
} as const;

const duration = (seconds: number): string =>
  `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;

export function renderLink({ round, link, state, seconds, text, faults }: LinkResult): string {
  const word = { ok: "ok", failed: "FAILED", skipped: "skipped" }[state];
  const name = round === null ? link : `${round}. ${link}`;
  const time = state === "skipped" ? "" : duration(seconds);
  const edits = faults.length === 0 ? "" : `; edits: ${faults.join(", ")}`;
  return `${word.padEnd(8)}${name.padEnd(25)}${time.padStart(5)}  ${escapeControls(text)}${edits}`;
}

function renderFaults(faults: readonly FaultResult[]): string[] {
  const applied = faults.filter((fault) => fault.applied).map(({ id }) => id);
  const open = faults.filter((fault) => !fault.applied);
  const lines = open.map(({ id, file, edit }) => `  ${id} (${file}): ${edit}`);
  return [
    ...(applied.length === 0 ? [] : ["", `Edits made in the lab's copy: ${applied.join(", ")}.`]),
    ...(open.length === 0
      ? []
      : [
          "",
          "The checkout needs these edits; --edit tries them, and --patch prints them:",
          ...lines,
        ]),
  ];
}

export function renderRehearsal({ ok, seconds, links, faults, smaller }: Rehearsal): string {
  const broken = links.filter(({ state }) => state === "failed").map(({ link }) => link);
  const verdict = ok ? "The round works" : `The rehearsal has failed at: ${broken.join(", ")}`;
  const lines = [
    `${verdict} (${duration(seconds)} minutes in all).`,
    "",
    ...links.map(renderLink),
    ...renderFaults(faults),
    "",
    "Made small or overruled:",
    ...smaller.map((line) => `  ${line}`),
  ];
  return `${lines.join("\n")}\n`;
}
