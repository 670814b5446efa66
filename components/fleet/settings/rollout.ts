/** `p2p:rollout` says how a new release is proven, and what a restart does to running training. */

import * as z from "zod";
import { WAIT_FOR_JOBS } from "../common/overrides";
import { command } from "./features/serviceCommand";
import { count, flag, mapping, optional, orAbsent } from "./kinds";
import { type Fail, readSetting } from "./readSetting";

export const DEFAULT_SOAK = 60;
/** The default soak goes on for at most this much longer while a claim or a heartbeat is overdue. */
const EXTRA_SOAK = 45;
const MAX_SOAK = 600;
/** A host ends a command after 900 s. The rest is for stopping the daemon and switching. */
const MAX_START_AND_SOAK = 780;
/** A restart waits for at most a day. The controller does this waiting, in several commands. */
export const MAX_DRAIN = 86_400;
const MAX_CHECK = 3600;

function wholeSeconds(fallback: number, maximum: number) {
  const expected = `a whole number of seconds from 0 to ${maximum}`;
  const number = (value: unknown): unknown =>
    typeof value === "string" && /^\d+$/.test(value) ? Number(value) : orAbsent(value);
  const schema = z.int(expected).min(0, expected).max(maximum, expected);
  return z.preprocess(number, schema.default(fallback));
}

export const rollout = mapping({
  soakSeconds: wholeSeconds(DEFAULT_SOAK, MAX_SOAK).meta({
    description:
      "Time for which the canary has to stay healthy before any other host gets new code, packages or an interpreter. Only the default is extended while a claim or a heartbeat is overdue.",
  }),
  canaryCommand: optional(command).meta({
    inputType: "string | readonly string[]",
    description: "Has to succeed on the canary after the soak. It runs like a service's command.",
  }),
  canaryCommandSeconds: count(120, MAX_SOAK).meta({ description: "Time limit of that command." }),
  skipChecks: flag(false).meta({
    description:
      "Do not check that the work goes on with a release. `P2P_SKIP_CHECKS` sets it for one run.",
  }),
  drainSeconds: wholeSeconds(0, MAX_DRAIN).meta({
    description:
      "Time for which a restart waits for training. After that, the host is deferred. `P2P_WAIT_FOR_JOBS` makes it a day for one run.",
  }),
  checkSeconds: wholeSeconds(90, MAX_CHECK).meta({
    description:
      "Time for which `up` waits until the paths, relays and monitors that it has set up carry a request.",
  }),
  endJobs: flag(false).meta({
    description:
      "Restart hosts although that ends their training. `P2P_END_JOBS` sets it for one run.",
  }),
}).prefault({});

type Values = Readonly<z.output<typeof rollout>>;

export interface RolloutSettings extends Values {
  /** Seconds by which the soak may be extended. */
  readonly extraSoakSeconds: number;
}

/**
 * Applies the variables of this run, and checks that the canary's turn fits into one command.
 * @param given `p2p:rollout` as it was written
 */
export function resolveRollout(
  values: Values,
  given: unknown,
  healthSeconds: number,
  fail: Fail,
): RolloutSettings {
  const overridden = (key: keyof Values, variable: string): boolean => {
    const text = process.env[variable];
    if (!text) return values[key] === true;
    return readSetting(flag(false), `rollout.${key} (${variable})`, text, fail) ?? false;
  };
  const spare = spareSeconds(values, healthSeconds, fail);
  const isSoakSet = orAbsent((Object(given) as Partial<Values>).soakSeconds) !== undefined;
  return {
    ...values,
    drainSeconds: overridden("drainSeconds", WAIT_FOR_JOBS) ? MAX_DRAIN : values.drainSeconds,
    endJobs: overridden("endJobs", "P2P_END_JOBS"),
    skipChecks: overridden("skipChecks", "P2P_SKIP_CHECKS"),
    extraSoakSeconds: isSoakSet ? 0 : Math.min(EXTRA_SOAK, spare),
  };
}

/** Returns the time that the canary's turn leaves. Every `p2p:healthSeconds` is valid with the default soak. */
function spareSeconds(values: Values, healthSeconds: number, fail: Fail): number {
  const { soakSeconds, canaryCommand, canaryCommandSeconds } = values;
  const most = Math.max(DEFAULT_SOAK, MAX_START_AND_SOAK - healthSeconds);
  const spare = most - soakSeconds - (canaryCommand ? canaryCommandSeconds : 0);
  const beside = `with p2p:healthSeconds ${healthSeconds}`;
  if (soakSeconds > most) fail("rollout.soakSeconds", `at most ${most} ${beside}`, soakSeconds);
  else if (spare < 0) {
    const expected = `at most ${most - soakSeconds} ${beside} and a soak of ${soakSeconds} s`;
    fail("rollout.canaryCommandSeconds", expected, canaryCommandSeconds);
  }
  return Math.max(0, spare);
}
