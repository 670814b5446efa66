/**
 * Decides which restarts may overlap, for `up`, `fleet restart` and `fleet rollback`. The caller makes each restart.
 * Example: w1 restarts alone. Once it is healthy, w2 and w3 restart in parallel, while h2, h3 and h1 take turns.
 * Rules: components/fleet/rollout/README.md#a-bad-commit-then-a-good-one
 */

import pLimit from "p-limit";
import { type Failures } from "./failures";
import { type RestartGroups } from "./groups";
import { type Restarts, type Wave } from "./waves";

export interface SchedulerOptions {
  /** Gives a host its turn, or holds it. It resolves to true if the host has made its change. */
  readonly turn: (name: string, wave: Wave) => Promise<boolean>;
  readonly failures: Failures;
  readonly maxParallel: number;
  /** @default voters restart one at a time, and relays like other hosts */
  readonly groups?: RestartGroups;
}

export class Scheduler {
  /** True once a running daemon has been restarted, and is healthy. */
  hasRestarted = false;
  private readonly limit: ReturnType<typeof pLimit>;

  constructor(private readonly options: SchedulerOptions) {
    this.limit = pLimit(options.maxParallel);
  }

  /** Makes all restarts of a change that needs no steps between the waves. */
  async run(restarts: Restarts, isSerial: (voter: string) => boolean): Promise<void> {
    await this.restartWave("starting", restarts.starting, Infinity);
    const workers = await this.restartFirstWorker(restarts.worker);
    await Promise.all([
      this.restartVoters(restarts.voter, isSerial),
      ...workers.map((name) => this.restartWorker(name)),
    ]);
  }

  async giveTurn(name: string, wave: Wave): Promise<void> {
    const isDone = await this.options.turn(name, wave);
    this.hasRestarted ||= isDone && (wave === "canary" || wave === "voter");
  }

  async restartWave(
    wave: Wave,
    names: readonly string[],
    parallel = this.options.maxParallel,
  ): Promise<void> {
    const limit = pLimit(parallel);
    await Promise.all(names.map((name) => limit(() => this.giveTurn(name, wave))));
  }

  /** Restarts workers one at a time until one is healthy, because a bad change does the least harm there. Returns the rest. */
  async restartFirstWorker(names: readonly string[]): Promise<readonly string[]> {
    for (const [index, name] of names.entries()) {
      if (this.hasRestarted || this.isStopped) return names.slice(index);
      await this.giveTurn(name, "canary");
    }
    return [];
  }

  /** Restarts live voters in their order. They restart in groups only after another host has restarted successfully. */
  restartVoters(names: readonly string[], isSerial: (name: string) => boolean): Promise<void> {
    const { groups } = this.options;
    if (!groups) return this.restartWave("voter", names, 1);
    const isAlone = (name: string): boolean =>
      !this.hasRestarted || this.isStopped || isSerial(name);
    return groups.restartVoters(names, isAlone, (name) => this.giveTurn(name, "voter"));
  }

  /** Restarts a worker as soon as fewer than `maxParallel` others are restarting. */
  restartWorker(name: string): Promise<void> {
    return this.limit(() => this.restartSparingRelays(name, "worker"));
  }

  /** Gives a host its turn once that leaves every node a relay. */
  restartSparingRelays(name: string, wave: Wave): Promise<void> {
    const take = () => this.giveTurn(name, wave);
    return this.options.groups?.restart(name, take) ?? take();
  }

  private get isStopped(): boolean {
    return this.options.failures.stopped !== undefined;
  }
}
