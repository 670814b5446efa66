/**
 * Follows the engine's steps for hosts' commands. A resource hook tells the program when a step begins, and keeps it
 * open until the command has ended (docs/decisions/0036-the-program-runs-commands.md).
 * An open step occupies one of the engine's slots, perhaps the only one. So whatever runs in it must not wait for the
 * engine or for another host's command, and not for a log message either, which may be queued behind a resource.
 */

import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { PLAIN_UPDATE } from "../common/engineCommand";
import { commandLine } from "../next/commandLine";
import {
  interruptedText,
  type RunningCommand,
  slowedText,
  STEP_INTERRUPTED,
} from "../run/stepNotes";
import { runProgress } from "./progress";
import { engineCommand, stackRun } from "./stackRun";

/** Do not rename this hook: the state stores its name with every command, and would be rewritten once for each. */
const HOOK = "p2p";

/** The SDK does not say when it has sent the reply of a hook, so an interrupted program leaves it this long. */
const REPLY_MILLISECONDS = 300;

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
  private readonly open = new Set<OpenStep>();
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
    this.running.add(command);
    runProgress.setRunning(this.running);
    try {
      return await work();
    } finally {
      this.running.delete(command);
      runProgress.setRunning(this.running);
    }
  }

  /** True if a command occupies one of the engine's slots, for which other resources may be waiting. */
  get isBusy(): boolean {
    return this.occupied > 0;
  }

  /**
   * Fails the open steps after Ctrl-C, and says which hosts go on. Without that, the engine would only report a broken
   * connection for each step.
   * @returns settles when the engine has the message
   */
  async interrupt(): Promise<void> {
    if (pulumi.runtime.isDryRun() || this.open.size + this.running.size === 0) return;
    const up = commandLine({ stack: pulumi.getStack() }, "up");
    const said = pulumi.log.warn(interruptedText([...this.running], up, this.selection));
    for (const step of this.open) step.refuse(STEP_INTERRUPTED);
    await Promise.all([said, sleep(REPLY_MILLISECONDS)]);
  }

  private async begin(resourceName: string): Promise<void> {
    const take = this.expected.get(resourceName);
    this.expected.delete(resourceName);
    if (!take) return;
    let step!: OpenStep;
    const ended = new Promise<void>((close, reject) => {
      step = { close, refuse: (why) => reject(new Error(why)) };
    });
    this.open.add(step);
    take(step);
    await ended.finally(() => this.open.delete(step));
  }

  private warnIfSlowed(): void {
    const slots = Number(process.env["PULUMI_NODEJS_PARALLEL"]);
    if (this.hasWarned || this.queued === 0 || !(slots > 0 && this.occupied >= slots)) return;
    this.hasWarned = true;
    void pulumi.log.warn(slowedText(slots));
  }
}

const ofRun = new WeakMap<object, Steps>();

/**
 * Returns the run's `Steps`. All fleets of a run share it, because they share the engine's slots and the hook's name.
 */
export function steps(): Steps {
  return ofRun.getOrInsertComputed(stackRun(), () => new Steps());
}

/** Returns the run's `Steps` if it exists already, and registers no hook. */
export function stepsIfAny(): Steps | undefined {
  return ofRun.get(stackRun());
}
