/**
 * Maintains the fleet's Cloudflare Access objects: it rotates the service token, reverts manual edits, and deletes
 * duplicates. No host may lose its access meanwhile.
 * Example: the stack has lost its state, and with it the token's secret. The hosts get a new token, and the policy
 * accepts the old one until all have that.
 * Rules: components/features/tunnels/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { TOP_LEVEL, type Scope } from "../../../fleet/run/fleetConfig";
import { type AccessSettings } from "../../../fleet/settings/features/tunnels";
import { type Groups, type TunnelState } from "../../../fleet/state/tunnels";
import { type Facts } from "../../../host/facts";
import { hostList } from "../../../shared/hostList";
import { groupNames, validTokens } from "../access";
import {
  type AccessKind,
  type AccessObjects,
  type CloudflareApi,
  type FoundApplication,
  type FoundPolicy,
  type FoundServiceToken,
} from "../api";
import { accessDrift, type AccessDrift } from "../drift";
import { CloudflareError } from "../http";
import { ACCESS_TOKEN } from "../part";
import { type Kind, type KnownObjects } from "../stateEntries";
import { type FoundAccess, namesOf, tokensOf } from "../survey";
import { type Guards, accessResourceKey, type ServiceToken, TunnelAccess } from "./access";
import { reportProblem } from "./problems";

export interface GuardArgs {
  readonly accountId: string;
  readonly zone: string;
  readonly mark: string;
  readonly isOurs: (object: AccessObjects[AccessKind]) => boolean;
  readonly settings: AccessSettings;
  readonly previous: TunnelState["access"];
  readonly objects: KnownObjects;
  readonly scope?: Scope;
  /** The account's objects; null if they could not be read. */
  readonly found: FoundAccess | null;
}

