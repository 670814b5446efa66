/** Declares the remote commands of each host. */

import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { type Connection } from "../../../hosts/plan/types";
import { briefOf, joinDetails } from "../../host/brief";
import { type VotersRecord } from "../../host/facts/fleetRecord";
import { type JoinSpec } from "../../host/join";
import { type Phase, phaseText } from "../../host/remoteText";
import { type ActivateSpec, type PrepareSpec, type SecretsSpec } from "../../host/spec";
import { type SettingLogin } from "../../host/urlCredentials";
import { isLeftOutBy } from "../common/engineCommand";
import { nonceOf, type CommandDecision } from "../conditions/commandDecision";
import { type CommandResult } from "../run/commandResult";
import { type Runner, type ActivateOptions, type PlannedCommand, type Enclosed } from "../run/task";
import { diffSettings, optionsInInput, stdinOf } from "./commandInputs";
import { connectionInputs, pluginConnection } from "./connection";
import { valueOf } from "./engineRecord";
import { type Call, HostCommands } from "./hostCommands";
import { inputForPlan } from "./operations";
import { isProtected } from "./sdk";
import { engineCommand } from "./stackRun";
import { steps } from "./steps";

const COMPONENT = "p2p:components:P2pHost";

/**
 * This component is the parent of the hosts' commands. One is enough for the whole fleet, because a command's URN
 * contains its parent's type but not its name.
 */
export class HostParent extends pulumi.ComponentResource {
  /** The commands' names begin with this, so that a stack can have several fleets. */
  readonly prefix: string;
  readonly fleet: pulumi.Resource | undefined;

  constructor(
    name: string,
    args: { readonly prefix?: string; readonly outputs?: pulumi.Inputs } = {},
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super(COMPONENT, name, {}, opts);
    this.prefix = args.prefix ?? "";
    this.fleet = opts?.parent;
    this.registerOutputs(args.outputs ?? {});
  }
}

export interface P2pHostArgs {
  readonly connection: Connection;
  readonly runner: Runner;
  /** This is true if the inputs in the state may have passwords. They are then replaced, and no diff shows them. @default false */
  readonly replacesInputs?: boolean;
  /** These texts are sent with the commands, and stay out of the state. */
  readonly enclosed?: Enclosed;
}

/**
 * Declares one host's commands: `prepare` installs files, `secrets` writes secret files, `join` logs in to the tailnet,
 * and `activate` starts the daemon.
 *
 * Deleting its commands makes no connection and leaves the host as it is; a host is taken down by converging it to
 * `absent` first.
 *
 * The commands are registered by methods, because a rollout registers a host's `activate` only when it is that host's
 * turn. Each runs during its resource's step: see hostCommands.ts.
 *
 * @example
 * const host = new P2pHost("gpu-7", { connection, runner }, { parent: new HostParent("hosts") });
 * host.prepare({ spec, decision: { kind: "needed", drift, nonce } });
 */
export class P2pHost {
  private previousCommand: pulumi.Resource | undefined;
  private readonly calls: Call[] = [];
  private readonly commands: HostCommands;
  /** Remembers the latest call of `activate`, which `activateAgain` repeats. */
  private activation: Call | undefined;

  constructor(
    private readonly name: string,
    private readonly args: P2pHostArgs,
    private readonly opts: { readonly parent: HostParent },
  ) {
    this.commands = new HostCommands(name, args.connection, args.runner.connector);
  }

  /** Declares one command, which depends on the host's previous one. */
  private register(call: Call, decision: CommandDecision): command.remote.Command {
    const { connection, runner, replacesInputs = false } = this.args;
    const diff = diffSettings(call, decision, runner, replacesInputs);
    const resource = new command.remote.Command(
      call.name,
      {
        // By default the program runs the command itself. Without `create`, the plugin never connects.
        ...(call.isByPlugin && decision.kind === "needed"
          ? { connection: pluginConnection(connection), create: phaseText(call.phase) }
          : { connection: connectionInputs(connection) }),
        stdin: inputForPlan(call.stdin, decision),
        logging: command.remote.Logging.None,
        addPreviousOutputInEnv: false,
        ...diff.inputs,
      },
      {
        parent: this.opts.parent,
        // Their parent is never protected, so they cannot inherit this.
        ...(isProtected(this.opts.parent.fleet) && { protect: true }),
        dependsOn: this.previousCommand,
        hooks: steps().hooks,
        // The input of `join` has the auth key, and the provider repeats its inputs as outputs.
        ...(call.phase === "join" && { additionalSecretOutputs: ["stdin"] }),
        ...diff.options,
      },
    );
    this.previousCommand = resource;
    return resource;
  }

  /** Returns a resource for log messages, so that Pulumi shows them beside the host's name. */
  get messages(): pulumi.Resource {
    const { prefix, fleet } = this.opts.parent;
    return rowOf(prefix + this.name, COMPONENT, fleet);
  }

