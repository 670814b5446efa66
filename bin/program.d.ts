/** Types of `require("p2p-fleet")`; docs/reference/public.md lists what else is public. */

import {
  type ComponentResource,
  type ComponentResourceOptions,
  type Input,
  type Output,
} from "@pulumi/pulumi";
import { type Secrets, type Settings } from "./settings";

/**
 * Converges the fleet according to the stack's `p2p:…` settings. A program of one line: `module.exports =
 * require("p2p-fleet");`
 */
declare function program(): Promise<program.FleetOutputs>;

declare namespace program {
  /** The settings `p2p:<key>`. Any of them may be an output, or contain outputs. */
  interface FleetArgs extends Omit<Settings, "inventory">, Secrets {
    /** Path of the inventory, or what the file would contain (docs/reference/inventory.md). @default "distributed_hosts.yaml" */
    readonly inventory?: Input<string | Readonly<Record<string, unknown>>>;
    /** Where relative paths start. @default the folder of Pulumi.yaml; in an inline program the working folder */
    readonly directory?: Input<string>;
  }

  /** A fleet in a program of your own: docs/reference/component.md. Its properties resolve when the run has finished with every host. */
  const Fleet: {
    /** @param name unique among the stack's fleets: letters, digits, `_`, `.` and `-` */
    new (name: string, args?: FleetArgs, opts?: ComponentResourceOptions): Fleet;
    /** The stack's `p2p:` settings as arguments. */
    stackSettings(): FleetArgs;
  };

  /** Every output is a property. */
  interface Fleet extends ComponentResource, FleetProperties {
    /** All outputs, for a program to export. Empty in a preview that does not know the arguments. */
    readonly outputs: Promise<Partial<FleetOutputs>>;
  }

  type FleetProperties = {
    readonly [Key in keyof Required<FleetOutputs>]: Output<ValueOf<FleetOutputs[Key]>>;
  };
  type ValueOf<T> = T extends Output<infer Value> ? Value : T;

  /** The stack's outputs. */
  interface FleetOutputs {
    /** Addresses that a new node gives as `--peers`: effective voters and relays. With path forwarders, they work only on the fleet's hosts. */
    readonly peers: readonly string[];
    /** Addresses tried first: effective voters. */
    readonly seeds: readonly string[];
    /** Declared voters. */
    readonly voters: readonly string[];
    /** Of the declared voters: how many can vote, how many are needed, and how many more may fail. */
    readonly quorum: {
      readonly declared: number;
      readonly effective: number;
      readonly required: number;
      readonly margin: number;
    };
    /** Every host of the inventory by name. */
    readonly hosts: Readonly<Record<string, HostOutput>>;
    /** Text of node.conf by host. */
    readonly nodeConf: Readonly<Record<string, string>>;
    /** In the shape of the inventory's `p2p_discovery`. */
    readonly p2pDiscovery: {
      readonly methods: readonly string[];
      readonly cloudflare_endpoint: string | null;
      readonly entry: readonly string[];
      readonly nodes: Readonly<Record<string, DiscoveryNode>>;
    };
    /** Hosts that could not be probed, since when and why. */
    readonly debt: Readonly<Record<string, { readonly since: string; readonly why: string }>>;
    /** What happened, and what to do about it. */
    readonly recap: {
      readonly light: string;
      readonly reasons: readonly string[];
      /** Hosts by outcome, worst first. */
      readonly groups: readonly {
        readonly kind: string;
        readonly detail: string;
        readonly hosts: readonly string[];
      }[];
      /** Value for `p2p:limit` that retries pending and failed hosts. */
      readonly retry: string | null;
    };
    /** The recap as Markdown. */
    readonly report: string;
    /** The newest auth key of each class, for start scripts; omitted without a tailnet. */
    readonly startKeys?: Output<Record<string, string>>;
    /** The key with which a provider's containers join by themselves; omitted without `p2p:selfProvisioning`. */
    readonly nodeKeys?: Output<Record<string, string>>;
    /** What `fleet outputs --format node` unpacks, by host; omitted without self-managed hosts. */
    readonly nodeFolders?: Output<Record<string, string>>;
  }

  interface HostOutput {
    readonly action: "deploy" | "member" | "skip" | "refused";
    readonly provider: string;
    /** Outcome of the last run. */
    readonly state: string;
    readonly detail: string;
    /** Digest of the release that was last seen healthy; null if unknown. */
    readonly release: string | null;
    /** The commit that it was last seen to run; null if that is unknown, and left out before 0.6.0. */
    readonly commit?: string | null;
    /** What was last found there and decides, with the inventory, what the host gets; null if nothing ever was. */
    readonly machine?: {
      readonly init: "systemd" | "supervisord" | "launchd" | "none";
      /** A TUN device can be opened. */
      readonly tun: boolean;
      readonly tailnetFolder: string | null;
      readonly tailnet: { readonly ours: boolean; readonly backend: string | null } | null;
    } | null;
  }

  interface DiscoveryNode {
    readonly number: number;
    readonly loopback: string;
    readonly tailscale_ip: string | null;
    readonly p2p_url: string | null;
    readonly direct: string | null;
  }
}

export = program;
