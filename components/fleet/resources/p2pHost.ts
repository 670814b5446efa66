import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { describeDrift, nonceOf, type CommandDecision } from "../commandDecision";
import { isLeftOutBy } from "../engineCommand";
import { type Connection } from "../../../hosts/plan/types";
import { briefOf, joinDetails } from "../../host/brief";
import { type Phase, phaseText } from "../../host/remoteText";
import {
  type ActivatePresent,
  type ActivateSpec,
  type PrepareSpec,
  type SecretsSpec,
} from "../../host/spec";
import { type SettingLogin } from "../../host/urlCredentials";
import { type JoinSpec } from "../../host/join";
import { type CommandResult, valueOf } from "./commandResult";
import { connectionInputs, pluginConnection } from "./connection";
import { type Call, HostCommands, type Runner } from "./hostCommands";
import { hasStoredInputs, inputForPlan } from "./operations";
import { type Scope, TOP_LEVEL } from "./scope";
import { engineCommand } from "./stackRun";
import { steps } from "./steps";

const COMPONENT = "p2p:components:P2pHost";

/**
 * The parent of hosts' commands. One is enough for the whole fleet: a command's URN has its parent's type but not its
 * name.
 */
export class HostParent extends pulumi.ComponentResource {
  constructor(
    name: string,
    readonly scope: Scope = TOP_LEVEL,
  ) {
    super(COMPONENT, scope.prefix + name, {}, { parent: scope.parent });
    this.registerOutputs({});
  }
}

/** Pairs the desired state of one phase with the decision whether its command has to run. */
export interface Step<Spec> {
  readonly spec: Spec;
  readonly decision: CommandDecision;
  /** Makes `prepare` or `secrets` take turns with those of other hosts. @default all run at once */
  readonly inTurn?: Call["inTurn"];
}

/** Holds the packed texts that each phase needs on the host, by digest. */
export type Enclosed = ReadonlyMap<Phase, Readonly<Record<string, string>>>;

/**
 * These options belong to one run. The program sends them beside the spec, so they are neither in the state nor in a
 * diff.
 */
export type ActivateOptions = Pick<
  ActivatePresent,
  "soakSeconds" | "drainSeconds" | "endJobs" | "operator" | "runStart"
>;

/**
 * One host of the fleet: installed files (`prepare`), secret files (`secrets`) and the running daemon (`activate`).
 * Deleting its commands makes no connection and leaves the host as it is; a host is taken down by converging it to
 * `absent` first.
 *
 * The commands are registered by methods, because a rollout registers a host's `activate` only when it is that host's
 * turn. Each runs during its resource's step: see hostCommands.ts.
 *
 * @example
 * const host = new P2pHost("gpu-7", connection, new HostParent("hosts"), { connector });
 * host.prepare({ spec, decision: { kind: "needed", drift, nonce } });
 */
export class P2pHost {
  private last: pulumi.Resource[] = [];
  private readonly calls: Call[] = [];
  private readonly commands: HostCommands;
  /** The latest call of `activate`, which `activateAgain` repeats. */
  private activation: Call | undefined;

  constructor(
    private readonly name: string,
    private readonly connection: Connection,
    private readonly parent: HostParent,
    private readonly runner: Runner,
    /** True if the inputs in the state may have passwords. They are then replaced, and no diff shows them. */
    private readonly replacesInputs = false,
    private readonly enclosed: Enclosed = new Map(),
  ) {
    this.commands = new HostCommands(name, connection, runner.connector);
  }

  /** Returns a resource for log messages, so that Pulumi shows them beside the host's name. */
  get messages(): pulumi.Resource {
    const { prefix, parent } = this.parent.scope;
    return rowOf(prefix + this.name, COMPONENT, parent);
  }

  /**
   * Installs everything that needs no restart of the daemon.
   * @param logins go to the host beside the spec, and are neither in the state nor in a diff
   */
  prepare(
    { spec, decision, inTurn }: Step<PrepareSpec>,
    confirm?: Call["confirm"],
    logins?: readonly SettingLogin[],
  ): Promise<CommandResult> {
    const stdin = stdinOf(briefOf(spec).spec, decision);
    const hasLogins = logins !== undefined && logins.length > 0 && spec.state === "present";
    // The plugin could get them only through the state.
    const secret = hasLogins ? { extra: { logins }, isByPlugin: false } : {};
    return this.run({ ...this.call("prepare", stdin), confirm, inTurn, ...secret }, decision);
  }

