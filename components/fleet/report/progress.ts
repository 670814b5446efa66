/** Describes the progress of `up`, which the program writes to a file and `fleet up` shows in one line. Pure. */

import { hostList } from "./hostList";

/** This environment variable has the path of the progress file. */
export const PROGRESS_VARIABLE = "P2P_UP_PROGRESS";

export interface Progress {
  /** The present step, such as `probe`, `canary` or `voters + workers`. */
  readonly wave: string;
  /** Hosts that the run changes, and those of them that it is done with. */
  readonly total: number;
  readonly done: number;
  /** What is being waited for, with the hosts. */
  readonly waits: readonly { readonly what: string; readonly hosts: readonly string[] }[];
}

const SHOWN_HOSTS = 2;

/** Returns a line such as `voters: 3 of 9 hosts done; waiting for a healthy daemon (h2)`. */
export function progressLine({ wave, total, done, waits }: Progress): string {
  const awaited = waits.map(({ what, hosts }) =>
    hosts.length === 0 ? what : `${what} (${hostList(hosts, SHOWN_HOSTS)})`,
  );
  const parts = [
    ...(total === 0 ? [] : [`${done} of ${total} ${total === 1 ? "host" : "hosts"} done`]),
    ...(awaited.length === 0 ? [] : [`waiting for ${awaited.join(", ")}`]),
  ];
  return parts.length === 0 ? wave : `${wave}: ${parts.join("; ")}`;
}
