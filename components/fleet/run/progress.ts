/** Describes the progress of `up`, which the program writes to a file and `fleet up` shows in one line. Pure. */

import { hostList } from "../../shared/hostList";
import { type RunningCommand } from "./stepNotes";

/** This environment variable has the path of the progress file. */
export const PROGRESS_VARIABLE = "P2P_UP_PROGRESS";

export interface Progress {
  /** The present step, such as `probe`, `canary` or `voters + workers`. */
  readonly wave: string;
  /** The hosts of the step, and those of them that it is done with. */
  readonly total: number;
  readonly done: number;
  /** What is being waited for, with the hosts. */
  readonly waits: readonly {
    readonly what: string;
    readonly hosts: readonly string[];
    /** When the wait ends, in milliseconds since 1970, if that is known. */
    readonly end?: number;
  }[];
}

/** Says what a run was doing at Ctrl-C. It replaces the progress in the file. */
export interface Interruption {
  /** The run was still in its preview, and so has changed nothing. */
  readonly isPreview: boolean;
  readonly running: readonly RunningCommand[];
}

const SHOWN_HOSTS = 2;

/** Returns a line such as `voters: 3 of 9 hosts done; waiting for a healthy daemon (h2)`. */
export function progressLine({ wave, total, done, waits }: Progress, now = Date.now()): string {
  const awaited = waits.map(({ what, hosts, end }) => {
    const left = end === undefined ? "" : `, ${Math.max(0, Math.ceil((end - now) / 1000))} s left`;
    return hosts.length === 0 ? what : `${what} (${hostList(hosts, SHOWN_HOSTS)}${left})`;
  });
  const parts = [
    ...(total === 0 ? [] : [`${done} of ${total} ${total === 1 ? "host" : "hosts"} done`]),
    ...(awaited.length === 0 ? [] : [`waiting for ${awaited.join(", ")}`]),
  ];
  return parts.length === 0 ? wave : `${wave}: ${parts.join("; ")}`;
}

/** The seconds that each step of a run has taken, in the order in which the steps began. */
export type StepTimes = readonly { readonly step: string; readonly seconds: number }[];

/** A step with less than this share of the run's time is not named. */
const SMALLEST_SHARE = 0.05;

/** Returns a text such as `95 s (probe 6 s, canary 64 s, restarts 24 s)`. */
export function describeTimes(times: StepTimes): string {
  const total = times.reduce((sum, { seconds }) => sum + seconds, 0);
  const steps = times
    .filter(({ seconds }) => seconds >= Math.max(0.5, total * SMALLEST_SHARE))
    .map(({ step, seconds }) => `${step} ${Math.round(seconds)} s`);
  return `${Math.round(total)} s${steps.length === 0 ? "" : ` (${steps.join(", ")})`}`;
}
