/** Declares Cloudflare Access for the tunnels' names: service tokens, one policy, and the applications. */

import * as cloudflare from "@pulumi/cloudflare";
import * as pulumi from "@pulumi/pulumi";
import { valueOf } from "../../../fleet/resources/engineRecord";
import { type Groups } from "../../../fleet/state/tunnels";
import { type Kind, type KnownObjects, type ResourceKey } from "../stateEntries";
import { importOnce } from "./imports";

export interface TunnelAccessArgs {
  readonly accountId: string;
  /** The zone's name appears in the objects' names. */
  readonly zone: string;
  /** Every object's name ends with this, which tells this stack's objects from those of others in the zone. */
  readonly mark: string;
  /** Says how long a service token is valid, such as `8760h`. */
  readonly duration: string;
  readonly objects: KnownObjects;
  /** The children's names begin with this, so that a stack can have several fleets. @default "" */
  readonly prefix?: string;
}

export interface ServiceToken {
  readonly clientId: string;
  readonly clientSecret: string;
  /** Says when the token expires, in RFC 3339 format. */
  readonly expiresAt: string;
}

/** Our objects at Cloudflare that stay in use, even if the state lacks them. */
export interface ExistingAccess {
  /** The IDs of further service tokens that the policy accepts. */
  readonly tokens: readonly string[];
  /** The applications by number. They are imported, because replacing one would leave its names open meanwhile. */
  readonly applications: ReadonlyMap<string, { readonly id: string }>;
}

/** Maps each DNS name to the Access application that has to protect it before it is published. */
export type Guards = ReadonlyMap<string, pulumi.Resource>;

/** Hosts wait at most this long for an Access resource. If it takes longer, the next run applies it. */
const MAX_WAIT_MS = 60_000;

const TYPE = "p2p:components:TunnelAccess";

/** Identifies a child of the component, such as `access-policy`, `access-app-1` or `access-token-1`. */
export const accessResourceKey = (kind: Kind, base: string): ResourceKey => ({
  kind,
  parent: TYPE,
  base,
});

/**
 * Protects the fleet's DNS names, so that only requests with one of its service tokens get through. The current token
 * is created first, because hosts need it. The policy and the applications follow once it is known which older tokens
 * have to stay valid.
 */
export class TunnelAccess extends pulumi.ComponentResource {
  private readonly tokens = new Map<number, cloudflare.ZeroTrustAccessServiceToken>();
  private readonly prefix: string;
  private policy: cloudflare.ZeroTrustAccessPolicy | undefined;
  private readonly applications = new Map<string, cloudflare.ZeroTrustAccessApplication>();

  constructor(
    name: string,
    private readonly args: TunnelAccessArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super(TYPE, name, {}, opts);
    this.prefix = args.prefix ?? "";
    this.registerOutputs({});
  }

  /**
   * Registers the policy and the applications, and returns the application of each DNS name.
   * @param generations are those of the service tokens that the policy accepts
   * @param groups has the DNS names of each application, by its number
   */
  guard(generations: readonly number[], groups: Groups, existing: ExistingAccess): Guards {
    this.policy = this.createPolicy([
      ...generations.map((one) => this.token(one).id),
      ...existing.tokens,
    ]);
    const guards = new Map<string, pulumi.Resource>();
    for (const [number, hostnames] of Object.entries(groups)) {
      const application = this.createApplication(
        number,
        hostnames,
        this.policy,
        existing.applications.get(number)?.id ?? null,
      );
      this.applications.set(number, application);
      for (const hostname of hostnames) guards.set(hostname, application);
    }
    return guards;
  }

  private createPolicy(tokens: readonly pulumi.Input<string>[]): cloudflare.ZeroTrustAccessPolicy {
    return new cloudflare.ZeroTrustAccessPolicy(
      this.childName("policy", "access-policy"),
      {
        accountId: this.args.accountId,
        name: this.nameOf(),
        // No other decision accepts a service token without a login.
        decision: "non_identity",
        includes: tokens.map((tokenId) => ({ serviceToken: { tokenId } })),
      },
      { parent: this },
    );
  }

  private createApplication(
    number: string,
    hostnames: readonly string[],
    policy: cloudflare.ZeroTrustAccessPolicy,
    id: string | null,
  ): cloudflare.ZeroTrustAccessApplication {
    const registration = this.args.objects.registration(
      accessResourceKey("application", `access-app-${number}`),
      id,
    );
    return new cloudflare.ZeroTrustAccessApplication(
      this.prefix + registration.name,
      {
        accountId: this.args.accountId,
        name: this.nameOf(number),
        type: "self_hosted",
        destinations: hostnames.map((uri) => ({ type: "public", uri })),
        policies: [{ id: policy.id, precedence: 1 }],
      },
      { parent: this, ...importOnce(`accounts/${this.args.accountId}`, registration) },
    );
  }

  /**
   * Registers the service token of one generation, unless it is registered already. Each rotation starts a new
   * generation.
   */
  private token(generation: number): cloudflare.ZeroTrustAccessServiceToken {
    const known = this.tokens.get(generation);
    if (known) return known;
    const { accountId, duration } = this.args;
    const token = new cloudflare.ZeroTrustAccessServiceToken(
      this.childName("serviceToken", `access-token-${generation}`),
      { accountId, name: this.nameOf(generation), duration },
      { parent: this },
    );
    this.tokens.set(generation, token);
    return token;
  }

  /** Returns a child's name in the stack. It differs from `base` after the object was deleted at Cloudflare and made again. */
  private childName(kind: Kind, base: string): string {
    return this.prefix + this.args.objects.registration(accessResourceKey(kind, base)).name;
  }

  /** Returns the name at Cloudflare of the policy, or of a numbered token or application. */
  nameOf(number?: number | string): string {
    const { zone, mark } = this.args;
    return ["p2p", zone, ...(number === undefined ? [] : [number]), mark].join(" ");
  }

  /** Returns the IDs of the resources that this run has registered, as far as they are known in time. */
  async ids(): Promise<{
    readonly tokens: ReadonlyMap<number, string>;
    readonly policy: string | undefined;
    readonly applications: ReadonlyMap<string, string>;
  }> {
    const idsOf = async <K>(resources: Iterable<[K, pulumi.CustomResource]>) => {
      const known = new Map<K, string>();
      for (const [key, resource] of resources) {
        const id = await valueOf(resource.id, MAX_WAIT_MS);
        if (id !== undefined) known.set(key, id);
      }
      return known;
    };
    return {
      tokens: await idsOf(this.tokens),
      policy: this.policy && (await valueOf(this.policy.id, MAX_WAIT_MS)),
      applications: await idsOf(this.applications),
    };
  }

  /** Returns a generation's token; undefined in the preview of a new one, and if it was not created in time. */
  async serviceToken(generation: number): Promise<ServiceToken | undefined> {
    const { clientId, clientSecret, expiresAt } = this.token(generation);
    const values = await Promise.all([
      valueOf(clientId, MAX_WAIT_MS),
      valueOf(clientSecret, MAX_WAIT_MS),
      valueOf(expiresAt, MAX_WAIT_MS),
    ]);
    const [id, secret, end] = values;
    if (id === undefined || secret === undefined) return undefined;
    return { clientId: id, clientSecret: secret, expiresAt: end ?? "" };
  }
}