  /**
   * Installs everything that needs no restart of the daemon.
   * @param logins go to the host beside the spec, and are neither in the state nor in a diff
   * @param keepsPreparedCode leaves the commit and the venv that an earlier run has prepared, in place of the spec's
   */
  prepare(
    { spec, decision, inTurn }: PlannedCommand<PrepareSpec>,
    confirm?: Call["confirm"],
    logins?: readonly SettingLogin[],
    keepsPreparedCode = false,
    fleetRecord?: VotersRecord,
  ): Promise<CommandResult> {
    const stdin = stdinOf(briefOf(spec).spec, decision);
    const hasLogins = logins !== undefined && logins.length > 0 && spec.state === "present";
    const extra = {
      ...(hasLogins && { logins }),
      ...(keepsPreparedCode && { keepsStaged: true }),
      ...(fleetRecord && { fleetRecord }),
    };
    // The program always runs such a command itself, because the plugin would store the values in the state.
    const beside = Object.keys(extra).length > 0 ? { extra, isByPlugin: false } : {};
    return this.run({ ...this.call("prepare", stdin), confirm, inTurn, ...beside }, decision);
  }

  /** Writes the host's secret files, with mode 0600. */
  secrets(
    { spec, decision, inTurn }: PlannedCommand<SecretsSpec>,
    confirm?: Call["confirm"],
  ): Promise<CommandResult> {
    return this.run(
      { ...this.call("secrets", stdinOf(briefOf(spec).spec, decision)), confirm, inTurn },
      decision,
    );
  }

  /**
   * Logs the host in to the tailnet.
   * @param key the auth key, or null if none is needed
   */
  join(
    { spec, decision, needsPrepare }: PlannedCommand<JoinSpec>,
    key: pulumi.Output<string> | null,
  ): Promise<CommandResult> {
    // Pulumi masks every word of a secret input throughout its output, so this input has only a digest and the key.
    if (decision.kind === "waiting")
      return this.run(this.call("join", JSON.stringify({ waiting: true })), decision);
    const details = joinDetails(spec, nonceOf(decision)).digest;
    const stdin = pulumi.output(key).apply((text) => JSON.stringify({ details, key: text }));
    return this.run({ ...this.call("join", pulumi.secret(stdin)), needsPrepare }, decision);
  }

  /** Switches the release and waits until it is healthy. */
  activate(
    { spec, decision, inTurn }: PlannedCommand<ActivateSpec>,
    options: ActivateOptions = {},
    whyNot?: Call["whyNot"],
  ): Promise<CommandResult> {
    const recorded = optionsInInput(options, this.args.runner);
    this.activation = this.call(
      "activate",
      stdinOf({ ...briefOf(spec).spec, ...recorded }, decision),
    );
    // The plugin's command has the usual time limit, which a new leader's last copy may pass.
    if (spec.state === "present" && spec.restoresData)
      this.activation = { ...this.activation, isByPlugin: false };
    return this.run({ ...this.activation, extra: options, whyNot, inTurn }, decision);
  }

  /**
   * Repeats `activate` on a host that was busy training. This runs outside the engine, so the wait blocks no other
   * resource.
   */
  activateAgain(options: ActivateOptions): Promise<CommandResult> {
    if (this.activation === undefined) return Promise.resolve({ kind: "not run" });
    return this.commands.repeat({ ...this.activation, extra: options });
  }

  /**
   * Returns whether `--target` or `--exclude` leaves the whole host out. The engine shows that only for a command that
   * would change, so for a host that waits it is read from the command line.
   */
  async isUntargeted(): Promise<boolean> {
    const urns = this.calls.map(({ row }) => valueOf(row().urn));
    const { selection } = engineCommand();
    return (await Promise.all(urns)).every((urn) => isLeftOutBy(selection, urn ?? "") === true);
  }

  private call(phase: Phase, stdin: pulumi.Input<string>): Call {
    const name = `${this.opts.parent.prefix}${this.name}-${phase}`;
    const row = () => rowOf(name, "command:remote:Command", this.opts.parent);
    const isByPlugin = this.args.runner.commandRunner === "plugin";
    return { name, phase, stdin, row, isByPlugin, enclosed: this.args.enclosed?.get(phase) };
  }

  private run(call: Call, decision: CommandDecision): Promise<CommandResult> {
    this.calls.push(call);
    const register = () => this.register(call, decision);
    if (decision.kind === "needed") return this.commands.run(call, register);
    register();
    return Promise.resolve({ kind: "not run" });
  }
}

/**
 * Returns a stand-in that has only the resource's URN, for log messages. A message about the resource itself would wait
 * for the end of its step, and hold up all others.
 */
function rowOf(name: string, type: string, parent: pulumi.Resource | undefined): pulumi.Resource {
  return { urn: pulumi.createUrn(name, type, parent) } as pulumi.Resource;
}
