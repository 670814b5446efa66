/** The order in which hosts are restarted: never two live voters together. */

export interface Restart {
  readonly name: string;
  readonly isVoter: boolean;
  /** Its daemon runs, or may run, so that a restart interrupts it. */
  readonly isAlive: boolean;
  /** Only files beside the daemon change. */
  readonly keepsRunning: boolean;
  /** @default false */
  readonly isLeader?: boolean;
}

/** Why a host's turn comes when it does; named where its failure holds the others. */
export type Wave =
  "canary" | "starting" | "running" | "services" | "voter" | "worker" | "token" | "paths";

export interface Restarts {
  /** All at once and first: starting a daemon that is down interrupts nothing and takes no vote away. */
  readonly starting: readonly string[];
  /** Their daemons keep running, so no vote is at risk. */
  readonly running: readonly string[];
  /** Live ones, one at a time, the leader last. */
  readonly voter: readonly string[];
  /** Live ones, beside the voters, some at a time. */
  readonly worker: readonly string[];
}

export function orderRestarts(restarts: readonly Restart[]): Restarts {
  const sorted = [...restarts].sort(
    (a, b) =>
      Number(a.isLeader ?? false) - Number(b.isLeader ?? false) || (a.name < b.name ? -1 : 1),
  );
  const names = (fits: (host: Restart) => boolean) => sorted.filter(fits).map(({ name }) => name);
  const isRestarted = (host: Restart) => host.isAlive && !host.keepsRunning;
  return {
    starting: names((host) => !host.isAlive),
    running: names((host) => host.isAlive && host.keepsRunning),
    voter: names((host) => isRestarted(host) && host.isVoter),
    worker: names((host) => isRestarted(host) && !host.isVoter),
  };
}
