/**
 * Maintains the fleet's Cloudflare Access objects: it rotates the service token, reverts manual edits, and deletes
 * duplicates.
 */

import * as pulumi from "@pulumi/pulumi";
import { type Facts } from "../../host/facts";
import { ACCESS_TOKEN } from "../part";
import { type AccessSettings } from "../../fleet/settings/features/tunnels";
import { groupNames, validTokens } from "../access";
import { type Groups, type TunnelState } from "../../fleet/state/tunnels";
import { type AccessKind, type CloudflareApi, type FoundServiceToken } from "../api";
import { accessDrift, type AccessDrift } from "../drift";
import { type Kind, type KnownObjects } from "../stateEntries";
import { type FoundAccess } from "../survey";
import { type Guards, accessResourceKey, type ServiceToken, TunnelAccess } from "./access";
import { TOP_LEVEL, type Scope } from "../../fleet/resources/scope";

export interface GuardArgs {
  readonly accountId: string;
  readonly zone: string;
  readonly mark: string;
  readonly settings: AccessSettings;
  readonly previous: TunnelState["access"];
  readonly objects: KnownObjects;
  readonly scope?: Scope;
  /** The account's objects; null if they could not be read. */
  readonly found: FoundAccess | null;
}

export class AccessGuard {
  /** What was changed since the last run. */
  readonly drift: AccessDrift;
  private readonly access: TunnelAccess;
  private token: ServiceToken | undefined;
  private state: TunnelState["access"];

  constructor(private readonly args: GuardArgs) {
    const { settings, previous, found } = args;
    this.state = previous;
    const { prefix, parent } = args.scope ?? TOP_LEVEL;
    this.access = new TunnelAccess(
      `${prefix}access`,
      { ...args, prefix, duration: settings.duration },
      { parent },
    );
    this.drift =
      found && previous
        ? accessDrift(this.previousAccess(previous), found)
        : { lines: [], open: [] };
  }

  /** Registers the wanted token, and waits for it. */
  async createToken(api: CloudflareApi | null): Promise<void> {
    const { accountId, settings, found } = this.args;
    const token = (this.token = await this.access.serviceToken(settings.generation));
    if (!token || !api || !found) return;
    // The provider may not know the expiry, because the API guarantees it only in its list of tokens.
    const isOurs = ({ client_id }: FoundServiceToken): boolean => client_id === token.clientId;
    let listed = found.service_tokens.find(isOurs);
    // The list was read before this run created the token, or changed its duration.
    if (listed?.duration !== settings.duration)
      listed = (await api.access(accountId, "service_tokens").catch(() => [])).find(isOurs);
    this.token = { ...token, expiresAt: listed?.expires_at || token.expiresAt };
  }

  /** Returns when the wanted token expires (ISO 8601); undefined if that is not known yet. */
  get expiresAt(): string | undefined {
    return this.token?.expiresAt || undefined;
  }

  /** Returns the content of the hosts' token file; null if the token is not known yet. */
  content(): string | null {
    if (!this.token) return null;
    const { clientId, clientSecret } = this.token;
    return `${JSON.stringify({ client_id: clientId, client_secret: clientSecret })}\n`;
  }

  /**
   * Allows the current token, and older ones until every host has the current one.
   *
   * @param digest of the wanted file; undefined if the token is not known yet
   * @param seen facts by host that gets the file; undefined if a host could not be probed
   */
  applyPolicy(
    hostnames: readonly string[],
    digest: string | undefined,
    seen: ReadonlyMap<string, Facts | undefined>,
  ): Guards {
    const { settings, previous } = this.args;
    const { generation, overlap } = settings;
    const hasCurrentToken = (facts: Facts | undefined): boolean =>
      digest !== undefined && facts?.secrets[ACCESS_TOKEN]?.digest === digest;
    const { generations, missing } = validTokens(
      generation,
      previous?.tokens ?? [],
      new Map([...seen].map(([host, facts]) => [host, hasCurrentToken(facts)])),
      overlap,
    );
    if (missing.length > 0) {
      const old = generations.filter((one) => one !== generation).join(", ");
      void pulumi.log.warn(
        `service token ${old} stays valid until every host has token ${generation}; missing on ${missing.join(", ")}`,
        this.access,
      );
    }
    const groups = groupNames(hostnames, previous?.groups ?? {});
    this.state = { groups, tokens: generations };
    return this.access.guard(generations, groups);
  }

