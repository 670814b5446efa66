import * as cloudflare from "@pulumi/cloudflare";
import * as pulumi from "@pulumi/pulumi";
import { type Groups } from "../../fleet/state/tunnels";
import { type Kind, type KnownObjects, type Role } from "../stateEntries";
import { valueOf } from "../../fleet/resources/commandResult";
import { type Scope, TOP_LEVEL } from "../../fleet/resources/scope";

export interface TunnelAccessArgs {
  readonly accountId: string;
  /** Name of the zone, used in the objects' names. */
  readonly zone: string;
  /** Suffix of every name. It identifies this stack's objects if others have tunnels in the zone. */
  readonly mark: string;
  /** Lifetime of a service token, such as `8760h`. */
  readonly duration: string;
  readonly objects: KnownObjects;
  /** @default directly below the stack */
  readonly scope?: Scope;
}

export interface ServiceToken {
  readonly clientId: string;
  readonly clientSecret: string;
  /** Expiry time, RFC 3339. */
  readonly expiresAt: string;
}

/** For each name, the resource that has to exist before it is published, so that it is protected first. */
export type Guards = ReadonlyMap<string, pulumi.Resource>;

/** How long hosts wait for Access. What comes later is applied in the next run. */
const MAX_WAIT_MS = 60_000;

const TYPE = "p2p:components:TunnelAccess";

/** Identifies one of its resources: `access-policy`, `access-app-1`, `access-token-1`. */
export const roleOf = (kind: Kind, base: string): Role => ({ kind, parent: TYPE, base });

/**
 * Access control for the fleet's names: only requests with a service token of the fleet are allowed. The current token
 * is created first, because hosts need it. Policy and applications follow when it is known which older tokens have to
 * stay valid.
 */
export class TunnelAccess extends pulumi.ComponentResource {
  private readonly tokens = new Map<number, cloudflare.ZeroTrustAccessServiceToken>();
  private readonly prefix: string;
  private policy: cloudflare.ZeroTrustAccessPolicy | undefined;
  private applications: Readonly<Record<string, cloudflare.ZeroTrustAccessApplication>> = {};

  constructor(private readonly args: TunnelAccessArgs) {
    const { prefix, parent } = args.scope ?? TOP_LEVEL;
    super(TYPE, `${prefix}access`, {}, { parent });
    this.prefix = prefix;
    this.registerOutputs({});
  }

  /** Registers one generation's token, once. */
  private token(generation: number): cloudflare.ZeroTrustAccessServiceToken {
    const known = this.tokens.get(generation);
    if (known) return known;
    const { accountId, duration, objects } = this.args;
    const token = new cloudflare.ZeroTrustAccessServiceToken(
      this.prefix + objects.registration(roleOf("serviceToken", `access-token-${generation}`)).name,
      { accountId, name: this.nameOf(generation), duration },
      { parent: this },
    );
    this.tokens.set(generation, token);
    return token;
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
      applications: await idsOf(Object.entries(this.applications)),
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

  /**
   * Allows the tokens at the names.
   * @param generations tokens that are allowed
   * @returns each name's application
   */
  guard(generations: readonly number[], groups: Groups): Guards {
    const { accountId, objects } = this.args;
    const policy = new cloudflare.ZeroTrustAccessPolicy(
      this.prefix + objects.registration(roleOf("policy", "access-policy")).name,
      {
        accountId,
        name: this.nameOf(),
        // The only decision that accepts service tokens.
        decision: "non_identity",
        includes: generations.map((generation) => ({
          serviceToken: { tokenId: this.token(generation).id },
        })),
      },
      { parent: this },
    );
    this.policy = policy;
    this.applications = Object.fromEntries(
      Object.entries(groups).map(([number, names]) => [
        number,
        new cloudflare.ZeroTrustAccessApplication(
          this.prefix + objects.registration(roleOf("application", `access-app-${number}`)).name,
          {
            accountId,
            name: this.nameOf(number),
            type: "self_hosted",
            destinations: names.map((uri) => ({ type: "public", uri })),
            policies: [{ id: policy.id, precedence: 1 }],
          },
          { parent: this },
        ),
      ]),
    );
    return new Map(
      Object.entries(this.applications).flatMap(([number, application]) =>
        (groups[number] ?? []).map((name) => [name, application] as const),
      ),
    );
  }
}
