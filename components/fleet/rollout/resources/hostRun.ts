/** One host in a rollout: its registered commands, and how they ended. */

import * as pulumi from "@pulumi/pulumi";
import { type CommandResult } from "../../resources/commandResult";
import { type ActivateOptions, type HostParent, P2pHost } from "../../resources/p2pHost";
import { type PhaseRunner } from "../../../host/runPhase";
import { hold, type CommandDecision } from "../../commandDecision";
import { confirmReachable, mayCutOff } from "./disarm";
import { progress } from "../../resources/progress";
import { type Task, type TaskResult } from "../../resources/task";
import { logError } from "../../resources/stackRun";

const LEFT_OUT = "outside --target";

const NOT_RUN: CommandResult = { kind: "not run" };

export class HostRun {
  /** Undefined until its `activate` has ended, or was postponed. */
  result: TaskResult | undefined;
  private readonly host: P2pHost;
  /** These have to succeed before the daemon is restarted. */
  private readonly before: Promise<Pick<TaskResult, "prepare" | "secrets" | "join">>;

  /** Registers every command but `activate`. */
  constructor(
    readonly task: Task,
    parent: HostParent,
    run: PhaseRunner,
  ) {
    const host = new P2pHost(task.name, task.connection, parent, run, task.replacesInputs);
    this.host = host;
    for (const warning of task.warnings) this.log("warn", warning);
    const guarded = mayCutOff(task.prepare.spec);
    const confirm = (ending: CommandResult) => confirmReachable(task, ending, guarded);
    const before = Promise.all([
      host.prepare(task.prepare, task.logins).then(confirm),
      task.secrets ? host.secrets(task.secrets).then(confirm) : NOT_RUN,
      task.join ? host.join(task.join, task.join.key) : NOT_RUN,
    ]).then(([prepare, secrets, join]) => ({ prepare, secrets, join }));
    this.before = progress.during({ host: task.name, what: "files and packages" }, before);
  }

  get name(): string {
    return this.task.name;
  }

  /** Shows a message beside the host's name. */
  log(level: "info" | "warn" | "error", text: string): void {
    if (level === "error") logError(text, this.host.messages);
    else void pulumi.log[level](text, this.host.messages);
  }

  /** Why the commands before `activate` do not allow it; undefined if they do. */
  async whyUnprepared(): Promise<{ why: string; isFailure: boolean } | undefined> {
    const { prepare, secrets, join } = await this.before;
    if ([prepare, secrets, join].some(({ kind }) => kind === "left out"))
      return { why: LEFT_OUT, isFailure: false };
    if (failureOf(prepare) !== undefined) return { why: "prepare failed", isFailure: true };
    if (failureOf(secrets) !== undefined)
      return { why: "its secret files could not be written", isFailure: true };
    if (join.kind === "lost") return { why: "its session was lost", isFailure: true };
    return undefined;
  }

  /** Registers `activate` without running it. A host that has been deferred stays so. */
  async postpone(work: CommandDecision): Promise<void> {
    if (this.result !== undefined) return;
    await this.register(work);
    progress.finish(this.name);
    if (work !== this.task.activate.work && work.kind === "waiting") this.log("warn", work.why);
  }

  /** Runs `activate`; again, if the host was deferred. */
  async activate(options: ActivateOptions): Promise<CommandResult> {
    if (this.result === undefined) return this.register(this.task.activate.work, options);
    const activate = await this.host.activateAgain(options);
    this.result = { ...this.result, activate };
    this.report([activate]);
    return activate;
  }

  private async register(work: CommandDecision, options?: ActivateOptions): Promise<CommandResult> {
    const activate = await this.host.activate({ spec: this.task.activate.spec, work }, options);
    const ended = await this.before;
    const endings = [ended.prepare, ended.secrets, ended.join, activate];
    const isLeftOut = endings.some(({ kind }) => kind === "left out");
    const activateWork = isLeftOut && work.kind !== "waiting" ? hold(LEFT_OUT) : work;
    this.result = { ...ended, activate, activateWork };
    this.report(endings);
    return activate;
  }

  private report(endings: readonly CommandResult[]): void {
    for (const ending of endings) {
      const failure = failureOf(ending);
      if (failure !== undefined) this.log("error", failure);
      if (ending.kind === "verdict" && ending.verdict.outcome === "blocked")
        this.log("warn", ending.verdict.error ?? "blocked");
    }
  }
}

/** The error of a command that failed; `blocked` and `deferred` do not count as failures. */
export function failureOf(ending: CommandResult): string | undefined {
  if (ending.kind === "lost") return ending.why;
  if (ending.kind !== "verdict") return undefined;
  const { verdict } = ending;
  if (verdict.ok || verdict.outcome === "blocked" || verdict.outcome === "deferred")
    return undefined;
  const failed = verdict.steps.filter((step) => step.status === "failed");
  const steps = failed.map(({ name, error }) => `${name}: ${error ?? "failed"}`);
  const errors = [...(verdict.error === undefined ? steps : [verdict.error])];
  const { rollback } = verdict;
  if (rollback) {
    const back = rollback.ok
      ? "is healthy again"
      : `is not healthy either: ${rollback.error ?? ""}`;
    errors.push(`rolled back to release ${rollback.to}, which ${back}`);
  }
  return `${verdict.phase}: ${errors.join("; ") || verdict.outcome}`;
}
