/** `p2p:rollout` says how a new release is proven, and what a restart does to running training. */

import * as z from "zod";
import { flag, mapping, orAbsent } from "./kinds";
import { type Fail, readSetting } from "./readSetting";

const DEFAULT_SOAK = 60;
const MAX_SOAK = 600;
/** A host ends a command after 900 s. The rest is for stopping the daemon and switching. */
const MAX_START_AND_SOAK = 780;
/** A restart waits for at most a day. The controller does this waiting, in several commands. */
const MAX_DRAIN = 86_400;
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
      "Time for which the canary has to stay healthy before any other host gets new code, packages or an interpreter.",
  }),
  drainSeconds: wholeSeconds(0, MAX_DRAIN).meta({
    description: "Time for which a restart waits for training. After that, the host is deferred.",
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

export type RolloutSettings = Readonly<z.output<typeof rollout>>;

/** Applies `P2P_END_JOBS`. */
export function withEndJobs(settings: RolloutSettings, fail: Fail): RolloutSettings {
  const given = process.env["P2P_END_JOBS"];
  if (given === undefined || given === "") return settings;
  const endJobs = readSetting(flag(false), "rollout.endJobs (P2P_END_JOBS)", given, fail);
  return { ...settings, endJobs: endJobs ?? false };
}

/**
 * Checks that the start and the soak fit into one command. Every `p2p:healthSeconds` is valid with the default soak.
 */
export function checkSoak(
  { soakSeconds }: RolloutSettings,
  healthSeconds: number,
  fail: Fail,
): void {
  const most = Math.max(DEFAULT_SOAK, MAX_START_AND_SOAK - healthSeconds);
  if (soakSeconds > most)
    fail(
      "rollout.soakSeconds",
      `at most ${most} with p2p:healthSeconds ${healthSeconds}`,
      soakSeconds,
    );
}