  /** Writes the host's secret files, with mode 0600. */
  secrets(
    { spec, decision, inTurn }: Step<SecretsSpec>,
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
    { spec, decision }: Step<JoinSpec>,
    key: pulumi.Output<string> | null,
  ): Promise<CommandResult> {
    // Pulumi masks the words of a secret input everywhere in its output, so there are no others than the key.
    if (decision.kind === "waiting")
      return this.run(this.call("join", JSON.stringify({ waiting: true })), decision);
    const details = joinDetails(spec, nonceOf(decision)).digest;
    const stdin = pulumi.output(key).apply((text) => JSON.stringify({ details, key: text }));
    return this.run(this.call("join", pulumi.secret(stdin)), decision);
  }

  /** Switches the release and waits until it is healthy. */
  activate(
    { spec, decision }: Step<ActivateSpec>,
    options: ActivateOptions = {},
    whyNot?: Call["whyNot"],
  ): Promise<CommandResult> {
    // The plugin sends nothing but the resource's input. A saved plan binds that, whoever applies it and when.
    const unplanned = engineCommand().usesPlan ? { operator: undefined, runStart: undefined } : {};
    const recorded = this.runner.commandRunner === "plugin" ? { ...options, ...unplanned } : {};
    this.activation = this.call(
      "activate",
      stdinOf({ ...briefOf(spec).spec, ...recorded }, decision),
    );
    return this.run({ ...this.activation, extra: options, whyNot }, decision);
  }

  /** Repeats `activate` on a host that was deferred. Its step has ended, so that the wait occupies no slot. */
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
    const name = `${this.parent.scope.prefix}${this.name}-${phase}`;
    const row = () => rowOf(name, "command:remote:Command", this.parent);
    const isByPlugin = this.runner.commandRunner === "plugin";
    return { name, phase, stdin, row, isByPlugin, enclosed: this.enclosed.get(phase) };
  }

  private run(call: Call, decision: CommandDecision): Promise<CommandResult> {
    this.calls.push(call);
    const register = () => this.register(call, decision);
    if (decision.kind === "needed") return this.commands.run(call, register);
    register();
    return Promise.resolve({ kind: "not run" });
  }

  private register(
    { name, phase, stdin, isByPlugin }: Call,
    decision: CommandDecision,
  ): command.remote.Command {
    const isReplaced = this.replacesInputs && (phase === "prepare" || phase === "activate");
    const isInDiff = pulumi.runtime.isDryRun() && engineCommand().printsDiff === true;
    const isHidden =
      isInDiff && (isReplaced || (decision.kind === "needed" && !this.runner.showInputs));
    const resource = new command.remote.Command(
      name,
      {
        // Without `create`, the plugin never connects.
        ...(isByPlugin && decision.kind === "needed"
          ? { connection: pluginConnection(this.connection), create: phaseText(phase) }
          : { connection: connectionInputs(this.connection) }),
        // If every difference is hidden, the CLI prints all the old inputs. So this preview, which runs and stores
        // nothing, gets one that is visible.
        ...(isHidden && {
          update: isByPlugin ? phaseText(phase) : "# The plan says what changes.",
        }),
        stdin: inputForPlan(stdin, decision),
        logging: command.remote.Logging.None,
        addPreviousOutputInEnv: false,
      },
      {
        parent: this.parent,
        dependsOn: this.last,
        hooks: steps().hooks,
        // Only a command with work to do may change: see components/fleet/commandDecision.ts.
        ignoreChanges: decision.kind === "needed" || isReplaced ? [] : ["*"],
        ...(isReplaced || isHidden ? { hideDiffs: ["stdin"] } : {}),
        ...(phase === "join" ? { additionalSecretOutputs: ["stdin"] } : {}),
      },
    );
    this.last = [resource];
    return resource;
  }
}

/**
 * Returns a stand-in that has only the resource's URN, for log messages. A message about the resource itself would wait
 * for the end of its step, and hold up all others.
 */
function rowOf(name: string, type: string, parent: pulumi.Resource | undefined): pulumi.Resource {
  return { urn: pulumi.createUrn(name, type, parent) } as pulumi.Resource;
}

/** Returns a command's input as JSON: the desired state first, then why the command runs or waits. */
function stdinOf(spec: object, decision: CommandDecision): string {
  switch (decision.kind) {
    case "in-order":
      return JSON.stringify(spec);
    case "needed": {
      const drift = describeDrift(decision.drift, hasStoredInputs());
      // The nonce is the key, so that the same drift in a later run is a difference again.
      return JSON.stringify({ ...spec, drift: { [decision.nonce]: drift } });
    }
    case "waiting":
      return JSON.stringify({ ...spec, waiting: decision.why });
  }
}