  /**
   * Deletes applications of an interrupted run, because two cannot protect the same name.
   * @throws CloudflareError
   */
  async deleteLeftovers(api: CloudflareApi): Promise<void> {
    const { accountId, mark, found, objects } = this.args;
    const leftovers = (found?.apps ?? []).filter(
      ({ id, name }) => name.endsWith(` ${mark}`) && !objects.has("application", id),
    );
    for (const { id } of leftovers) await api.deleteAccess(accountId, "apps", id);
  }

  /**
   * Reverts changes made at Cloudflare.
   * @returns whether Access is in the wanted state
   */
  async restore(api: CloudflareApi): Promise<boolean> {
    const { accountId, settings } = this.args;
    const { tokens, policy, applications } = await this.access.ids();
    const { groups = {}, tokens: generations = [] } = this.state ?? {};
    const hasAllIds =
      policy !== undefined &&
      generations.every((generation) => tokens.has(generation)) &&
      Object.keys(groups).every((number) => applications.has(number));
    if (!hasAllIds || this.drift.lines.length === 0) return hasAllIds;
    const put = (kind: AccessKind, id: string, body: object) =>
      api.putAccess(accountId, kind, id, body);
    for (const [generation, id] of tokens)
      await put("service_tokens", id, {
        name: this.access.nameOf(generation),
        duration: settings.duration,
        enabled: true,
      });
    await put("policies", policy, {
      name: this.access.nameOf(),
      decision: "non_identity",
      session_duration: "24h",
      include: generations.map((one) => ({ service_token: { token_id: tokens.get(one) } })),
    });
    for (const [number, id] of applications)
      await put("apps", id, {
        name: this.access.nameOf(number),
        type: "self_hosted",
        session_duration: "24h",
        app_launcher_visible: true,
        http_only_cookie_attribute: true,
        destinations: (groups[number] ?? []).map((uri) => ({ type: "public", uri })),
        policies: [{ id: policy, precedence: 1 }],
      });
    return true;
  }

  /** Deletes duplicates of registered objects, which a lost response or an interrupted run may leave. */
  async sweep(api: CloudflareApi): Promise<void> {
    const { accountId } = this.args;
    const { tokens, policy } = await this.access.ids();
    const registeredIds = {
      service_tokens: new Map([...tokens].map(([one, id]) => [this.access.nameOf(one), id])),
      policies: new Map(policy === undefined ? [] : [[this.access.nameOf(), policy]]),
    };
    for (const kind of ["service_tokens", "policies"] as const) {
      try {
        for (const { id, name } of await api.access(accountId, kind)) {
          const registeredId = registeredIds[kind].get(name);
          if (registeredId !== undefined && registeredId !== id)
            await api.deleteAccess(accountId, kind, id);
        }
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        void pulumi.log.warn(`duplicates were not looked for among ${kind}: ${why}`, this.access);
      }
    }
  }

  /** Returns the state for the next run. */
  memory(): TunnelState["access"] {
    return this.state;
  }

  private previousAccess({ groups, tokens }: { groups: Groups; tokens: readonly number[] }) {
    const idOf = (kind: Kind, base: string) =>
      this.args.objects.previousId(accessResourceKey(kind, base));
    return {
      groups,
      applications: new Map(
        Object.keys(groups).map((one) => [one, idOf("application", `access-app-${one}`)]),
      ),
      policy: idOf("policy", "access-policy"),
      tokens: tokens.map((one) => idOf("serviceToken", `access-token-${one}`)),
    };
  }
}
