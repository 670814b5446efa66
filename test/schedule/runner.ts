/** jest's runner for CI's long files. It starts those that the budget admits, and records the others for test/count.js. */

import { writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { type Test, type TestEvents, type TestWatcher } from "jest-runner";
import { Budget } from "./budget";
import core from "./core.json";
import { secondsOf } from "./durations";
import { readHistory } from "./history";
import LimitedRunner, { now, STOP } from "./limitedRunner";
import { orderTurns, type Turn } from "./order";

type ScheduledTest = Test & { readonly turn: Turn };

const turnOf = (test: unknown): Turn => (test as ScheduledTest).turn;

export default class BudgetRunner extends LimitedRunner {
  /** .ci/run sets the deadline, in seconds since 1970. */
  private readonly budget = new Budget(
    Number(process.env["FLEET_TEST_DEADLINE"] ?? Infinity),
    STOP,
  );
  private readonly offered = new Set<Turn>();

  override async runTests(tests: Test[], watcher: TestWatcher): Promise<void> {
    const { rootDir } = this._globalConfig;
    const byFile = new Map(tests.map((test) => [relative(rootDir, test.path), test]));
    const files = [...byFile.keys()].sort();
    const timed = files.map((file) => ({ file, seconds: secondsOf(file) }));
    const scheduled = orderTurns(timed, Object.keys(core), readHistory(rootDir)).map(
      (turn) => ({ ...byFile.get(turn.file), turn }) as ScheduledTest,
    );
    await super.runTests(scheduled, watcher);
    const notRun = files.filter((file) => !this.budget.hasStarted(file));
    const record = join(rootDir, ".cache", "results", "not-run.json");
    writeFileSync(record, JSON.stringify({ testResults: [], notRun }));
  }

  /** The budget decides once about each turn, when the first worker reaches it. */
  protected override claim(test: Test): boolean {
    const turn = turnOf(test);
    if (this.offered.has(turn)) return false;
    this.offered.add(turn);
    if (!this.budget.admit(turn, now())) return false;
    process.stderr.write(`START ${turn.group} ${turn.file}\n`);
    return true;
  }

  protected override tell<Name extends keyof TestEvents>(name: Name, event: TestEvents[Name]) {
    if (name === "test-file-success") this.budget.finish(turnOf(event[0]), now());
    return super.tell(name, event);
  }
}
