/** jest's runner for CI. It ends a file that takes far longer than recorded, and every file when the run has to stop. */

import { createRequire } from "node:module";
import { relative } from "node:path";
import { setImmediate } from "node:timers/promises";
import JestRunner, {
  type Test,
  type TestEvents,
  type TestWatcher,
  type UnsubscribeFn,
} from "jest-runner";
import { limitOf } from "./durations";

const { endProcesses } = createRequire(__filename)("./processes.js") as {
  endProcesses: (testPath: string) => Promise<void>;
};

/** jest does not run a file if a listener of its start throws. It reports the error instead, and we drop this one. */
const NOT_STARTED = new Error("This worker does not run this file.");

/** .ci/run says when every file has to have ended, in seconds since 1970. */
export const STOP = Number(process.env["FLEET_TEST_STOP"] ?? Infinity);
export const now = (): number => Date.now() / 1000;

/** jest prints an error's stack, and that of the runner would say nothing about the file. */
const failure = (message: string) => Object.assign(new Error(message), { stack: message });

type Failure = ReturnType<typeof failure>;

export default class LimitedRunner extends JestRunner {
  private readonly listeners = new Map<keyof TestEvents, (event: never) => void | Promise<void>>();
  private readonly claimed = new Set<string>();

  /** Returns whether the file starts now. Every worker asks for every file, and only one may get it. */
  protected claim({ path }: Test): boolean {
    if (this.claimed.has(path)) return false;
    this.claimed.add(path);
    return true;
  }

  /** jest's pool does not replace a worker that was killed, so each worker has a pool of its own. */
  override async runTests(tests: Test[], watcher: TestWatcher): Promise<void> {
    // Each pool pipes its output into ours.
    for (const stream of [process.stdout, process.stderr]) stream.setMaxListeners(0);
    const keepOneWorker = async (_: unknown, index: number) => {
      while (
        (await this.runWorker(index + 1, tests, watcher)) === "lost" &&
        !watcher.isInterrupted()
      );
    };
    const length = Math.min(this._globalConfig.maxWorkers, tests.length);
    await Promise.all(Array.from({ length }, keepOneWorker));
  }

  /** jest subscribes once to each event. It hears only of the files that start. */
  override on<Name extends keyof TestEvents>(
    name: Name,
    listener: (event: TestEvents[Name]) => void | Promise<void>,
  ): UnsubscribeFn {
    this.listeners.set(name, listener);
    return () => void this.listeners.delete(name);
  }

  protected async tell<Name extends keyof TestEvents>(name: Name, event: TestEvents[Name]) {
    await this.listeners.get(name)?.(event as never);
  }

  /** Runs the files that one worker can claim, until none is left or the worker is lost. */
  private async runWorker(
    workerId: number,
    tests: Test[],
    watcher: TestWatcher,
  ): Promise<"done" | "lost"> {
    // Every pool would call its worker 1, so test/environment.js takes the ID from here.
    const config = { ...this._globalConfig, maxWorkers: 1, workerId };
    const pool = new JestRunner(config, this._context);
    let limit: FileLimit | undefined;
    let isLost = false;

    pool.on("test-file-start", async ([test]) => {
      // The pool starts a file before it has reported how the last one ended.
      await setImmediate();
      if (isLost || limit?.hasEnded || !this.claim(test)) throw NOT_STARTED;
      await this.tell("test-file-start", [test]);
      if (now() >= STOP) throw failure("CI's time ran out before this file could start.");
      limit = new FileLimit(test.path, limitOf(relative(this._globalConfig.rootDir, test.path)));
    });
    pool.on("test-case-start", async (event) => {
      if (limit) limit.lastTest = event[1].fullName;
      await this.tell("test-case-start", event);
    });
    pool.on("test-case-result", (event) => this.tell("test-case-result", event));
    pool.on("test-file-success", async (event) => {
      await limit?.release();
      await this.tell("test-file-success", event);
    });
    pool.on("test-file-failure", async ([test, error]) => {
      if ((error as unknown) === NOT_STARTED) return;
      // After the stop no file reaches the worker, so there is no need for a new one.
      isLost ||= now() < STOP;
      const ended = await limit?.release();
      await this.tell("test-file-failure", [test, ended ?? error]);
    });

    await pool.runTests(tests, watcher, { serial: false });
    return isLost || limit?.hasEnded ? "lost" : "done";
  }
}

/** Ends the processes of one file when its time is over. */
class FileLimit {
  lastTest = "none";
  private ending: Promise<Failure> | undefined;
  private readonly timer: NodeJS.Timeout;

  constructor(path: string, limitSeconds: number) {
    const seconds = Math.min(limitSeconds, STOP - now());
    const why =
      seconds < limitSeconds
        ? "CI's time ran out"
        : "that is far longer than test/timings.json says";
    const end = async () => {
      const message = `This file was ended after ${Math.round(seconds)} s, because ${why}. The last test that began: ${this.lastTest}`;
      await endProcesses(path);
      return failure(message);
    };
    this.timer = setTimeout(() => void (this.ending = end()), seconds * 1000);
  }

  get hasEnded(): boolean {
    return this.ending !== undefined;
  }

  /** Stops the clock. If the file was ended, it waits for the cleanup, and returns the reason. */
  async release(): Promise<Failure | undefined> {
    clearTimeout(this.timer);
    return this.ending;
  }
}
