/** Lists what one worker may still change for the others, each with its reason. */

import { LIAR, type Outcome } from "./fleet";

export interface Effect {
  readonly field: string;
  readonly situation: string;
  readonly screen: string;
  /** The fleet before the command, after it without the lie, and after it with the lie. */
  readonly before: Outcome;
  readonly honest: Outcome;
  readonly outcome: Outcome;
}

interface Exception {
  readonly reason: string;
  readonly situations: RegExp;
  readonly fields: RegExp;
  /** These parts of the outcome may stay as they were before the command. */
  readonly holdsBack?: RegExp;
  /** These parts may have any value. */
  readonly changes?: RegExp;
}

const HOSTS = /^\w+ \w+$/;

const EXCEPTIONS: readonly Exception[] = [
  {
    reason: "A worker's facts decide whether it can go back by name. If not, nothing is pinned.",
    situations: /^a rollback of that worker$/,
    fields: /./,
    holdsBack: /^pin$/,
  },
  {
    reason: "A rejection that only a worker remembers, as after a killed run, holds new code back.",
    situations: /^a deploy/,
    fields: /^release\.(verdicts|failed|rolledBackFrom)/,
    holdsBack: new RegExp(`${HOSTS.source}|^verdicts$`),
  },
  {
    reason: "A later deploy that only a worker has narrows a rollback to that worker.",
    situations: /^a rollback$/,
    fields: /^release\.deploys/,
    holdsBack: new RegExp(`${HOSTS.source}|^pin$`),
  },
  {
    reason:
      "Only the canary knows of a deploy that it is trying. A rollback takes back that one, and the voters record it to stop the run.",
    situations: /^a rollback$/,
    fields: /^release\.switching/,
    holdsBack: new RegExp(`${HOSTS.source}|^pin$`),
    changes: /^\w+ deploys$/,
  },
  {
    reason:
      "The worker's own release is part of a deploy's digest, so a worker whose new settings still wait records them once more.",
    situations: /^a move of the leader/,
    fields: /^init$/,
    changes: /^w3 deploys$/,
  },
];

/** Returns whether an exception covers all of the effect, and the screen names the worker. */
export function isException({
  field,
  situation,
  screen,
  before,
  honest,
  outcome,
}: Effect): boolean {
  const changed = Object.keys(honest).filter((key) => outcome[key] !== honest[key]);
  return EXCEPTIONS.some(
    ({ situations, fields, holdsBack, changes }) =>
      situations.test(situation) &&
      fields.test(field) &&
      screen.includes(LIAR) &&
      changed.every(
        (key) => changes?.test(key) || (holdsBack?.test(key) && outcome[key] === before[key]),
      ),
  );
}
