/**
 * Sorts the hosts that have to change into waves, by what their restart puts at risk.
 * Example: h3 is down, so it starts first. Then h2 restarts before the leader h1, and w1 is in the workers' wave.
 * Rules: components/fleet/rollout/README.md#a-bad-commit-then-a-good-one
 */

export interface Restart {
  readonly name: string;
  readonly isVoter: boolean;
  /** True if the daemon runs, or may run, so that a restart interrupts it. */
  readonly isAlive: boolean;
  /** True if only files beside the daemon change. */
  readonly keepsRunning: boolean;
  /** @default false */
  readonly isLeader?: boolean;
  /**
   * True for a daemon of the team's own scripts that has a wrong node ID. It goes first, because its restart adds a vote.
   * @default false
   */
  readonly isMisnamed?: boolean;
  /** True for a leader of the team's own scripts that would kill the new daemons. It goes next. @default false */
  readonly killsDaemons?: boolean;
}

/** Says why a host's turn comes when it does. Messages name the wave if a failure in it holds the other hosts. */
export type Wave =
  "canary" | "starting" | "running" | "services" | "voter" | "worker" | "token" | "paths";

export interface Restarts {
  /**
   * These daemons are down. They start first and all at once, because that interrupts nothing and takes no vote away.
   */
  readonly starting: readonly string[];
  /** Their daemons keep running, so no vote is at risk. */
  readonly running: readonly string[];
  /** Live voters restart one at a time or in groups, the leader last. */
  readonly voter: readonly string[];
  /** Live workers restart some at a time, while the voters do. */
  readonly worker: readonly string[];
}

export function orderRestarts(restarts: readonly Restart[]): Restarts {
  const sorted = restarts.toSorted(
    (a, b) =>
      Number(b.isMisnamed ?? false) - Number(a.isMisnamed ?? false) ||
      Number(b.killsDaemons ?? false) - Number(a.killsDaemons ?? false) ||
      Number(a.isLeader ?? false) - Number(b.isLeader ?? false) ||
      (a.name < b.name ? -1 : 1),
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
