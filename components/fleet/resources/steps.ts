/**
 * Follows the engine's steps for hosts' commands. A resource hook tells the program when a step begins, and keeps it
 * open until the command has ended (docs/decisions/0036-the-program-runs-commands.md).
 * An open step occupies one of the engine's slots, perhaps the only one. So whatever runs in it must not wait for the
 * engine or for another host's command, and not for a log message either, which may be queued behind a resource.
 */

import * as pulumi from "@pulumi/pulumi";
import { PLAIN_UPDATE } from "../engineCommand";
import { interruptedText, type RunningCommand, slowedText } from "../report/stepNotes";
import { runProgress } from "./progress";
import { isInline } from "./sdk";
import { engineCommand, stackRun } from "./stackRun";

/** Do not rename this hook: the state stores its name with every command, and would be rewritten once for each. */
const HOOK = "p2p";

/** How long an interrupted program waits for the engine to take its last message, in milliseconds. */
const FINAL_LOG_MS = 2000;

/** A step that the engine has begun. */
export interface OpenStep {
  /** Lets the engine go on to the plugin. Only the first call of either method counts. */
  close(): void;
  /** Fails the step instead. */
  refuse(why: string): void;
}

export class Steps {
  /**
   * Every command has these hooks in its options. Mocks have none, because there is no engine to register a hook with.
   */
  readonly hooks: pulumi.ResourceHookBinding | undefined;
  private readonly expected = new Map<string, (step: OpenStep) => void>();
  private readonly running = new Set<RunningCommand>();
  private queued = 0;
  private occupied = 0;
  private readonly selection = engineCommand().selection;
  private hasWarned = false;
  /**
   * Is false if the engine's command line is known, and has neither `--target` nor `--exclude`. A preview then has
   * nothing to learn from the steps, so it does not wait for them.
   */
  readonly mayLeaveOut = this.selection !== undefined || engineCommand() === PLAIN_UPDATE;

  constructor() {
    if (pulumi.runtime.getEngine() === undefined) return;
    const hook = new pulumi.ResourceHook(HOOK, ({ name }) => this.begin(name), {
      onDryRun: this.mayLeaveOut,
    });
    this.hooks = { beforeCreate: [hook], beforeUpdate: [hook] };
  }

  /**
   * Waits for the engine to begin a resource's step. Call it before the resource is registered.
   * @returns never settles if the engine has no step for the resource
   */
  expect(resourceName: string): Promise<OpenStep> {
    return new Promise((resolve) => this.expected.set(resourceName, resolve));
  }

  /** Counts a command that only waits for the engine. */
  async whileQueued<T>(wait: Promise<T>): Promise<T> {
    this.queued += 1;
    this.warnIfSlowed();
    return wait.finally(() => (this.queued -= 1));
  }

  /** Counts a command that occupies one of the engine's slots. */
  async whileOpen<T>(work: () => Promise<T>): Promise<T> {
    this.occupied += 1;
    this.warnIfSlowed();
    return work().finally(() => (this.occupied -= 1));
  }

  /** Counts a command that is at work on its host. */
  async whileRunning<T>(command: RunningCommand, work: () => Promise<T>): Promise<T> {
    // An inline program's process is not ours to end.
    if (this.running.size === 0 && !isInline()) process.once("SIGINT", this.interrupted);
    this.running.add(command);
    runProgress.setRunning(this.running);
    try {
      return await work();
    } finally {
      this.running.delete(command);
      runProgress.setRunning(this.running);
      if (this.running.size === 0) process.off("SIGINT", this.interrupted);
    }
  }

  /** True if a command occupies one of the engine's slots, for which other resources may be waiting. */
  get isBusy(): boolean {
    return this.occupied > 0;
  }

  private begin(resourceName: string): Promise<void> {
    const open = this.expected.get(resourceName);
    this.expected.delete(resourceName);
    return new Promise((close, reject) =>
      open ? open({ close, refuse: (why) => reject(new Error(why)) }) : close(),
    );
  }

  private warnIfSlowed(): void {
    const slots = Number(process.env["PULUMI_NODEJS_PARALLEL"]);
    if (this.hasWarned || this.queued === 0 || !(slots > 0 && this.occupied >= slots)) return;
    this.hasWarned = true;
    void pulumi.log.warn(slowedText(slots));
  }

  private readonly interrupted = (): void => {
    const end = (): void => void process.kill(process.pid, "SIGINT");
    setTimeout(end, FINAL_LOG_MS);
    const up = `npx fleet up --stack ${pulumi.getStack()}`;
    pulumi.log.warn(interruptedText([...this.running], up, this.selection)).then(end, end);
  };
}

const ofRun = new WeakMap<object, Steps>();

/**
 * Returns the run's `Steps`. All fleets of a run share it, because they share the engine's slots and the hook's name.
 */
export function steps(): Steps {
  const known = ofRun.get(stackRun()) ?? new Steps();
  ofRun.set(stackRun(), known);
  return known;
}

/** Returns the run's `Steps` if it exists already, and registers no hook. */
export function stepsIfAny(): Steps | undefined {
  return ofRun.get(stackRun());
}
