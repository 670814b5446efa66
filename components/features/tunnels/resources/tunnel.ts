/** Declares one Cloudflare tunnel, with its ingress rules and its DNS record. */

import * as cloudflare from "@pulumi/cloudflare";
import * as pulumi from "@pulumi/pulumi";
import { type Scope, TOP_LEVEL } from "../../../fleet/run/fleetConfig";
import { TUNNEL_DOMAIN, wantedRecord } from "../make";
import { rulesOf, type TunnelSpec } from "../spec";
import { componentOf, type Registration } from "../stateEntries";
import { importOnce, updatedBeforeImport } from "./imports";

export interface TunnelArgs {
  /** `node:<name>` leads to one node. `entry` is shared by the voters, and Cloudflare picks one of them. */
  readonly key: string;
  readonly spec: TunnelSpec;
  readonly accountId: string;
  readonly zoneId: string;
  /** The secret has at least 32 bytes, in base64. The state stores it encrypted. */
  readonly secret: string;
  /** This comment marks the DNS record as ours. */
  readonly comment: string;
  readonly registration: Registration;
  /** If this is true, the tunnel stays as it is, for example until its connector is known to have stopped. */
  readonly isKept?: boolean;
}

/**
 * Groups a tunnel, its ingress rules and its DNS record. `up` creates the tunnel and the record before it registers them
 * (../make.ts), so the engine imports them. Deleting the component deletes all three, the name first. A
 * tunnel with a running connector cannot be deleted, so its host is converged to `absent` first.
 *
 * The name is published by a separate method, because its access control has to exist first.
 *
 * @example
 * const tunnel = new Tunnel({ key: "node:gpu-7", spec, … }, scope);
 * tunnel.publish(accessApplication, recordRegistration);
 */
export class Tunnel extends pulumi.ComponentResource {
  private readonly tunnel: cloudflare.ZeroTrustTunnelCloudflared;
  private readonly prefix: string;

  constructor(
    private readonly args: TunnelArgs,
    { prefix, parent }: Scope = TOP_LEVEL,
  ) {
    const { key, spec, accountId, secret, registration, isKept } = args;
    const { type, name } = componentOf(key);
    super(type, prefix + name, {}, { parent });
    this.prefix = prefix;
    this.tunnel = new cloudflare.ZeroTrustTunnelCloudflared(
      this.prefix + registration.name,
      {
        accountId,
        name: spec.hostname,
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
    const { key, spec, accountId, zoneId, comment, isKept } = this.args;
    const config = new cloudflare.ZeroTrustTunnelCloudflaredConfig(
      `${this.prefix}${componentOf(key).name}-config`,
      {
        accountId,
        tunnelId: this.tunnel.id,
        config: { ingresses: rulesOf(spec) },
      },
      { parent: this, ignoreChanges: isKept ? ["*"] : [] },
    );
    if (registration === null) return;
    new cloudflare.DnsRecord(
      this.prefix + registration.name,
      {
        zoneId,
        ...wantedRecord(spec.hostname, "", comment),
        // The ID is an output here, so that the record depends on its tunnel.
        content: pulumi.interpolate`${this.tunnel.id}${TUNNEL_DOMAIN}`,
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
