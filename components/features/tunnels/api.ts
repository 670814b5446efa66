/**
 * Calls Cloudflare's API for what the provider does not do: reading the state before anything is registered,
 * creating objects exactly once, and cleaning up. The API is documented at
 * developers.cloudflare.com/api/resources/zero_trust/subresources/tunnels, …/access, …/dns/subresources/records.
 */

import { type ApiCredentials, CloudflareError, CloudflareHttp, type FindCreated } from "./http";
import { type IngressRule } from "./ingress";

export interface FoundZone {
  readonly id: string;
  readonly name: string;
  readonly account?: { readonly id?: string };
  readonly status?: string;
  readonly paused?: boolean;
  readonly type?: string;
  readonly name_servers?: readonly string[];
}

export interface FoundTunnel {
  readonly id: string;
  readonly name: string;
  readonly config_src?: string;
  readonly status?: "inactive" | "degraded" | "healthy" | "down";
  readonly deleted_at?: string | null;
  readonly created_at?: string;
}

export interface FoundRecord {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly content?: string;
  readonly comment?: string | null;
  readonly proxied?: boolean;
  readonly ttl?: number;
  readonly created_on?: string;
}

export interface FoundApplication {
  readonly id: string;
  readonly name: string;
  readonly created_at?: string;
  readonly domain?: string;
  readonly destinations?: readonly { readonly type?: string; readonly uri?: string }[] | null;
  readonly policies?: readonly { readonly id?: string }[] | null;
}

export interface FoundPolicy {
  readonly id: string;
  readonly name: string;
  readonly created_at?: string;
  readonly decision?: string;
  readonly include?: readonly object[] | null;
  readonly require?: readonly object[] | null;
  readonly exclude?: readonly object[] | null;
}

export interface FoundServiceToken {
  readonly id: string;
  readonly name: string;
  readonly created_at?: string;
  readonly client_id?: string;
  readonly duration?: string;
  readonly enabled?: boolean;
  readonly expires_at?: string;
}

export interface AccessObjects {
  readonly apps: FoundApplication;
  readonly policies: FoundPolicy;
  readonly service_tokens: FoundServiceToken;
}
export type AccessKind = keyof AccessObjects;

/** The zone's number of records and its quota; null for a zone without its own quota (Enterprise accounts). */
export interface RecordUsage {
  readonly record_quota: number | null;
  readonly record_usage: number;
}

export class CloudflareApi {
  private readonly http: CloudflareHttp;

  constructor(credentials: ApiCredentials, pause?: number, deadline?: number) {
    this.http = new CloudflareHttp(credentials, pause, deadline);
  }

  /** Returns the zones of this name that the token may read. */
  async zones(zone: string): Promise<FoundZone[]> {
    const zones = await this.http.call<FoundZone[]>(
      "GET",
      `zones?name=${encodeURIComponent(zone)}`,
    );
    return zones.filter(({ name }) => name === zone);
  }

  zone(id: string): Promise<FoundZone> {
    return this.http.call<FoundZone>("GET", `zones/${id}`);
  }

  /** Returns when the API token expires; undefined if it never does, or Cloudflare does not tell. */
  async tokenExpiry(account: string): Promise<string | undefined> {
    // A token belongs to a user or to an account, and only the matching endpoint can verify it.
    for (const owner of ["user", `accounts/${account}`]) {
      try {
        const path = `${owner}/tokens/verify`;
        return (await this.http.call<{ expires_on?: string } | null>("GET", path))?.expires_on;
      } catch (error) {
        if (!(error instanceof CloudflareError && [400, 401, 403].includes(error.status))) break;
      }
    }
    return undefined;
  }

  /** Lists the account's tunnels, without deleted ones. */
  tunnels(account: string): Promise<FoundTunnel[]> {
    return this.http.list<FoundTunnel>(`accounts/${account}/cfd_tunnel?is_deleted=false`);
  }

