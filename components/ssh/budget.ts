/**
 * The time limit for one host. A host that does not respond ends after `timeout`. A busy one may take until `longest`,
 * and its allowed silence grows with its slowest response so far. Only phases count. Waiting in our own queues does
 * not, nor does time in which this machine was too busy, or asleep, to read responses.
 */

import { TooSlow } from "./failure";
import { DEADLINE, MAX_PROBE_MS } from "./limits";

/** Milliseconds between two ticks, and the most that one counts: a longer gap means that this process did not run. */
const BEAT = 100;
const MAX_TICK = 150;

/** The next response may take this many times as long as the slowest so far. */
const STRETCH = 5;

export interface Settle<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: Error) => void;
}

export function budgetOf({ deadline = DEADLINE, longest = MAX_PROBE_MS }: TimeLimits): Budget {
  return new Budget(deadline, Math.max(deadline, longest));
}

/** Returns a number that grows with everything received from the host. */
export type Heard = () => number;

export class Budget {
  /** Elapsed time, the part of it that counts, and the part since the last response. */
  #spent = 0;
  #counted = 0;
  #silent = 0;
  /** The longest time between two responses so far. */
  #slowest = 0;
  #signs = 0;
  #heard: Heard = () => 0;

  /**
   * @param timeout milliseconds without a response
   * @param longest milliseconds in all
   */
  constructor(
    readonly timeout: number,
    readonly longest = timeout,
  ) {}

  /** Milliseconds that phases have taken. */
  get spent(): number {
    return Math.round(this.#spent);
  }

  /** Grows with the host's responses. */
  get signs(): number {
    return this.#signs;
  }

  /** Milliseconds that the host has left if it does not respond. */
  get remaining(): number {
    const timeout = this.timeout * this.#stretch;
    return Math.max(0, Math.min(timeout - this.#silent, this.longest - this.#counted));
  }

  /** Factor by which the host may take longer than others; 1 for one that responds at once. */
  get #stretch(): number {
    return Math.max(1, (STRETCH * this.#slowest) / this.timeout);
  }

  /** Resets the silence before another attempt, so that the failed one does not count against it. */
  forgetSilence(): void {
    this.#silent = 0;
  }

  /** Sets what counts as a response from now on. */
  listenTo(heard: Heard): void {
    this.#heard = heard;
  }

  /**
   * Runs one phase. It ends when the host does not respond within the limit, or when the host's total time is over.
   *
   * @param limit milliseconds
   * @param start begins the phase; its result is called when the phase ends, in any case
   * @param onTimeout makes the error from the milliseconds that ran out
   * @param heard responses that count in this phase.
   * @default everything that the connection receives
   * @throws TooSlow when a host that kept responding has used all of its time
   */
  async phase<T>(
    limit: number,
    start: (settle: Settle<T>) => () => void,
    onTimeout: (milliseconds: number) => Error,
    heard: Heard = this.#heard,
  ): Promise<T> {
    const begun = performance.now();
    let [last, silent, known] = [begun, 0, heard()];
    const count = () => {
      const now = performance.now();
      const passed = Math.min(now - last, MAX_TICK);
      const isAlive = heard() !== known;
      [last, known] = [now, heard()];
      this.#counted += passed;
      if (isAlive) this.#signs += 1;
      if (isAlive) this.#slowest = Math.max(this.#slowest, this.#silent + passed);
      silent = isAlive ? 0 : silent + passed;
      this.#silent = isAlive ? 0 : this.#silent + passed;
    };
    const left = () => Math.min(limit * this.#stretch - silent, this.remaining);
    const timeoutError = () => {
      if (silent >= limit * this.#stretch) return onTimeout(limit);
      // If the total limit ended the phase, the message has the total.
      const hasMoreTime = this.longest > this.timeout;
      return hasMoreTime && this.#counted >= this.longest
        ? new TooSlow(this.longest)
        : onTimeout(this.timeout);
    };
    let isOver = false;
    let stop: (() => void) | undefined;
    let timer: NodeJS.Timeout | undefined;
    try {
      return await new Promise<T>((resolve, reject) => {
        const wait = () => (timer = setTimeout(beat, Math.min(BEAT, left())));
        const beat = () => {
          count();
          if (left() > 0) return wait();
          // After a busy moment, timers fire before data that has already arrived is read, so read it first.
          return setImmediate(() => {
            if (isOver) return;
            count();
            if (left() > 0) wait();
            else reject(timeoutError());
          });
        };
        wait();
        stop = start({ resolve, reject });
      });
    } finally {
      isOver = true;
      clearTimeout(timer);
      stop?.();
      count();
      this.#spent += last - begun;
    }
  }
}

export interface TimeLimits {
  /** Milliseconds from the dial for a host that does not respond. @default 10000 */
  readonly deadline?: number;
  /** Milliseconds for a host that keeps responding, such as a busy one; at least `deadline`. @default 120000 */
  readonly longest?: number;
}
