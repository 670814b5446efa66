/** Reports the errors that recent releases have brought, the edits that a daemon has not read, and gaps in the facts. Pure. */

import { describeKeys } from "../../../components/features/declared/staleKeys/text";
import { type Facts } from "../../../components/host/facts";
import { nameRelease } from "../../../components/host/facts/history";
import { quoteError } from "../../../components/host/facts/newErrors";
import { omittedNotes } from "../../../components/host/notes/omitted";

interface LoggedError {
  readonly text: string;
  readonly count: number;
  /** Names the release that brought it, such as `commit b023ffc`. */
  readonly release: string;
}

/** These keys are part of a host's status. Each is left out if it would be empty. */
export interface SinceStart {
  readonly newErrors?: readonly LoggedError[];
  /** The keys of the inventory for which the daemon has an old value. */
  readonly staleKeys?: readonly string[];
  readonly omitted?: readonly string[];
}

export function sinceStart({ newErrors = [], staleKeys, history, omitted }: Facts): SinceStart {
  const errors = newErrors.map(({ text, count, since = "" }) => ({
    text,
    count,
    release: nameRelease(history, since),
  }));
  return {
    ...(errors.length > 0 && { newErrors: errors }),
    ...(staleKeys && staleKeys.now.length > 0 && { staleKeys: staleKeys.now }),
    ...(omitted && { omitted }),
  };
}

export const errorLines = ({ newErrors = [], omitted }: SinceStart): string[] => [
  ...newErrors.map((error) => `new in the log since ${error.release}, ${quoteError(error)}`),
  ...omittedNotes(omitted),
];

export const describeStale = (keys: readonly string[]): string =>
  `the daemon still runs with ${describeKeys(keys)}`;
