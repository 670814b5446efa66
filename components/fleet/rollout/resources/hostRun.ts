/**
 * Registers one host's commands with Pulumi, and holds their results. Most begin at once; `activate` waits for its turn.
 * Example: w2 is prepared while the canary soaks. The canary fails, so w2's `activate` is registered as held, and not
 * run.
 * Rules: components/fleet/rollout/README.md#a-bad-commit-then-a-good-one
 */

import * as pulumi from "@pulumi/pulumi";
import { type CommandDecision } from "../../conditions/commandDecision";
import { hold } from "../../conditions/hold";
import { LIMITED } from "../../conditions/probe";
import { UNPREPARED } from "../../conditions/rolloutHolds";
import { isReplaced } from "../../conditions/succession";
import { type HostParent, P2pHost } from "../../resources/p2pHost";
import { warn } from "../../resources/previewLog";
import { runProgress } from "../../resources/progress";
import { logError } from "../../resources/stackRun";
import { type CommandResult, failureOf } from "../../run/commandResult";
import { carrying, hasOnlyCodeFailed, keepsOwnCode, keepsRelease } from "../../run/holdRelease";
import { holdTask } from "../../run/holdTask";
import { type Runner, type Task, type TaskResult, type ActivateOptions } from "../../run/task";
import { type VerdictTracker } from "../../run/verdictTracker";
import { confirmReachable, mayCutOff } from "../disarm";
import { HeadStart } from "../headStart";

/** A host that the operator has left out gets this decision, which is no failure. */
export const LEFT_OUT = hold(LIMITED, "skipped: left out by --target or --exclude");

const PREPARE_FAILED = "prepare failed";

const NOT_RUN: CommandResult = { kind: "not run" };

export class HostRun {
  /** This is undefined until the host's `activate` has ended, or was postponed. */
  result: TaskResult | undefined;
  /** It ends when `activate` is sent, or is known not to run. */
  readonly headStart = new HeadStart();
  private readonly host: P2pHost;
  private isCarrying = false;
  /** These commands have to succeed before the daemon is restarted. */
  private earlier: Promise<Preparation> | undefined;

  /**
   * Registers every command but `activate`. In two cases they wait for the host's turn: they would disturb a daemon that
   * is yet to be taken over, or they would cancel the host's pending switch.
   */
  constructor(
    public task: Task,
    parent: HostParent,
    private readonly runner: Runner,
    private readonly codeVerdicts: Pick<VerdictTracker, "holdRelease">,
  ) {
    const { name, connection, replacesInputs, enclosed } = task;
    const args = { connection, runner: runnerOf(task, runner), replacesInputs, enclosed };
    this.host = new P2pHost(name, args, { parent });
    for (const warning of task.warnings) this.log("warn", warning);
    if (!isReplaced(task.facts) && !task.hasSwitchToOtherCode) this.earlier = this.prepare(task);
  }

  /** True once the commands before `activate` are registered. */
  get hasBegun(): boolean {
    return this.earlier !== undefined;
  }

  private get before(): Promise<Preparation> {
    return (this.earlier ??= this.prepare(this.task));
  }

  private prepare(task: Task, keepsPreparedCode = false): Promise<Preparation> {
    const { host, runner } = this;
    const guarded = mayCutOff(task.prepare.spec);
    const confirm = (result: CommandResult) =>
      confirmReachable(runner.connector, task, result, guarded);
    const before = Promise.all([
      host.prepare(
        task.prepare,
        confirm,
        task.logins,
        keepsPreparedCode || keepsOwnCode(task),
        task.fleetRecord,
      ),
      task.secrets ? host.secrets(task.secrets, confirm) : NOT_RUN,
      task.join ? host.join(task.join, task.join.key) : NOT_RUN,
    ]).then(([prepare, secrets, join]) => ({ prepare, secrets, join }));
    return runProgress.during({ host: task.name, what: "files and packages" }, before);
  }

  get name(): string {
    return this.task.name;
  }

  /** Shows a message beside the host's name. */
  log(level: "info" | "warn" | "error", text: string): void {
    if (level === "error") logError(text, this.host.messages);
    else if (level === "warn") warn(text, { host: this.name, row: this.host.messages });
    else void pulumi.log.info(text, this.host.messages);
  }

  /** Returns why the results of the earlier commands do not allow `activate`, or undefined if they do. */
  async whyUnprepared(): Promise<{ why: string; isFailure: boolean } | undefined> {
    const { prepare, secrets, join } = await this.before;
    if (await this.isLeftOut())
      return { why: "left out by --target or --exclude", isFailure: false };
    if (this.stopsActivation(prepare)) return { why: PREPARE_FAILED, isFailure: true };
    if (failureOf(secrets) !== undefined)
      return { why: "its secret files could not be written", isFailure: true };
    if (join.kind === "lost") return { why: "its session was lost", isFailure: true };
    return undefined;
  }

