/** Declares one Cloudflare tunnel, with its ingress rules and its DNS record. */

import * as cloudflare from "@pulumi/cloudflare";
import * as pulumi from "@pulumi/pulumi";
import { type IngressRule } from "../ingress";
import { type Registration } from "../stateEntries";
import { importOnce, updatedBeforeImport } from "./imports";
import { TUNNEL_DOMAIN } from "../make";

const TYPES = { node: "p2p:components:NodeTunnel", entry: "p2p:components:EntryTunnel" };

export interface TunnelArgs {
  /**
   * A `node` tunnel leads to one node. The `entry` tunnel is shared by the voters, and Cloudflare picks one of them.
   */
  readonly kind: keyof typeof TYPES;
  readonly accountId: string;
  readonly zoneId: string;
  /** This DNS name is also the tunnel's name. */
  readonly hostname: string;
  /** The secret has at least 32 bytes, in base64. The state stores it encrypted. */
  readonly secret: string;
  readonly rules: readonly IngressRule[];
  /** This comment marks the DNS record as ours. */
  readonly comment: string;
  readonly registration: Registration;
  /** If this is true, the tunnel stays as it is, for example until its connector is known to have stopped. */
  readonly isKept?: boolean;
  /** The children's names begin with this, so that a stack can have several fleets. @default "" */
  readonly prefix?: string;
}

/**
 * Groups a tunnel, its ingress rules and its DNS record. `up` creates the tunnel and the record before it registers them
 * (../make.ts), so the engine imports them. Deleting the component deletes all three, the name first. A
 * tunnel with a running connector cannot be deleted, so its host is converged to `absent` first.
 *
 * The name is published by a separate method, because its access control has to exist first.
 *
 * @example
 * const tunnel = new Tunnel("gpu-7", { kind: "node", hostname: "gpu-7.example.com", … }, { parent });
 * tunnel.publish(accessApplication, recordRegistration);
 */
export class Tunnel extends pulumi.ComponentResource {
  private readonly tunnel: cloudflare.ZeroTrustTunnelCloudflared;
  private readonly prefix: string;

  constructor(
    private readonly name: string,
    private readonly args: TunnelArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super(TYPES[args.kind], name, {}, opts);
    this.prefix = args.prefix ?? "";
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
        ...importOnce(accountId, registration),
        // `configSrc` never changes. The secret cannot be read back, so the program updates it through the API.
        ignoreChanges: isKept
          ? ["*"]
          : ["configSrc", "tunnelSecret", ...updatedBeforeImport(registration, ["name"])],
      },
    );
    this.registerOutputs({});
  }

  /**
   * Registers the tunnel's ingress rules and its DNS record.
   * @param guard is the Access application that has to exist first. It is undefined if there is none to wait for, and
   * null if the name is not protected yet, in which case the record stays as it is.
   * @param registration identifies the DNS record, and is null if the name cannot be published now
   */
  publish(guard: pulumi.Resource | undefined | null, registration: Registration | null): void {
    const { accountId, zoneId, hostname, rules, comment, isKept } = this.args;
    const config = new cloudflare.ZeroTrustTunnelCloudflaredConfig(
      `${this.name}-config`,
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
        content: pulumi.interpolate`${this.tunnel.id}${TUNNEL_DOMAIN}`,
        proxied: true,
        // A TTL of 1 means automatic. Cloudflare accepts no other value for a proxied record.
        ttl: 1,
        comment,
      },
      {
        parent: this,
        dependsOn: guard ? [config, guard] : [config],
        ...importOnce(zoneId, registration),
        ignoreChanges:
          isKept || guard === null
            ? ["*"]
            : updatedBeforeImport(registration, ["content", "comment", "proxied", "ttl"]),
      },
    );
  }
}
