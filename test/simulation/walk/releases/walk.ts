/** Walks through commits, runs, rollbacks and hosts' troubles, and has the oracle judge each step. */

import { type Failure, Search } from "../search";
import { changes, commands, type Event } from "./events";
import { ReleasingFleet, type Up, type UpResult } from "./fleet";
import { Oracle } from "./oracle";
import { Unwatched } from "./unwatched";

/** The fleet has this many runs to become green. */
const ROUNDS = 5;
/** After a killed run has revoked a host, a run that leaves that host out is refused with this step. */
const UNSAVED_REVOCATION = /did not finish has revoked.*run\s+this\s+on\s+all\s+hosts/s;

class Walk {
  failure: Failure | undefined;
  private readonly labels: string[] = [];
  private readonly oracle: Oracle;
  private readonly unwatched: Unwatched;

  constructor(private readonly fleet: ReleasingFleet) {
    this.oracle = new Oracle(fleet);
    this.unwatched = new Unwatched(fleet);
  }

  async take({ label, happen, up, rollback }: Event): Promise<void> {
    this.labels.push(label);
    happen?.();
    if (up) await this.up(up);
    if (rollback) await this.rollBack(rollback);
    this.check(this.unwatched.wait(), "no command", []);
  }

  private async rollBack(rollback: NonNullable<Event["rollback"]>): Promise<void> {
    const judge = this.oracle.watchRollback(rollback.names);
    const report = await this.fleet.rollBack(rollback.names);
    this.unwatched.afterRollback(report);
    const lines = report.hosts.map(({ host, outcome, detail }) => `${host} ${outcome} ${detail}`);
    this.check(judge(report), "rollback", lines);
    const [, advised] = /source\.commit (\w{40})/.exec(report.advice.join()) ?? [];
    if (rollback.writes && advised) this.fleet.pinned = advised;
  }

  /** Lets all jobs end, and then does only what the runs ask for. No override is used. */
  async settle(): Promise<void> {
    const { fleet } = this;
    const { faults } = fleet.hosts;
    for (const [name, fault] of faults)
      if (/training|evaluation|busy/.test(fault)) faults.delete(name);
    this.check(this.unwatched.wait(), "no command", []);
    fleet.hosts.withoutSsh.clear();
    for (let round = 1; !this.failure; round++) {
      const { recap, lines } = await this.up({});
      if (recap?.light === "green") {
        const behind = fleet.names.filter((name) => !this.oracle.isConverged(name));
        return this.check(
          behind.map((name) => `green too early: ${name}`),
          "up",
          lines,
        );
      }
      if (round === ROUNDS) this.check(["never green: the remedies do not help"], "up", lines);
      for (const { kind, hosts, detail } of recap?.groups ?? []) {
        if (kind === "unreachable" || detail.includes("source:"))
          for (const host of hosts) faults.delete(host);
        if (detail.includes("the daemon has exited")) delete fleet.variables["BAD"];
      }
      if (/fix or revert it/i.test(lines.join())) fleet.commit("good");
    }
  }

  private async up(up: Up): Promise<UpResult> {
    const judge = this.oracle.watchUp(up);
    const result = await this.fleet.deploy(up).catch((error: Error) => {
      if (!up.limit || !UNSAVED_REVOCATION.test(error.message)) throw error;
    });
    if (!result) return this.up({});
    this.unwatched.afterUp(up, result);
    this.check(judge(result), "up", result.lines);
    return result;
  }

  private check(faults: readonly string[], command: string, lines: readonly string[]): void {
    jest.setSystemTime(Date.now() + 600_000);
    if (process.env["WALK_LOG"]) process.stderr.write(`\n== ${command}\n${lines.join("\n")}\n`);
    if (faults.length > 0) this.failure ??= { faults, labels: this.labels, command, lines };
  }
}

const search = new Search({
  name: "releases",
  steps: 14,
  changes,
  commands,
  async walk(choose) {
    const fleet = new ReleasingFleet();
    await fleet.deploy();
    jest.setSystemTime(Date.now() + 600_000);
    const walk = new Walk(fleet);
    for (const event of choose(fleet)) if (!walk.failure) await walk.take(event);
    await walk.settle();
    return walk.failure;
  },
});

/** Repeats a sequence such as `releases: idle commit and up; w1 is busy; up`. */
export const expectSoundSequence = (sequence: string): Promise<void> =>
  search.expectSoundSequence(sequence.replace(/^releases: /, "").split("; "));

export const expectSoundWalk = (seed: number): Promise<void> => search.expectSoundWalk(seed);