  /** Judges the result of `prepare`. Code that could not be fetched or built is only held, and the host goes on without it. */
  protected stopsActivation(prepare: CommandResult): boolean {
    if (failureOf(prepare) === undefined) return false;
    if (!hasOnlyCodeFailed(prepare)) return true;
    const kept =
      !this.result &&
      !this.task.heldRelease &&
      carrying(this.task, hold(UNPREPARED, PREPARE_FAILED));
    if (kept) this.carry(kept);
    return !keepsRelease(this.task);
  }

  /** Returns whether `--target` has excluded one of the commands before `activate`. */
  async isLeftOut(): Promise<boolean> {
    return Object.values(await this.before).some(({ kind }) => kind === "left out");
  }

  /** Registers `activate` without running it. A host that has been deferred stays so. */
  async postpone(decision: CommandDecision, options?: ActivateOptions): Promise<void> {
    if (this.result !== undefined) return;
    const { activateDecision } = await this.register(decision, options);
    runProgress.finish(this.name);
    if (
      decision !== this.task.activate.decision &&
      decision.kind === "waiting" &&
      activateDecision !== LEFT_OUT
    )
      this.log("warn", decision.why);
  }

  /** Goes on with a task that keeps the host's release. */
  carry(task: Task): void {
    this.task = task;
    this.isCarrying = true;
    this.codeVerdicts.holdRelease(this.name);
    this.result &&= { ...this.result, carried: task };
  }

  /** Holds a host that was deferred, so that it does not switch by itself after its job either. */
  endDeferral(decision: CommandDecision): void {
    this.result &&= { ...this.result, activate: NOT_RUN, activateDecision: decision };
  }

  /**
   * Runs `activate`, or repeats it if the host was deferred.
   * @param lateRefusal is called when the engine begins the step, which may be long after this call
   */
  async activate(options: ActivateOptions, lateRefusal?: LateRefusal): Promise<CommandResult> {
    if (this.result === undefined)
      return (await this.register(this.task.activate.decision, options, lateRefusal)).activate;
    const activate = await this.host.activateAgain(options);
    this.result = { ...this.result, activate };
    return activate;
  }

  private async register(
    decision: CommandDecision,
    options?: ActivateOptions,
    lateRefusal?: LateRefusal,
  ): Promise<TaskResult> {
    const isHeld = decision.kind === "waiting";
    const keepsPreparedCode = isHeld && !this.hasBegun && this.task.hasSwitchToOtherCode === true;
    this.earlier ??= this.prepare(
      isHeld ? holdTask(this.task, decision) : this.task,
      keepsPreparedCode,
    );
    let decided = decision;
    const whyNot = async (): Promise<string | undefined> => {
      decided = (await lateRefusal?.()) ?? decision;
      return decided.kind === "waiting" ? decided.why : undefined;
    };
    const inTurn = (work: () => Promise<CommandResult>) => {
      this.headStart.end();
      return work();
    };
    const step = { spec: this.task.activate.spec, decision, inTurn };
    const activate = await this.host.activate(step, options, whyNot).finally(this.headStart.end);
    const isLeftOut =
      activate.kind === "left out" ||
      (await this.isLeftOut()) ||
      (decision.kind === "waiting" && (await this.host.isUntargeted()));
    this.result = {
      ...(await this.before),
      activate,
      activateDecision: isLeftOut ? LEFT_OUT : decided,
      ...(keepsPreparedCode && { keepsPreparedCode }),
      ...(this.isCarrying && { carried: this.task }),
    };
    return this.result;
  }
}

type Preparation = Pick<TaskResult, "prepare" | "secrets" | "join">;
/** Returns who runs the task's commands. The plugin cannot send a Mac's folder, so the program always does. */
function runnerOf({ installer }: Task, runner: Runner): Runner {
  if (!installer) return runner;
  return {
    connector: { runPhase: installer, disarm: (...args) => runner.connector.disarm(...args) },
  };
}

type LateRefusal = () => Promise<CommandDecision | undefined>;

export const needsActivation = ({ task }: HostRun): boolean =>
  task.activate.decision.kind === "needed";

/** Returns the hosts that have to be activated and have not had their turn. */
export const pendingOf = (hosts: readonly HostRun[]): HostRun[] =>
  hosts.filter((host) => needsActivation(host) && host.result === undefined);
