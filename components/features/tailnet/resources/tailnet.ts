/** Declares the fleet's resources at Tailscale: the policy, the DNS settings and the auth keys. */

import * as pulumi from "@pulumi/pulumi";
import type * as tailscale from "@pulumi/tailscale";
import { type FleetId, inFleet } from "../../../../hosts/plan/fleetId";
import { keyName, type WantedKey } from "../classKeys";
import { type DnsPlan } from "../dns";
import { keyDescription, stamped } from "../plannedKeys";
import { type PolicyToApply } from "../run/policy";

/**
 * The caller passes Tailscale's Pulumi package in. Loading it takes half a second, so only fleets with a tailnet do.
 */
export type TailscaleSdk = typeof tailscale;

export type TailnetKey = InstanceType<TailscaleSdk["TailnetKey"]>;

/** Describes one host's auth key. If `isNeeded` is false, the key of an earlier run is kept unchanged. */
export interface JoinKey {
  readonly host: string;
  readonly tags: readonly string[];
  readonly isNeeded: boolean;
}

export const TAILNET_TYPE = "p2p:components:Tailnet";

/** The type and the name of the policy's resource, as `PartialRun.maySkip` takes them. */
export const POLICY_RESOURCE = [
  `${TAILNET_TYPE}$tailscale:index/acl:Acl`,
  "tailnet-policy",
] as const;

export interface TailnetArgs {
  /** The children's names begin with this, so that a stack can have several fleets. @default "" */
  readonly prefix?: string;
  /** The keys' descriptions include this ID, so that `fleet orphans` can tell which fleet owns them. */
  readonly fleetId?: FleetId;
  readonly sdk: TailscaleSdk;
  /** Says what happens to the policy: `write` sets it, `keep` leaves it unchanged, and null registers no resource. */
  readonly policy: PolicyToApply;
  readonly dns: DnsPlan | null;
  /** A host's key is valid for this many seconds. */
  readonly keySeconds: number;
  /** Differs from run to run, so that writing the same content again is a change. */
  readonly nonce: string;
}

/**
 * Groups the resources in the tailnet: the policy, DNS settings, a reusable key for each class of start scripts, and a
 * single-use key for every host that joins now. Keys are registered one by one, because an error usually affects all of
 * them. Deleting the component keeps policy and DNS settings and revokes the keys; devices stay until they are logged
 * out.
 *
 * @example
 * const tailnet = new Tailnet("tailnet", { sdk, policy, dns: null, keySeconds: 1800, nonce });
 * await valueOf(tailnet.joinKey({ host: "gpu-7", tags, isNeeded: true }).key);
 */
export class Tailnet extends pulumi.ComponentResource {
  public readonly policy: pulumi.Output<string> | undefined;
  /** Keys depend on the policy, because it assigns the tags to their owners. */
  private readonly keyDependencies: pulumi.Resource[];
  private readonly prefix: string;

  constructor(
    name: string,
    private readonly args: TailnetArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super(TAILNET_TYPE, name, {}, opts);
    this.prefix = args.prefix ?? "";
    const acl = this.createPolicy(name);
    this.createDns(name);
    this.keyDependencies = acl ? [acl] : [];
    this.policy = acl?.acl;
    this.registerOutputs({});
  }

  private createPolicy(name: string): tailscale.Acl | undefined {
    const { sdk, policy, nonce } = this.args;
    if (policy === null) return undefined;
    const isWritten = policy.kind === "write";
    return new sdk.Acl(
      `${name}-policy`,
      {
        acl: isWritten ? stamped(policy.text, nonce) : policy.text,
        overwriteExistingContent: isWritten ? policy.overwrite : true,
      },
      // The program has already compared the live policy with the wanted one. Unless it has to be written, Pulumi
      // ignores it.
      { parent: this, ignoreChanges: isWritten ? [] : ["*"] },
    );
  }

  private createDns(name: string): void {
    const { sdk, dns } = this.args;
    if (dns === null) return;
    const { configuration, generation, isKept } = dns;
    new sdk.DnsConfiguration(
      `${name}-dns${generation === "" ? "" : `-${generation}`}`,
      { ...configuration },
      {
        parent: this,
        ignoreChanges: isKept ? ["*"] : [],
        // Deletion would reset the tailnet's settings after the replacement has written them.
        retainOnDelete: true,
      },
    );
  }

  /** Registers a reusable key for start scripts. Its `key` is a secret. */
  classKey(key: WantedKey): TailnetKey {
    return new this.args.sdk.TailnetKey(
      this.prefix + keyName(key),
      {
        reusable: true,
        ephemeral: key.ephemeral,
        preauthorized: true,
        tags: [...key.tags],
        expiry: key.days * 86_400,
        description: keyDescription(inFleet(key.class, this.args.fleetId), key.generation),
      },
      { parent: this, dependsOn: this.keyDependencies },
    );
  }

  /** Registers a single-use key for one host. Its `key` is a secret. */
  joinKey({ host, tags, isNeeded }: JoinKey): TailnetKey {
    return new this.args.sdk.TailnetKey(
      `${this.prefix}${host}-join-key`,
      {
        reusable: false,
        ephemeral: false,
        preauthorized: true,
        tags: [...tags],
        expiry: this.args.keySeconds,
        description: keyDescription(inFleet(host, this.args.fleetId), this.args.nonce),
        // Joining uses up the key, and the provider must not replace it for that reason.
        recreateIfInvalid: "never",
      },
      {
        parent: this,
        dependsOn: this.keyDependencies,
        ignoreChanges: isNeeded ? [] : ["*"],
      },
    );
  }
}