  records(zone: string): Promise<FoundRecord[]> {
    return this.http.list<FoundRecord>(`zones/${zone}/dns_records`);
  }

  recordUsage(zone: string): Promise<RecordUsage> {
    return this.http.call<RecordUsage>("GET", `zones/${zone}/dns_records/usage`);
  }

  /** Lists the Access objects of one kind. A name is optional there, so the ID stands for a missing one. */
  async access<K extends AccessKind>(account: string, kind: K): Promise<AccessObjects[K][]> {
    const found = await this.http.list<AccessObjects[K]>(`accounts/${account}/access/${kind}`);
    return found.map((one) => ({ ...one, name: one.name || one.id }));
  }

  /** Replaces all settings of the object. */
  async putAccess(account: string, kind: AccessKind, id: string, body: object): Promise<void> {
    await this.http.call("PUT", `accounts/${account}/access/${kind}/${id}`, body);
  }

  async deleteAccess(account: string, kind: AccessKind, id: string): Promise<void> {
    await this.http.remove(`accounts/${account}/access/${kind}/${id}`);
  }

  tunnel(account: string, id: string): Promise<FoundTunnel> {
    return this.http.call<FoundTunnel>("GET", `accounts/${account}/cfd_tunnel/${id}`);
  }

  tunnelToken(account: string, id: string): Promise<string> {
    return this.http.call<string>("GET", `accounts/${account}/cfd_tunnel/${id}/token`);
  }

  createTunnel(
    account: string,
    tunnel: { readonly name: string; readonly tunnel_secret: string },
    findCreated?: FindCreated<FoundTunnel>,
  ): Promise<FoundTunnel> {
    const body = { ...tunnel, config_src: "cloudflare" };
    return this.http.create(`accounts/${account}/cfd_tunnel`, body, findCreated);
  }

  async editTunnel(
    account: string,
    id: string,
    change: { readonly name: string; readonly tunnel_secret?: string },
  ): Promise<void> {
    await this.http.call("PATCH", `accounts/${account}/cfd_tunnel/${id}`, change);
  }

  /** Returns a tunnel's ingress rules. */
  async rules(account: string, id: string): Promise<readonly IngressRule[]> {
    const path = `accounts/${account}/cfd_tunnel/${id}/configurations`;
    const { config } = await this.http.call<{ config?: { ingress?: IngressRule[] } | null }>(
      "GET",
      path,
    );
    return config?.ingress ?? [];
  }

  async putRules(account: string, id: string, rules: readonly IngressRule[]): Promise<void> {
    const path = `accounts/${account}/cfd_tunnel/${id}/configurations`;
    await this.http.call("PUT", path, { config: { ingress: rules } });
  }

  /** Deletes a tunnel although its connectors run, as `cloudflared tunnel delete --force` does. */
  async deleteConnectedTunnel(account: string, id: string): Promise<void> {
    await this.http.remove(`accounts/${account}/cfd_tunnel/${id}?cascade=true`);
  }

  async deleteRecord(zone: string, id: string): Promise<void> {
    await this.http.remove(`zones/${zone}/dns_records/${id}`);
  }

  createRecord(
    zone: string,
    record: object,
    findCreated?: FindCreated<FoundRecord>,
  ): Promise<FoundRecord> {
    return this.http.create(`zones/${zone}/dns_records`, record, findCreated);
  }

  async editRecord(zone: string, id: string, change: object): Promise<void> {
    await this.http.call("PATCH", `zones/${zone}/dns_records/${id}`, change);
  }

  /**
   * Disconnects the tunnel's connectors. Those with the current token reconnect by themselves. Without this call, a
   * tunnel whose connector died with its machine cannot be deleted for minutes (code 1022).
   */
  async dropConnections(account: string, id: string): Promise<void> {
    await this.http.call("DELETE", `accounts/${account}/cfd_tunnel/${id}/connections`);
  }
}
