/** Types commands, follows what they print, and has the oracle judge each. */

import { type Failure } from "../../search";
import { TeamFleet } from "./fleet";
import { MAC } from "./mac";
import { Oracle } from "./oracle";
import { type Ended, Project } from "./project";
import { commandsIn, includes } from "./screen";

/** The operator ends no job, lifts no check, and does not keep the stack locked for hours. */
const AVOIDED = /^--(end-jobs|skip-checks|allow-|wait-for-jobs)/;
/** These words stand for the operator's yes. The preview of a plain `up` would only double its time. */
const CONSENT: Readonly<Record<string, readonly string[]>> = {
  up: ["--yes", "--skip-preview"],
  deploy: ["--yes"],
  rollback: ["--yes"],
};
/** The operator follows at most this many printed commands in a row. */
const PATIENCE = 3;

export class Operator {
  readonly fleet = new TeamFleet();
  readonly project = new Project(this.fleet);
  readonly labels: string[] = [];
  failure: Failure | undefined;
  /** The last command that a screen has printed for the Mac. It waits until somebody has the password at hand. */
  forMac: readonly string[] | undefined;
  private oracle = new Oracle(this.fleet, this.project);
  private last = { command: "", lines: [] as string[] };

  /** Returns whether the stack's file asks for what was deployed last. */
  get isPinDeployed(): boolean {
    const { wishes } = this.oracle;
    return wishes.isSame(this.project.pin, wishes.wanted);
  }

  /** Installs the fleet, whose workers then begin to train. */
  async install(): Promise<void> {
    for (const words of [["up"], ["install", MAC], ["up"]]) {
      const { code, text } = await this.project.run(withConsent(words));
      if (code !== 0 && words[0] === "install") throw new Error(`the Mac has failed:\n${text}`);
    }
    this.oracle = new Oracle(this.fleet, this.project);
    this.wait(10);
  }

  wait(minutes: number): void {
    this.fleet.wait(minutes);
    this.check(this.oracle.look());
  }

  /** Runs a command, and then those that it prints, unless it is a plain `up` or has succeeded. */
  async follow(words: readonly string[]): Promise<void> {
    const typed: string[] = [];
    for (let next: typeof words | undefined = words; next && typed.length <= PATIENCE;) {
      typed.push(next.join(" "));
      const { code, text } = await this.type(next);
      if (this.failure || next[0] === "up" || (next[0] === "deploy" && code === 0)) return;
      next = commandsIn(text).find(
        (one) =>
          ["up", "deploy"].includes(one[0] ?? "") &&
          !one.some((word) => AVOIDED.test(word)) &&
          !typed.includes(one.join(" ")),
      );
    }
  }

  async type(words: readonly string[]): Promise<Ended> {
    const { oracle, project } = this;
    const { wanted } = oracle.wishes;
    const judge = oracle.watch(words);
    const ended = await project.run(withConsent(words));
    this.last = { command: `fleet ${words.join(" ")}`, lines: ended.text.split("\n") };
    if (process.env["WALK_LOG"])
      process.stderr.write(`\n== ${this.last.command}: exit code ${ended.code}\n${ended.text}`);
    this.check(judge(ended));
    const { step } = oracle.wishes.wanted;
    // No command edits the settings, so the operator reverts them, and leaves their folder alone.
    if (words[0] === "rollback" && step !== wanted.step) {
      project.pin = { ...project.pin, step };
      this.forMac = undefined;
    }
    // A folder with withdrawn code has to be refused, but the Mac cannot know that a rollback is outdated.
    if (!oracle.wishes.isSame(wanted, oracle.wishes.wanted) && this.forMac?.includes("--rollback"))
      this.forMac = undefined;
    const printed = commandsIn(ended.text).filter(([verb]) => verb === "install");
    if (includes(words, MAC)) this.forMac = printed.at(-1) ?? this.forMac;
    this.wait(1);
    return ended;
  }

  async installMac(): Promise<void> {
    const words = this.forMac;
    this.forMac = undefined;
    if (words) await this.type(words);
  }

  /** Installs the Mac and lets every job end, after which the screens' promises have to be kept. */
  async settle(): Promise<void> {
    if (!this.failure && this.isPinDeployed) await this.installMac();
    this.fleet.resting.clear();
    this.wait(10);
    for (const name of this.fleet.workers) this.fleet.endJob(name);
    this.wait(30);
    this.check(this.oracle.brokenPromises());
  }

  private check(faults: readonly string[]): void {
    if (faults.length > 0) this.failure ??= { faults, labels: [...this.labels], ...this.last };
  }
}

function withConsent(words: readonly string[]): string[] {
  const consent = CONSENT[words[0] ?? ""] ?? [];
  return [...words, ...consent.filter((word) => !words.includes(word))];
}
