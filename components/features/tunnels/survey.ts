/**
 * Reads existing objects at Cloudflare, before anything is registered. It also has the checks of what was read about
 * Access: which names are guarded, which another owner's application covers, and whether a host's token is accepted.
 * Example: somebody adds a policy that admits people to one of our applications. `guardedNames` then lacks its names,
 * because more than a service token gets in.
 * Rules: components/features/tunnels/README.md
 */

import pLimit from "p-limit";
import { type Adoption } from "../../fleet/settings/features/tunnels";
import {
  type AccessKind,
  type AccessObjects,
  type CloudflareApi,
  type FoundApplication,
  type FoundPolicy,
  type FoundRecord,
  type FoundTunnel,
  type FoundZone,
  type RecordUsage,
} from "./api";
import { CloudflareError, unlessHidden } from "./http";
import { type IngressRule } from "./ingress";
import { type TunnelSpec } from "./spec";
import { type Existing } from "./stateEntries";
import { ownerMark } from "./token";
import { findZone, type WantedZone } from "./zone";

/** One tunnel that the fleet wants, and the existing objects that it may use. */
export interface WantedTunnel extends TunnelSpec {
  /** Stable key: `node:<name>` or `entry`. */
  readonly key: string;
  readonly adoption: Adoption;
  /** IDs from the engine's state or the last finished run; null if there are none. */
  readonly known: { readonly tunnel: string | null; readonly record: string | null };
}

/** Returns the comment that identifies our records. It contains a mark that only this stack can compute. */
export function recordComment(secret: string, hostname: string): string {
  return `p2p-fleet ${ownerMark(secret, hostname)}`;
}

export type FoundAccess = { readonly [K in AccessKind]: readonly AccessObjects[K][] };

/** What is in the zones that the fleet has had before this one. */
export interface FormerZones {
  readonly records: readonly (FoundRecord & { readonly zoneId: string })[];
  /** The IDs of the zones that are deleted, or that the token may not read. */
  readonly hidden: readonly string[];
}

export interface CloudflareSurvey {
  readonly zoneId: string;
  readonly zone: FoundZone;
  readonly former: FormerZones;
  readonly tunnels: readonly FoundTunnel[];
  readonly records: readonly FoundRecord[];
  /** The ingress rules by tunnel; missing if they could not be read. */
  readonly rules: ReadonlyMap<string, readonly IngressRule[]>;
  /** The Access objects; null if they are not needed. */
  readonly access: FoundAccess | null;
  /** The zone's record quota; null if Cloudflare does not report it. */
  readonly usage: RecordUsage | null;
}

export interface SurveyRequest extends WantedZone {
  /** The IDs of the zones in which the state has records. @default none */
  readonly zonesInState?: readonly string[];
  /** Tunnels whose rules are read, with one request each. */
  readonly rulesOf: readonly string[];
  readonly withAccess: boolean;
}

/** Concurrent requests. */
const PARALLEL = 16;

/**
 * Reads the zone, its DNS records, and the account's tunnels and Access objects.
 * @throws CloudflareError if the API cannot be used
 */
export async function surveyAccount(
  api: CloudflareApi,
  request: SurveyRequest,
): Promise<CloudflareSurvey> {
  const { accountId, zone, zonesInState = [], rulesOf, withAccess } = request;
  const found = await findZone(api, request);
  if (found === undefined)
    throw new CloudflareError(
      `Cloudflare knows no zone ${zone} that the API token may read: add the zone, or correct p2p:cloudflare.zone`,
      404,
    );
  const { id } = found;
  const [tunnels, records, usage, access, former] = await Promise.all([
    api.tunnels(accountId),
    api.records(id),
    api.recordUsage(id).catch(() => null),
    withAccess ? readAccess(api, accountId) : null,
    readFormerZones(
      api,
      zonesInState.filter((one) => one !== id),
    ),
  ]);
  const existingIds = new Set(tunnels.map((tunnel) => tunnel.id));
  const rules = await readEach(
    rulesOf.filter((one) => existingIds.has(one)),
    (one) => api.rules(accountId, one),
  );
  return { zoneId: id, zone: found, former, tunnels, records, rules, access, usage };
}

