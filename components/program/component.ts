/** Defines the component `new Fleet(name, args, opts)`. Its public types are in bin/program.d.ts. */

import * as pulumi from "@pulumi/pulumi";
import { FleetResource, runFailedText } from "../fleet/converge/fleetResource";
import { isInline, requireSdkMembers, unknownValue } from "../fleet/resources/sdk";
import {
  type Arguments,
  argumentSource,
  stackArguments,
  stackSource,
} from "../fleet/resources/source";
import { hasRunFailed, stackRun } from "../fleet/resources/stackRun";
import { type FleetOutputs } from "../fleet/run/outputs";
import { type Connector } from "../host/connector";
import { FEATURES } from "./features";

type Property<Key extends keyof FleetOutputs> = pulumi.Output<pulumi.Unwrap<FleetOutputs[Key]>>;

/** Declares one fleet inside a user's own Pulumi program. Its arguments are the `p2p:` settings. */
export class Fleet extends FleetResource {
  readonly peers = this.#output("peers");
  readonly seeds = this.#output("seeds");
  readonly voters = this.#output("voters");
  readonly quorum = this.#output("quorum");
  readonly hosts = this.#output("hosts");
  readonly nodeConf = this.#output("nodeConf");
  readonly p2pDiscovery = this.#output("p2pDiscovery");
  readonly debt = this.#output("debt");
  readonly recap = this.#output("recap");
  readonly report = this.#output("report");
  readonly startKeys = this.#output("startKeys");
  readonly nodeKeys = this.#output("nodeKeys");
  readonly nodeFolders = this.#output("nodeFolders");

  /** @param connector reaches the hosts; the default uses SSH */
  constructor(
    name: string,
    args: Arguments = {},
    opts: pulumi.ComponentResourceOptions = {},
    connector?: Connector,
  ) {
    const source = () => {
      warnOfIgnoredSettings(name, args);
      return argumentSource(args);
    };
    super(name, { source, features: FEATURES, isProgram: false, connector }, opts);
    // This rejection is unhandled on purpose: the SDK reports it, lets the program finish, and then fails the run.
    void this.result().then(() => {
      if (hasRunFailed() && !isInline())
        throw Object.assign(new pulumi.RunError(runFailedText()), { stack: undefined });
    });
  }

  /** Returns the stack's `p2p:` settings in the form of the constructor's arguments. */
  static stackSettings(): Arguments {
    requireSdkMembers();
    return stackArguments();
  }

  /** Resolves to all outputs of the run. They are empty in a preview whose arguments are not known yet. */
  get outputs(): Promise<Partial<FleetOutputs>> {
    return this.result().then((outputs) => outputs ?? {});
  }

  #output<Key extends keyof FleetOutputs>(key: Key): Property<Key> {
    const value = this.result().then((outputs: Partial<FleetOutputs> | undefined) =>
      outputs ? outputs[key] : unknownValue(),
    );
    return pulumi.output(value) as Property<Key>;
  }
}

/** Warns of `p2p:` settings in the stack's file that the component ignores, because they look as if they applied. */
function warnOfIgnoredSettings(name: string, args: Arguments): void {
  const run = stackRun();
  if (run.names.size > 1) return;
  const source = stackSource();
  const ignored = source.names.filter((key) => !(key in args) && source.get(key) !== "");
  if (ignored.length === 0) return;
  void pulumi.log.warn(
    `the fleet ${name} takes its settings from its arguments, and ignores ${ignored.map((key) => `p2p:${key}`).join(", ")} of the stack; to use them, pass { ...Fleet.stackSettings() }`,
  );
}
