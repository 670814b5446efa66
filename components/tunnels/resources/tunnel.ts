import * as cloudflare from "@pulumi/cloudflare";
import * as pulumi from "@pulumi/pulumi";
import { type IngressRule } from "../ingress";
import { type Registration } from "../stateEntries";
import { type Scope, TOP_LEVEL } from "../../fleet/resources/scope";

export interface TunnelArgs {
  readonly accountId: string;
  readonly zoneId: string;
  /** DNS name, and name of the tunnel. */
  readonly hostname: string;
  /** Base64 of 32 bytes or more; encrypted in the state. */
  readonly secret: string;
  readonly rules: readonly IngressRule[];
  /** Comment that identifies our records. */
  readonly comment: string;
  readonly registration: Registration;
  /** True for a tunnel that is kept, unchanged, only until its connector is known to be stopped. */
  readonly isKept?: boolean;
  /** @default directly below the stack */
  readonly scope?: Scope;
}

/**
 * A tunnel with its remote configuration and its DNS name. `up` creates tunnel and record before it registers them
 * (components/tunnels/make.ts), so the engine imports them. Deleting the component deletes all three, the name first. A
 * tunnel with a running connector cannot be deleted, so its host is converged to `absent` before.
 *
 * The name is published by a separate method, because its access control has to exist first.
 */
export abstract class Tunnel extends pulumi.ComponentResource {
  private readonly tunnel: cloudflare.ZeroTrustTunnelCloudflared;
  private readonly prefix: string;

  protected constructor(
    type: string,
    private readonly resourceName: string,
    private readonly args: TunnelArgs,
  ) {
    const { prefix, parent } = args.scope ?? TOP_LEVEL;
    super(type, prefix + resourceName, {}, { parent });
    this.prefix = prefix;
    const { accountId, hostname, secret, registration, isKept } = args;
    this.tunnel = new cloudflare.ZeroTrustTunnelCloudflared(
      this.prefix + registration.name,
      {
        accountId,
        name: hostname,
        configSrc: "cloudflare",
        tunnelSecret: pulumi.secret(secret),
      },
      {
        parent: this,
        ...imported(accountId, registration),
        // Its source never changes here, and its secret cannot be read back: the program updates it through the API.
        ignoreChanges: isKept
          ? ["*"]
          : ["configSrc", "tunnelSecret", ...unprepared(registration, ["name"])],
      },
    );
    this.registerOutputs({});
  }

  /**
   * Registers its rules and its DNS name.
   * @param guard what has to exist before the name; null: Access does not guard the name, so the record stays as it is
   * @param registration the record's; null: the name cannot be published now
   */
  publish(guard: pulumi.Resource | undefined | null, registration: Registration | null): void {
    const { accountId, zoneId, hostname, rules, comment, isKept } = this.args;
    const config = new cloudflare.ZeroTrustTunnelCloudflaredConfig(
      `${this.prefix}${this.resourceName}-config`,
      {
        accountId,
        tunnelId: this.tunnel.id,
        config: { ingresses: rules.map((rule) => ({ ...rule })) },
      },
      { parent: this, ignoreChanges: isKept ? ["*"] : [] },
    );
    if (registration === null) return;
    new cloudflare.DnsRecord(
      this.prefix + registration.name,
      {
        zoneId,
        name: hostname,
        type: "CNAME",
        content: pulumi.interpolate`${this.tunnel.id}.cfargotunnel.com`,
        proxied: true,
        // Automatic; Cloudflare accepts no other value for a proxied record.
        ttl: 1,
        comment,
      },
      {
        parent: this,
        dependsOn: guard ? [config, guard] : [config],
        ...imported(zoneId, registration),
        ignoreChanges:
          isKept || guard === null
            ? ["*"]
            : unprepared(registration, ["content", "comment", "proxied", "ttl"]),
      },
    );
  }
}

/**
 * Returns the option to import an object, only if the state does not have it yet: importing one twice could end with
 * its deletion.
 */
function imported(owner: string, { id, isInState }: Registration): { import?: string } {
  return id === null || isInState ? {} : { import: `${owner}/${id}` };
}

/**
 * Returns the keys whose differences a preview ignores. `up` updates objects before their import, but a preview does
 * not.
 */
function unprepared({ id, isInState }: Registration, keys: readonly string[]): string[] {
  return id !== null && !isInState && pulumi.runtime.isDryRun() ? [...keys] : [];
}
