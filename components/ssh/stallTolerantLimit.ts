/**
 * Concurrency limits that stalled hosts cannot block: an overdue task keeps running but frees its slot. Tasks whose
 * host keeps responding keep their slot for longer. Otherwise a busy machine would run all of them at once, and none
 * would finish in time.
 */

import pLimit from "p-limit";

/** The host that a task waits for. */
export interface HostSigns {
  /** Grows with its responses. */
  readonly signs: number;
}

/** Runs a task as soon as a slot is free. Without a host, its time is never extended. */
export type StallTolerantLimit = <T>(work: () => Promise<T>, host?: HostSigns) => Promise<T>;

/** How often a task's time is extended while its host keeps responding. */
const EXTENSIONS = 9;

/** The shortest time after which a task frees its slot, as a share of the longest. */
const SHORTEST = 1 / 6;

/**
 * Returns when a running task frees its slot. Tasks that take longer than others count as stalled, and sooner if some
 * have stalled already.
 * @param milliseconds longest time
 * @param late tasks that have freed their slots and still run
 * @param slowest milliseconds that the slowest finished task took; undefined: none has finished
 * @returns milliseconds after which the next task frees its slot
 */
export function slotTimeOf(
  milliseconds: number,
  late: number,
  slowest: number | undefined,
): number {
  if (slowest === undefined && late === 0) return milliseconds;
  const others = (late === 0 ? 2 : 1) * (slowest ?? 0);
  return Math.min(milliseconds, Math.max(milliseconds * SHORTEST, others));
}

/**
 * @param places number of slots
 * @param milliseconds after which an unfinished task frees its slot at the latest, and keeps running
 */
export function makeStallTolerantLimit(places: number, milliseconds: number): StallTolerantLimit {
  const limit = pLimit(places);
  let late = 0;
  let slowest: number | undefined;
  /** Resolves with true as soon as the task is overdue, and with false if it ends before. */
  const isOverdue = (done: Promise<unknown>, host: HostSigns): Promise<boolean> =>
    new Promise((resolve) => {
      let [seen, extended] = [host.signs, 0];
      const check = (): void => {
        if (host.signs === seen || extended === EXTENSIONS) return resolve(true);
        [seen, extended] = [host.signs, extended + 1];
        timer = setTimeout(check, milliseconds);
      };
      let timer = setTimeout(check, slotTimeOf(milliseconds, late, slowest));
      void done.then(() => {
        clearTimeout(timer);
        resolve(false);
      });
    });
  return (work, host = { signs: 0 }) =>
    new Promise((resolve, reject) => {
      void limit(async () => {
        const begun = performance.now();
        const running = work();
        running.then(resolve, reject);
        const done = running.then(
          () => (slowest = Math.max(slowest ?? 0, performance.now() - begun)),
          () => undefined,
        );
        if (!(await isOverdue(done, host))) return;
        late += 1;
        void done.then(() => (late -= 1));
      });
    });
}