async function readFormerZones(api: CloudflareApi, ids: readonly string[]): Promise<FormerZones> {
  const lists = await Promise.all(ids.map((id) => unlessHidden(api.records(id))));
  return {
    records: ids.flatMap((zoneId, index) =>
      (lists[index] ?? []).map((one) => ({ ...one, zoneId })),
    ),
    hidden: ids.filter((_, index) => lists[index] === undefined),
  };
}

export async function readAccess(api: CloudflareApi, accountId: string): Promise<FoundAccess> {
  const [apps, policies, serviceTokens] = await Promise.all([
    api.access(accountId, "apps"),
    api.access(accountId, "policies"),
    api.access(accountId, "service_tokens"),
  ]);
  return { apps, policies, service_tokens: serviceTokens };
}

/**
 * Reads one value of each tunnel. It stops at the first failed request, so that hosts do not wait for one time limit
 * per tunnel.
 */
export async function readEach<T>(
  tunnels: readonly string[],
  read: (tunnel: string) => Promise<T | undefined>,
): Promise<Map<string, T>> {
  const found = new Map<string, T>();
  const limit = pLimit(PARALLEL);
  let hasFailed = false;
  await Promise.all(
    tunnels.map((tunnel) =>
      limit(async () => {
        if (hasFailed) return;
        try {
          const value = await read(tunnel);
          if (value !== undefined) found.set(tunnel, value);
        } catch {
          hasFailed = true;
        }
      }),
    ),
  );
  return found;
}

/** Returns the surveyed objects by kind of resource. */
export function existing(survey: CloudflareSurvey | undefined): Existing {
  const { tunnels = null, records = null, access = null } = survey ?? {};
  return {
    tunnel: tunnels,
    record: records,
    inFormerZones: survey?.former.records.map(({ id }) => id),
    application: access && access.apps,
    policy: access && access.policies,
    serviceToken: access && access.service_tokens,
  };
}

/**
 * Returns another owner's Access application for a name; Cloudflare allows only one.
 * @param isOurs whether an application belongs to the fleet
 */
export function foreignApplication(
  { access }: CloudflareSurvey,
  hostname: string,
  isOurs: (application: FoundApplication) => boolean,
): FoundApplication | undefined {
  return access?.apps.find(
    (application) =>
      !isOurs(application) &&
      (application.destinations ?? [{ uri: application.domain }]).some(
        ({ uri = "" }) => uri.toLowerCase() === hostname,
      ),
  );
}

/** Returns the names at which these applications let in nothing but service tokens. */
export function guardedNames({ apps, policies }: Omit<FoundAccess, "service_tokens">): Set<string> {
  const tokenOnlyPolicies = policies.filter(
    ({ decision, include }) =>
      decision === "non_identity" && (include ?? []).every((rule) => "service_token" in rule),
  );
  // Without any policy, Access refuses every request.
  const guarding = apps.filter((app) =>
    (app.policies ?? []).every(({ id }) => tokenOnlyPolicies.some((policy) => policy.id === id)),
  );
  return new Set(guarding.flatMap(namesOf));
}

export const hasConnector = ({ status }: FoundTunnel): boolean =>
  status === "healthy" || status === "degraded";

/** Returns the DNS names in an application, in lower case. */
export const namesOf = ({ destinations }: FoundApplication): string[] =>
  (destinations ?? []).flatMap(({ uri }) => uri?.toLowerCase() ?? []);

/** Returns the IDs of the service tokens that a policy accepts. */
export const tokensOf = ({ include }: FoundPolicy): string[] =>
  (include ?? []).flatMap(
    (rule) => (rule as { service_token?: { token_id?: string } }).service_token?.token_id ?? [],
  );

/** Returns whether each of these applications accepts the service token in a host's token file. */
export function allAccept({ apps, policies, service_tokens }: FoundAccess, file = "{}"): boolean {
  const { client_id: client = null } = JSON.parse(file) as { client_id?: string };
  const token = service_tokens.find(({ client_id }) => client_id === client);
  const accepting = policies.filter((policy) => token && tokensOf(policy).includes(token.id));
  return apps.every((app) =>
    app.policies?.some(({ id }) => accepting.some((one) => one.id === id)),
  );
}
