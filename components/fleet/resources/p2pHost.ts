import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { describeDrift, nonceOf, type CommandDecision } from "../commandDecision";
import { type Connection } from "../../../hosts/plan/types";
import { briefOf, joinDetails } from "../../host/brief";
import { type Phase } from "../../host/remoteText";
import { type PhaseRunner } from "../../host/runPhase";
import {
  type ActivatePresent,
  type ActivateSpec,
  type PrepareSpec,
  type SecretsSpec,
} from "../../host/spec";
import { type SettingLogin } from "../../host/urlCredentials";
import { type JoinSpec } from "../../host/join";
import { acceptedInput, type CommandResult } from "./commandResult";
import { connectionInputs } from "./connection";
import { type Scope, TOP_LEVEL } from "./scope";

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

/** The desired state, and whether there is work to do now. */
export interface Step<Spec> {
  readonly spec: Spec;
  readonly work: CommandDecision;
}

/** What belongs to one run. It goes to the host beside the spec, and is neither in the state nor in a diff. */
export type ActivateOptions = Pick<
  ActivatePresent,
  "soakSeconds" | "drainSeconds" | "endJobs" | "operator"
>;

const NOT_RUN: CommandResult = { kind: "not run" };

/**
 * One host of the fleet: installed files (`prepare`), secret files (`secrets`) and the running daemon (`activate`).
 * Deleting its commands makes no connection and leaves the host as it is; a host is taken down by converging it to
 * `absent` first.
 *
 * The commands are registered by methods, because a rollout registers a host's `activate` only when it is that host's
 * turn. The resources only record them: the program runs each over its own connection, because the engine ends the whole
 * run when a resource fails (docs/decisions/0036-the-program-runs-commands.md).
 *
 * @example
 * const host = new P2pHost("gpu-7", connection, new HostParent("hosts"), runPhase);
 * host.prepare({ spec, work: { kind: "needed", drift, nonce } });
 */
export class P2pHost {
  private last: pulumi.Resource[] = [];
  /** How the latest command that had work ended. */
  private previous: Promise<CommandResult> = Promise.resolve(NOT_RUN);
  /** A command was lost, so no later one runs. */
  private isLost = false;
  /** The input of `activate`, once the engine has accepted it. */
  private activation: string | undefined;

  constructor(
    private readonly name: string,
    private readonly connection: Connection,
    private readonly parent: HostParent,
    private readonly runPhase: PhaseRunner,
    /** The inputs in the state may have passwords: they are replaced, and no diff shows them. */
    private readonly replacesInputs = false,
  ) {}

  /** Shows messages beside the host's name, also where no component has it. */
  get messages(): pulumi.Resource {
    const { prefix, parent } = this.parent.scope;
    return { urn: pulumi.createUrn(prefix + this.name, COMPONENT, parent) } as pulumi.Resource;
  }

  /**
   * Installs everything that needs no restart of the daemon.
   * @param logins go to the host beside the spec, and are neither in the state nor in a diff
   */
  prepare(
    { spec, work }: Step<PrepareSpec>,
    logins?: readonly SettingLogin[],
  ): Promise<CommandResult> {
    return this.run("prepare", stdinOf(briefOf(spec).spec, work), work, (input) => {
      const isSent = logins !== undefined && spec.state === "present";
      const whole = isSent ? JSON.stringify({ ...(JSON.parse(input) as object), logins }) : input;
      return this.runPhase(this.connection, "prepare", whole);
    });
  }

  /** Writes files of mode 0600. */
  secrets({ spec, work }: Step<SecretsSpec>): Promise<CommandResult> {
    return this.run("secrets", stdinOf(briefOf(spec).spec, work), work);
  }

  /**
   * Logs in to the tailnet.
   * @param key null if none is needed
   */
  join({ spec, work }: Step<JoinSpec>, key: pulumi.Output<string> | null): Promise<CommandResult> {
    if (work.kind === "waiting") return this.run("join", stdinOf({}, work), work);
    // Pulumi masks the words of a secret input everywhere in its output, so there are no others than the key.
    const details = joinDetails(spec, nonceOf(work)).digest;
    const stdin = pulumi.output(key).apply((text) => JSON.stringify({ details, key: text }));
    return this.run("join", pulumi.secret(stdin), work);
  }

  /** Switches the release and waits until it is healthy. */
  activate(
    { spec, work }: Step<ActivateSpec>,
    options: ActivateOptions = {},
  ): Promise<CommandResult> {
    return this.run("activate", stdinOf(briefOf(spec).spec, work), work, (input) => {
      this.activation = input;
      return this.activateAgain(options);
    });
  }

  /** Repeats `activate` on a host that was deferred. */
  activateAgain(options: ActivateOptions): Promise<CommandResult> {
    if (this.activation === undefined) return Promise.resolve(NOT_RUN);
    const input = { ...(JSON.parse(this.activation) as object), ...options };
    return this.runPhase(this.connection, "activate", JSON.stringify(input));
  }

  private run(
    phase: Phase,
    stdin: pulumi.Input<string>,
    work: CommandDecision,
    perform = (input: string): Promise<CommandResult> =>
      this.runPhase(this.connection, phase, input),
  ): Promise<CommandResult> {
    const resource = this.register(phase, stdin, work);
    if (work.kind !== "needed" || pulumi.runtime.isDryRun()) return Promise.resolve(NOT_RUN);
    this.previous = this.previous.then(async () => {
      if (this.isLost) return NOT_RUN;
      const input = await acceptedInput(resource, stdin);
      const ending = typeof input === "string" ? await perform(input) : input;
      this.isLost = ending.kind === "lost";
      return ending;
    });
    return this.previous;
  }

  private register(
    phase: Phase,
    stdin: pulumi.Input<string>,
    work: CommandDecision,
  ): command.remote.Command {
    const isReplaced = this.replacesInputs && (phase === "prepare" || phase === "activate");
    const resource = new command.remote.Command(
      `${this.parent.scope.prefix}${this.name}-${phase}`,
      {
        // Without `create`, the plugin never connects.
        connection: connectionInputs(this.connection),
        stdin,
        logging: command.remote.Logging.None,
        addPreviousOutputInEnv: false,
      },
      {
        parent: this.parent,
        dependsOn: this.last,
        // Only a command with work to do may change: see components/fleet/commandDecision.ts.
        ignoreChanges: work.kind === "needed" || isReplaced ? [] : ["*"],
        ...(isReplaced ? { hideDiffs: ["stdin"] } : {}),
        ...(phase === "join" ? { additionalSecretOutputs: ["stdin"] } : {}),
      },
    );
    this.last = [resource];
    return resource;
  }
}

/** JSON with the desired state first, then why the command runs or waits. */
function stdinOf(spec: object, work: CommandDecision): string {
  switch (work.kind) {
    case "in-order":
      return JSON.stringify(spec);
    case "needed": {
      const drift = describeDrift(work.drift, !pulumi.runtime.isDryRun());
      // The nonce is the key, so that the same drift in a later run is a difference again.
      return JSON.stringify({ ...spec, drift: { [work.nonce]: drift } });
    }
    case "waiting":
      return JSON.stringify({ ...spec, waiting: work.why });
  }
}
