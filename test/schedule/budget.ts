/** Decides whether a test file may still start. It never ends one. All times are in seconds. */

import { type Group, type Turn } from "./order";

/** A group gets this long from its first file, however late that is. */
const GUARANTEED: Readonly<Record<Group, number>> = { core: Infinity, edited: 120, rest: 600 };
/** The end of the budget stays free for files that take longer than expected, and for a second try. */
const RESERVE = 300;

export class Budget {
  private readonly ends = new Map<Group, number>();
  private readonly starts = new Map<string, number>();
  private recorded = 0;
  private taken = 0;

  /** @param stop every file that still runs at this time is ended, and fails */
  constructor(
    private readonly deadline: number,
    private readonly stop = Infinity,
  ) {}

  /**
   * Returns whether the file starts now, which it does if it is expected to end within its group's time. A group's
   * first file starts even if it does not, so that a slow machine reaches the longest files too.
   */
  admit({ file, group, seconds }: Turn, now: number): boolean {
    if (this.hasStarted(file)) return false;
    if (group !== "core" && !this.endsBeforeStop(seconds, now)) return false;
    const end = this.ends.get(group);
    if (end === undefined) {
      const planned = this.deadline - RESERVE - (group === "edited" ? GUARANTEED.rest : 0);
      this.ends.set(group, Math.max(planned, now + GUARANTEED[group]));
    } else if (now + seconds * this.slowdown() > end) return false;
    this.starts.set(file, now);
    return true;
  }

  /** Learns this machine's speed from a file that has ended. */
  finish({ file, seconds }: Turn, now: number): void {
    this.recorded += seconds;
    this.taken += now - (this.starts.get(file) ?? now);
  }

  hasStarted(file: string): boolean {
    return this.starts.has(file);
  }

  /** Returns whether a file would end before the stop even if it took twice as long as expected, and minutes more. */
  private endsBeforeStop(seconds: number, now: number): boolean {
    return now + 2 * seconds * this.slowdown() + RESERVE <= this.stop;
  }

  /** It is at least 1, because tests that wait for timers are no quicker on a fast machine. */
  private slowdown(): number {
    return this.recorded > 0 ? Math.max(1, this.taken / this.recorded) : 1;
  }
}
