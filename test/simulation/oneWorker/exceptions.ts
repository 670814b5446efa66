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
  /** These parts of the outcome may stay as they were before the command. Nothing may get a third value. */
  readonly holdsBack: RegExp;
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
    ({ situations, fields, holdsBack }) =>
      situations.test(situation) &&
      fields.test(field) &&
      screen.includes(LIAR) &&
      changed.every((key) => holdsBack.test(key) && outcome[key] === before[key]),
  );
}