/** Cloudflare answers 409 to enabling a token that it has found leaked. The policy and the applications are still restored. */
function reportIfLeaked(error: unknown): void {
  if (!(error instanceof CloudflareError) || error.status !== 409) throw error;
  reportProblem(
    "Cloudflare does not enable the service token again, as after a leak: raise p2p:cloudflare.accessGeneration by one, and run up",
  );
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
        ? accessDrift(
            this.previousAccess(previous),
            found,
            found.service_tokens.filter(args.isOurs).map(({ id }) => id),
          )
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
   * @param dependents are the hosts that may have another token than the current one
   */
  applyPolicy(
    hostnames: readonly string[],
    digest: string | undefined,
    seen: ReadonlyMap<string, Facts | undefined>,
    dependents: readonly string[],
  ): Guards {
    const { settings, previous } = this.args;
    const { generation, overlap } = settings;
    const hasCurrentToken = (facts: Facts | undefined): boolean =>
      digest !== undefined && facts?.secrets[ACCESS_TOKEN]?.digest === digest;
    const { generations, missing } = validTokens(
      generation,
      (previous?.tokens ?? []).filter((one) => !this.isDisabled(one)),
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
    const groups = this.groupsOf(hostnames);
    const inherited = overlap ? this.inheritedTokens(dependents) : [];
    this.state = { groups, tokens: generations, ...(inherited.length > 0 && { inherited }) };
    return this.access.guard(generations, groups, {
      tokens: inherited,
      applications: this.applications(),
    });
  }

  /** Returns whether a token is turned off, as Cloudflare does after a leak. No host can use it, so it needs no overlap. */
  private isDisabled(generation: number): boolean {
    const { found, objects } = this.args;
    const id = objects.previousId(accessResourceKey("serviceToken", `access-token-${generation}`));
    return found?.service_tokens.find((one) => one.id === id)?.enabled === false;
  }

  /** Returns the accepted tokens that the state lacks. Their secret cannot be read again, so hosts get a new one. */
  private inheritedTokens(dependents: readonly string[]): readonly string[] {
    const { found, previous, objects, isOurs } = this.args;
    if (!found) return previous?.inherited ?? [];
    const accepted = found.policies.filter(isOurs).flatMap(tokensOf);
    const ids = found.service_tokens
      .filter(
        (one) => isOurs(one) && accepted.includes(one.id) && !objects.has("serviceToken", one.id),
      )
      .map(({ id }) => id);
    if (ids.length === 0 || dependents.length === 0) return [];
    void pulumi.log.warn(
      `an earlier run's service token stays valid until a run finds the new one on ${hostList(dependents, 8)}, or has p2p:cloudflare.accessOverlap: false`,
      this.access,
    );
    return ids.sort();
  }

  /** Returns our applications by number: the state's, or else one that a killed run or a lost state has left. */
  private applications(): Map<string, FoundApplication> {
    const { found, objects, isOurs } = this.args;
    return new Map(
      (found?.apps ?? []).filter(isOurs).flatMap((app) => {
        const number = app.name.split(" ").at(-2) ?? "";
        const { id } = objects.registration(
          accessResourceKey("application", `access-app-${number}`),
        );
        const fits = id === null ? !objects.has("application", app.id) : id === app.id;
        return fits ? [[number, app]] : [];
      }),
    );
  }

  /** Leaves each name in the application that has it now, because it would be open while it moves. */
  private groupsOf(hostnames: readonly string[]): Groups {
    const groups = Object.fromEntries(
      [...this.applications()].map(([number, app]) => [number, namesOf(app)]),
    );
    const placed = new Set(Object.values(groups).flat());
    for (const [number, names] of Object.entries(this.args.previous?.groups ?? {}))
      groups[number] = [...(groups[number] ?? []), ...names.filter((name) => !placed.has(name))];
    return groupNames(hostnames, groups);
  }

  /**
   * Deletes our applications that are not in the state, unless this run imports them to guard one of these names.
   * @throws CloudflareError
   */
  async deleteLeftovers(api: CloudflareApi, hostnames: readonly string[]): Promise<void> {
    const { accountId, found, objects, isOurs } = this.args;
    const groups = this.groupsOf(hostnames);
    const used = [...this.applications()].flatMap(([number, app]) => (groups[number] ? app : []));
    for (const app of (found?.apps ?? []).filter(isOurs))
      if (!objects.has("application", app.id) && !used.includes(app))
        await api.deleteAccess(accountId, "apps", app.id);
  }

  /**
   * Reverts changes made at Cloudflare.
   * @returns whether Access is in the wanted state
   */
  async restore(api: CloudflareApi): Promise<boolean> {
    const { accountId, settings } = this.args;
    const { tokens, policy, applications } = await this.access.ids();
    const { groups = {}, tokens: generations = [], inherited = [] } = this.state ?? {};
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
      }).catch(reportIfLeaked);
    await put("policies", policy, {
      name: this.access.nameOf(),
      decision: "non_identity",
      session_duration: "24h",
      include: [...generations.map((one) => tokens.get(one)), ...inherited].map((id) => ({
        service_token: { token_id: id },
      })),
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

  /** Deletes unused duplicates of registered objects, which a lost response or an interrupted run may leave. */
  async sweep(api: CloudflareApi): Promise<void> {
    const { accountId, isOurs } = this.args;
    const { tokens, policy } = await this.access.ids();
    const registered = new Map([...tokens].map(([one, id]) => [this.access.nameOf(one), id]));
    if (policy !== undefined) registered.set(this.access.nameOf(), policy);
    const isDuplicate = (one: AccessObjects[AccessKind]): boolean =>
      isOurs(one) && (registered.get(one.name) ?? one.id) !== one.id;
    try {
      const duplicates = (await api.access(accountId, "service_tokens")).filter(isDuplicate);
      const policies = await api.access(accountId, "policies");
      const unusedBy = (users: readonly FoundPolicy[]) =>
        duplicates.filter(({ id }) => !users.flatMap(tokensOf).includes(id));
      const remove = async (kind: AccessKind, objects: readonly { id: string }[]) => {
        for (const { id } of objects) await api.deleteAccess(accountId, kind, id);
      };
      const unused = unusedBy(policies);
      await remove("service_tokens", unused);
      // Cloudflare refuses this while an application has the policy, whose tokens then stay too.
      await remove("policies", policies.filter(isDuplicate));
      const freed = unusedBy(policies.filter((one) => !isDuplicate(one)));
      await remove(
        "service_tokens",
        freed.filter((one) => !unused.includes(one)),
      );
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      void pulumi.log.warn(
        `duplicate policies and service tokens may be left: ${why}`,
        this.access,
      );
    }
  }

  /** Returns the state for the next run. */
  memory(): TunnelState["access"] {
    return this.state;
  }

  private previousAccess({ groups, tokens, inherited = [] }: NonNullable<TunnelState["access"]>) {
    const idOf = (kind: Kind, base: string) =>
      this.args.objects.previousId(accessResourceKey(kind, base));
    return {
      groups,
      applications: new Map(
        Object.keys(groups).map((one) => [one, idOf("application", `access-app-${one}`)]),
      ),
      policy: idOf("policy", "access-policy"),
      tokens: [...tokens.map((one) => idOf("serviceToken", `access-token-${one}`)), ...inherited],
    };
  }
}
