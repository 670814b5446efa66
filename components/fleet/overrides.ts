/** Names the variables that lift a hold for one run, and repeats them in the commands that a run prints. */

import { shellWord } from "../../hosts/finding";
import { DOWNGRADE_VARIABLE } from "../version";

export const CHOWN = "P2P_CHOWN";
export const LEAVE_DATA = "P2P_LEAVE_DATA";
export const ALLOW_CUT_OFF = "P2P_ALLOW_CUT_OFF";
export const ALLOW_NO_TORCH = "P2P_ALLOW_NO_TORCH";

const OVERRIDES = [
  CHOWN,
  LEAVE_DATA,
  ALLOW_CUT_OFF,
  ALLOW_NO_TORCH,
  DOWNGRADE_VARIABLE,
  "P2P_ALLOW_QUORUM_LOSS",
  "P2P_END_JOBS",
];

export const isSet = (name: string): boolean => ["1", "true"].includes(process.env[name] ?? "");

/** Puts the run's overrides before a command. Use it only for hosts that the run itself was meant for. */
export function withOverrides(command: string, environment = process.env): string {
  const given = OVERRIDES.flatMap((name) => {
    const value = environment[name];
    return value ? [`${name}=${shellWord(value)}`] : [];
  });
  return [...given, command].join(" ");
}

/** Returns a command of `fleet` with the overrides and the limit of this run, so that it continues the run. */
export function asThisRun(command: string): string {
  const limit = process.env["P2P_LIMIT"];
  return withOverrides(limit ? `${command} --limit ${shellWord(limit)}` : command);
}

/** Returns a command for all hosts. It has the overrides only if this run was for all hosts too. */
export function forAllHosts(command: string): string {
  return process.env["P2P_LIMIT"] ? command : withOverrides(command);
}
