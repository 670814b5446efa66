/** jest's runner for CI. It starts the files that the budget admits, and records the others for test/count.js. */

import { writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import JestRunner, {
  type Test,
  type TestEvents,
  type TestRunnerOptions,
  type TestWatcher,
  type UnsubscribeFn,
} from "jest-runner";
import { Budget } from "./budget";
import core from "./core.json";
import { secondsOf } from "./durations";
import { readHistory } from "./history";
import { orderTurns, type Turn } from "./order";

type ScheduledTest = Test & { readonly turn: Turn };

/** jest does not run a file if a listener of its start throws. It reports the error instead, which `on` drops. */
const NOT_STARTED = new Error("The budget does not admit this file.");

const now = (): number => Date.now() / 1000;
const turnOf = (test: unknown): Turn => (test as ScheduledTest).turn;

export default class BudgetRunner extends JestRunner {
  /** .ci/run sets the deadline, in seconds since 1970. */
  private readonly budget = new Budget(Number(process.env["FLEET_TEST_DEADLINE"] ?? Infinity));

  override async runTests(
    tests: Test[],
    watcher: TestWatcher,
    options: TestRunnerOptions,
  ): Promise<void> {
    const { rootDir } = this._globalConfig;
    const byFile = new Map(tests.map((test) => [relative(rootDir, test.path), test]));
    const files = [...byFile.keys()].sort();
    const timed = files.map((file) => ({ file, seconds: secondsOf(file) }));
    const scheduled = orderTurns(timed, Object.keys(core), readHistory(rootDir)).map(
      (turn) => ({ ...byFile.get(turn.file), turn }) as ScheduledTest,
    );
    await super.runTests(scheduled, watcher, options);
    const notRun = files.filter((file) => !this.budget.hasStarted(file));
    const record = join(rootDir, ".cache", "results", "not-run.json");
    writeFileSync(record, JSON.stringify({ testResults: [], notRun }));
  }

  /** jest subscribes once to each event. It hears only of the files that start. */
  override on<Name extends keyof TestEvents>(
    name: Name,
    listener: (event: TestEvents[Name]) => void | Promise<void>,
  ): UnsubscribeFn {
    return super.on(name, (event) => {
      const [test, outcome]: readonly unknown[] = event;
      if (name === "test-file-start") this.start(turnOf(test));
      if (name === "test-file-success") this.budget.finish(turnOf(test), now());
      return outcome === NOT_STARTED ? undefined : listener(event);
    });
  }

  private start(turn: Turn): void {
    if (!this.budget.admit(turn, now())) throw NOT_STARTED;
    process.stderr.write(`START ${turn.group} ${turn.file}\n`);
  }
}
