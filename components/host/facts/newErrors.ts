/** Describes the errors that recent releases have brought into the daemon's log (payload/agent/logs/). */

import * as z from "zod";
import { count, list, text } from "../../shared/untrusted";

const newError = z.object({
  /** A line of the log, without secrets. */
  text: text(240),
  count,
  /** The time of the history's entry for the release that brought it. A release on trial has none yet. */
  since: text(40).optional(),
});

export const newErrorsFact = list(newError, 3).optional();

export type NewError = z.infer<typeof newError>;

export const quoteError = ({ text: line, count: times }: NewError): string =>
  `${times === 1 ? "once" : `${times} times`}: ${line}`;
