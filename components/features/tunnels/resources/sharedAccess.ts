/**
 * Handles Cloudflare Access in a shard without the voters. The voters' stack owns the service token and protects every
 * DNS name, so this stack only uses the token and checks the protection.
 * Example: a shard gets the new host gpu-7. Its name is published only after an `up` of the voters' stack has guarded
 * it.
 * Rules: components/features/tunnels/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { type Notice, notice } from "../../../fleet/conditions/notice";
import { TUNNEL_OPEN } from "../conditions";
import { type Secret } from "../part";
import { type TunnelsArgs } from "../runTypes";
import { guardedNames } from "../survey";
import { contentDigest } from "../token";
import { type Guards } from "./access";
import { FleetAccess, unprotectedMessage, type TunnelAccessControl } from "./fleetAccess";
import { type TunnelOwnership } from "./ownership";

/** Returns this stack's own access control, or the one that the stack with the voters shares. */
export function accessControl(args: TunnelsArgs, ownership: TunnelOwnership): TunnelAccessControl {
  const token = args.others?.accessToken;
  return token === undefined
    ? new FleetAccess(args, ownership)
    : new SharedAccess(args, ownership, token);
}

class SharedAccess implements TunnelAccessControl {
  readonly expiresAt = undefined;

  constructor(
    private readonly args: TunnelsArgs,
    private readonly ownership: TunnelOwnership,
    private readonly content: string | null,
  ) {}

  get isOn(): boolean {
    return this.args.settings.access !== null;
  }

  open(): Promise<void> {
    return Promise.resolve();
  }

  apply(names: readonly string[]): Promise<Guards> {
    const open = names.filter((name) => !this.guards(name));
    if (open.length > 0 && this.ownership.survey)
      void pulumi.log.warn(
        `p2p:cloudflare: not published before the stack with the voters guards them: ${open.join(", ")}; run up there, then here`,
      );
    return Promise.resolve(new Map());
  }

  guards(hostname: string): boolean {
    const { survey } = this.ownership;
    if (!this.isOn) return true;
    // Without the API, a preview shows the names that the last run had.
    if (!survey?.access) return pulumi.runtime.isDryRun();
    const apps = survey.access.apps.filter((access) => this.ownership.isOurs({ access }));
    return guardedNames({ ...survey.access, apps }).has(hostname);
  }

  secret(): Secret | null {
    const { content } = this;
    return content === null ? null : { content, digest: contentDigest(this.args.secret, content) };
  }

  exposure(): Notice | null {
    const open = this.ownership.unguardedNames();
    return open.length === 0 ? null : notice(TUNNEL_OPEN, unprotectedMessage(open));
  }

  memory(): null {
    return null;
  }
}
