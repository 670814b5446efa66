/** Decides the order in which CI offers the long test files to its workers. */

import { createHash } from "node:crypto";

export type Group = "core" | "edited" | "rest";

export interface TimedFile {
  /** The path is relative to the project's root. */
  readonly file: string;
  /** The file took this long when its duration was recorded. */
  readonly seconds: number;
}

export interface Turn extends TimedFile {
  readonly group: Group;
}

export interface History {
  /** Recent commits have edited these files. The latest edit comes first. */
  readonly edited: readonly string[];
  /** This number stands for the commit, and decides where the rotation begins. */
  readonly position: number;
}

/** Multiples of this fraction spread evenly over a circle, so consecutive commits begin far apart. */
const GOLDEN_STEP = (Math.sqrt(5) - 1) / 2;

const digestOf = (file: string): number =>
  createHash("sha256").update(file).digest().readUInt32BE();

/**
 * Returns the turns of the core, of the edited files, and of the rest. An edited file also keeps its turn among the
 * rest, in case it does not fit at first.
 */
export function orderTurns(
  files: readonly TimedFile[],
  core: readonly string[],
  { edited, position }: History,
): Turn[] {
  const missing = core.filter((name) => !files.some(({ file }) => file === name));
  if (missing.length > 0)
    throw new Error(`test/schedule/core.json names missing test files: ${missing.join(", ")}`);
  const always = files.filter(({ file }) => core.includes(file));
  const others = files.filter(({ file }) => !core.includes(file));
  const recent = edited.flatMap((name) => others.filter(({ file }) => file === name));
  const inGroup = (group: Group) => (one: TimedFile) => ({ ...one, group });
  return [
    ...always.sort((a, b) => b.seconds - a.seconds).map(inGroup("core")),
    ...recent.map(inGroup("edited")),
    ...rotate(others, position).map(inGroup("rest")),
  ];
}

/** The files form a circle, on which each is as wide as its duration. Their digests mix labs with lighter tests. */
function rotate(files: readonly TimedFile[], position: number): TimedFile[] {
  const circle = files
    .map((one) => ({ one, digest: digestOf(one.file) }))
    .sort((a, b) => a.digest - b.digest)
    .map(({ one }) => one);
  const total = circle.reduce((sum, { seconds }) => sum + seconds, 0);
  let distance = ((position * GOLDEN_STEP) % 1) * total;
  const first = circle.findIndex(({ seconds }) => (distance -= seconds) < 0);
  return [...circle.slice(first), ...circle.slice(0, first)];
}
