/** Declares one Cloudflare tunnel, with its ingress rules and its DNS record. */

import * as cloudflare from "@pulumi/cloudflare";
import * as pulumi from "@pulumi/pulumi";
import { type IngressRule } from "../ingress";
import { type Registration } from "../stateEntries";
import { importOnce, updatedBeforeImport } from "./imports";

const TYPES = { node: "p2p:components:NodeTunnel", entry: "p2p:components:EntryTunnel" };

export interface TunnelArgs {
  /** A node's tunnel leads to that node alone. The voters share the entry's, and Cloudflare chooses one of them. */
  readonly kind: keyof typeof TYPES;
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
  /** The children's names begin with this, so that a stack can have several fleets. @default "" */
  readonly prefix?: string;
}

/**
 * A tunnel with its remote configuration and its DNS name. `up` creates tunnel and record before it registers them
 * (components/tunnels/make.ts), so the engine imports them. Deleting the component deletes all three, the name first. A
 * tunnel with a running connector cannot be deleted, so its host is converged to `absent` before.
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
        // Its source never changes here, and its secret cannot be read back: the program updates it through the API.
        ignoreChanges: isKept
          ? ["*"]
          : ["configSrc", "tunnelSecret", ...updatedBeforeImport(registration, ["name"])],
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
        content: pulumi.interpolate`${this.tunnel.id}.cfargotunnel.com`,
        proxied: true,
        // Automatic; Cloudflare accepts no other value for a proxied record.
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
