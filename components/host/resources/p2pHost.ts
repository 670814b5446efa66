import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { describeDrift, nonceOf, type Work } from "../../fleet/work";
import { type Connection } from "../../../hosts/plan/types";
import { briefOf, joinDetails } from "../brief";
import { type Phase, phaseText } from "../remoteText";
import { type ActivateSpec, type PrepareSpec, type SecretsSpec } from "../spec";
import { type JoinSpec } from "../../tailnet/join";
import { type Ending, endingOf } from "./ending";
import { connectionInputs } from "./connection";

const COMPONENT = "p2p:components:P2pHost";

/**
 * The parent of hosts' commands. One is enough for the whole fleet: a command's URN has its parent's type but not its
 * name.
 */
export class HostParent extends pulumi.ComponentResource {
  constructor(name: string) {
    super(COMPONENT, name);
    this.registerOutputs({});
  }
}

/** The desired state, and whether there is work to do now. */
export interface Step<Spec> {
  readonly spec: Spec;
  readonly work: Work;
}

/**
 * One host of the fleet: installed files (`prepare`), secret files (`secrets`) and the running daemon (`activate`).
 * Deleting its commands makes no connection and leaves the host as it is; a host is taken down by converging it to
 * `absent` first.
 *
 * The commands are registered by methods, because a rollout registers a host's `activate` only when it is that host's
 * turn.
 *
 * @example
 * const host = new P2pHost("gpu-7", connection, new HostParent("hosts"));
 * host.prepare({ spec, work: { kind: "needed", drift, nonce } });
 */
export class P2pHost {
  private readonly connection: command.types.input.remote.ConnectionArgs;
  private last: pulumi.Resource[] = [];

  constructor(
    private readonly name: string,
    connection: Connection,
    private readonly parent: HostParent,
  ) {
    this.connection = connectionInputs(connection);
  }

  /** Shows messages beside the host's name, also where no component has it. */
  get messages(): pulumi.Resource {
    return { urn: pulumi.createUrn(this.name, COMPONENT) } as pulumi.Resource;
  }

  /** Installs everything that needs no restart of the daemon. */
  prepare(step: Step<PrepareSpec>): Promise<Ending> {
    return this.runBrief("prepare", step);
  }

  /** Writes files of mode 0600. */
  secrets(step: Step<SecretsSpec>): Promise<Ending> {
    return this.runBrief("secrets", step);
  }

  /**
   * Logs in to the tailnet.
   * @param key null if none is needed
   */
  join({ spec, work }: Step<JoinSpec>, key: pulumi.Output<string> | null): Promise<Ending> {
    // Pulumi masks the words of a secret input everywhere in its output, so there are no others than the key.
    const details = joinDetails(spec, nonceOf(work)).digest;
    const stdin = pulumi.output(key).apply((text) => JSON.stringify({ details, key: text }));
    return this.run("join", pulumi.secret(stdin), work);
  }

  /** Switches the release and waits until it is healthy. */
  activate(step: Step<ActivateSpec>): Promise<Ending> {
    return this.runBrief("activate", step);
  }

  private runBrief(
    phase: Phase,
    { spec, work }: Step<PrepareSpec | SecretsSpec | ActivateSpec>,
  ): Promise<Ending> {
    return this.run(phase, stdinOf(briefOf(spec).spec, work), work);
  }

  private run(phase: Phase, stdin: pulumi.Input<string>, work: Work): Promise<Ending> {
    const resource = new command.remote.Command(
      `${this.name}-${phase}`,
      {
        connection: this.connection,
        // Without `create` a command never connects, not even a new one: it only represents pending work.
        ...(work.kind === "waiting" ? {} : { create: phaseText(phase) }),
        stdin,
        logging: command.remote.Logging.None,
        // sshd refuses unknown variables, and the provider would print a warning for each command.
        addPreviousOutputInEnv: false,
      },
      {
        parent: this.parent,
        dependsOn: this.last,
        // Only a command with work to do may change: see components/fleet/work.ts.
        ignoreChanges: work.kind === "needed" ? [] : ["*"],
        ...(phase === "join" ? { additionalSecretOutputs: ["stdin"] } : {}),
      },
    );
    this.last = [resource];
    return endingOf(resource, stdin, work);
  }
}

/** JSON with the desired state first, then why the command runs or waits. */
function stdinOf(spec: object, work: Work): string {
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
