/**
 * Runs one host's commands in order. Each runs while the engine creates or updates its resource, which Pulumi calls a
 * step. steps.ts keeps that step open until the command has ended.
 */

import * as pulumi from "@pulumi/pulumi";
import { type Connection } from "../../../hosts/plan/types";
import { type Phase } from "../../host/remoteText";
import { parseVerdict } from "../../host/verdict";
import { type CommandResult, failureOf } from "../run/commandResult";
import { type Runner } from "../run/task";
import { type CommandOutputs, type EngineRecord, recordOf, valueOf } from "./engineRecord";
import { logError } from "./stackRun";
import { type OpenStep, steps } from "./steps";

/** Describes one command to run on a host. */
export interface Call {
  /** The name of the command's resource. */
  readonly name: string;
  readonly phase: Phase;
  readonly stdin: pulumi.Input<string>;
  readonly isByPlugin: boolean;
  /** Returns the resource beside which Pulumi shows the command's messages. */
  readonly row: () => pulumi.Resource;
  /** The program sends these values to the agent beside `stdin`, so they stay out of the state. */
  readonly extra?: object;
  /** The packed texts whose digests are in `stdin`. They are sent in the same way. */
  readonly enclosed?: Readonly<Record<string, string>>;
  /** True if the command cannot succeed after a failed `prepare`, and is not tried then. @default false */
  readonly needsPrepare?: boolean;
  /** Is called when the step begins. If it returns a reason, the command does not run. */
  readonly whyNot?: () => Promise<string | undefined>;
  /**
   * Limits how many hosts run the command at once. A host takes its turn only after its step has begun, so it never
   * blocks the others while it waits for the engine.
   */
  readonly inTurn?: (work: () => Promise<CommandResult>) => Promise<CommandResult>;
  /** Is called right after the command, and may change its result. */
  readonly confirm?: (result: CommandResult) => Promise<CommandResult>;
}

const NOT_RUN: CommandResult = { kind: "not run" };

export class HostCommands {
  /** Resolves to the result of the latest command. */
  private previous: Promise<CommandResult> = Promise.resolve(NOT_RUN);
  /** Becomes true when a command ends without a result, as after a lost connection. No later command runs then. */
  private isLost = false;
  /** Becomes true when `prepare` fails. Later failures are only its consequences, so they are not reported. */
  private isUnprepared = false;

  constructor(
    private readonly host: string,
    private readonly connection: Connection,
    private readonly connector: Runner["connector"],
  ) {}

  /**
   * Registers a command, and runs it after the previous one, during its resource's step.
   * @param register makes the command's resource, which has to depend on that of the previous command
   */
  run(call: Call, register: () => CommandOutputs): Promise<CommandResult> {
    if (pulumi.runtime.isDryRun() && !steps().mayLeaveOut) {
      register();
      return Promise.resolve(NOT_RUN);
    }
    const stepStart = steps().expect(call.name);
    const recorded = recordOf(register(), call.stdin);
    if (pulumi.runtime.isDryRun()) return previewOf(stepStart, recorded);
    this.previous = this.previous.then(async () => {
      const step = await steps().whileQueued(
        Promise.race([stepStart, recorded.then(() => undefined)]),
      );
      // If the engine begins the step after the time limit, nothing would close it, so it is refused.
      if (!step) void stepStart.then((late) => late.refuse("the run has given up this command"));
      const { inTurn = (work) => work() } = call;
      const result = await (step
        ? steps().whileOpen(() => inTurn(() => this.runInStep(step, call, recorded)))
        : inTurn(async () => this.withoutStep(call, await recorded)));
      this.isLost ||= result.kind === "lost";
      this.isUnprepared ||= call.phase === "prepare" && failureOf(result) !== undefined;
      return result;
    });
    return this.previous;
  }

  /** Sends a command to the host and reports its result. It can also be used after the command's step has ended. */
  async repeat(call: Call): Promise<CommandResult> {
    if (call.needsPrepare && this.isUnprepared) return NOT_RUN;
    return this.finish(call, await this.send(call));
  }

  private async runInStep(
    step: OpenStep,
    call: Call,
    recorded: Promise<EngineRecord>,
  ): Promise<CommandResult> {
    try {
      const why = await this.whyNot(call);
      // Failing the step is the only way to keep the plugin from running the command.
      if (why !== undefined && call.isByPlugin) step.refuse(why);
      if (why !== undefined) return NOT_RUN;
      if (!call.isByPlugin) return await this.repeat(call);
      step.close();
      const ended = await steps().whileRunning(
        { host: this.host, phase: call.phase },
        () => recorded,
      );
      return await this.finish(call, pluginResult(call.phase, ended));
    } finally {
      step.close();
    }
  }

  /**
   * Handles a command whose hook was never called: the engine has left it out, or has recorded it without the hook, as
   * it does under mocks or when a transform has replaced the hook.
   */
  private async withoutStep(call: Call, recorded: EngineRecord): Promise<CommandResult> {
    if (this.isLost) return NOT_RUN;
    if (recorded.kind === "left out") return recorded;
    if (recorded.kind === "failed")
      return this.report(call, { kind: "lost", why: "the engine did not accept the command" });
    if (call.isByPlugin) return this.finish(call, pluginResult(call.phase, recorded));
    return this.repeat(call);
  }

  private async whyNot(call: Call): Promise<string | undefined> {
    const why = this.isLost ? "not run: the command before it was lost" : await call.whyNot?.();
    if (why !== undefined) void pulumi.log.warn(why, call.row());
    return why;
  }

  private async send({ phase, stdin, extra, enclosed }: Call): Promise<CommandResult> {
    const input = JSON.parse((await valueOf(pulumi.output(stdin))) ?? "{}") as object;
    return steps().whileRunning({ host: this.host, phase }, () =>
      this.connector.runPhase(
        this.connection,
        phase,
        JSON.stringify({ ...input, ...extra, enclosed }),
      ),
    );
  }

  private async finish(call: Call, result: CommandResult): Promise<CommandResult> {
    return this.report(call, (await call.confirm?.(result)) ?? result);
  }

  private report({ row }: Call, result: CommandResult): CommandResult {
    const failure = failureOf(result);
    if (failure !== undefined && !this.isUnprepared) logError(failure, row());
    if (result.kind === "verdict" && result.verdict.outcome === "blocked")
      void pulumi.log.warn(result.verdict.error ?? "blocked", row());
    return result;
  }
}

/** A preview runs nothing, but its steps show what `--target` excludes. */
async function previewOf(
  stepStart: Promise<OpenStep>,
  recorded: Promise<EngineRecord>,
): Promise<CommandResult> {
  const step = await Promise.race([stepStart, recorded.then(() => undefined)]);
  step?.close();
  const isLeftOut = !step && steps().hooks && (await recorded).kind === "left out";
  return isLeftOut ? { kind: "left out" } : NOT_RUN;
}

function pluginResult(phase: Phase, recorded: EngineRecord): CommandResult {
  if (recorded.kind !== "recorded")
    return { kind: "lost", why: `${phase}: the command did not finish: the plugin has failed` };
  const parsed = parseVerdict(recorded.stdout);
  return parsed.ok
    ? { kind: "verdict", verdict: parsed.value }
    : { kind: "lost", why: parsed.error };
}
