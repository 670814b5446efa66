/**
 * Sums up how far a host's copies are behind their sources, and tells lasting failures from those that a retry may
 * resolve. Pure.
 * Example: a source that has been unreachable for a minute is listed in `waiting`. A full disk is in `failing` at once.
 * Rules: components/features/copies/README.md
 */

import { plural, size } from "../../fleet/common/amounts";
import { type CopiesFact } from "../../host/facts/transfers";
import { describeAge } from "../../shared/age";

export interface Lag {
  readonly files: number;
  readonly bytes: number;
  /** The time since the oldest missing file was first listed by its source. */
  readonly seconds: number;
  /** `current`, `not compared yet`, or such as `2 files (1.5 GiB) behind for 4 min`. */
  readonly text: string;
  /** One sentence for each copy that keeps failing, or that only a person can unblock. */
  readonly failing: readonly string[];
  /** One sentence for each failure that a retry may still resolve. */
  readonly waiting: readonly string[];
}

/** Retrying does not resolve these kinds of error, so they are reported at once. */
const PERMANENT_KINDS = ["disk", "quota", "size", "damaged"];

interface CopyFailure extends Pick<
  CopiesFact["rules"][number]["problems"][number],
  "source" | "kind"
> {
  /** Retrying has not resolved it, or cannot. */
  readonly fails: boolean;
  /** The cause is on the host that has the files. */
  readonly isAtSource: boolean;
  readonly text: string;
}

export function copyFailures({ rules }: Pick<CopiesFact, "rules">): CopyFailure[] {
  return rules.flatMap(({ name, problems }) =>
    problems.map(({ source, kind, error, persists, seconds }) => ({
      source,
      kind,
      fails: persists || PERMANENT_KINDS.includes(kind),
      isAtSource: kind === "unlisted" || kind === "damaged",
      text: `copy ${name}${source === "" ? "" : ` from ${source}`}, for ${describeAge(seconds)}: ${error}`,
    })),
  );
}

export function lagOf({ running, rules }: CopiesFact): Lag {
  const files = rules.reduce((sum, rule) => sum + rule.behindFiles, 0);
  const bytes = rules.reduce((sum, rule) => sum + rule.behindBytes, 0);
  const seconds = Math.max(0, ...rules.map((rule) => rule.behindSeconds));
  const lag = { files, bytes, seconds };
  if (!running)
    return { ...lag, text: "unknown", failing: ["the copier is not running"], waiting: [] };
  const problems = copyFailures({ rules });
  const unlisted = rules
    .filter((rule) => rule.failingSources > rule.problems.length)
    .map((rule) => `copy ${rule.name} fails from ${rule.failingSources} nodes in all`);
  const failing = [...problems.filter(({ fails }) => fails).map(({ text }) => text), ...unlisted];
  const waiting = problems.filter(({ fails }) => !fails).map(({ text }) => text);
  if (files > 0) {
    const text = `${plural(files, "file")} (${size(bytes)}) behind for ${describeAge(seconds)}`;
    return { ...lag, text, failing, waiting };
  }
  const isUnchecked = rules.some(({ checkedSeconds }) => checkedSeconds === null);
  const known = problems.length > 0 ? "not known to be current" : "current";
  return { ...lag, text: isUnchecked ? "not compared yet" : known, failing, waiting };
}
