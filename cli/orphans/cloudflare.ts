/** Finds the objects at Cloudflare that no host uses. */

import { type CloudflareSettings } from "../../components/fleet/settings/features/tunnels";
import {
  type AccessKind,
  type CloudflareApi,
  type FoundApplication,
  type FoundServiceToken,
  type FoundTunnel,
} from "../../components/tunnels/api";
import { ENTRY_KEY, nodeKey } from "../../components/fleet/state/tunnels";
import { tunnelHostname } from "../../hosts/plan/tunnelNames";
import {
  recordComment,
  type CloudflareSurvey,
  surveyAccount,
} from "../../components/tunnels/survey";
import { ownerMark, secretInToken, tunnelSecret } from "../../components/tunnels/token";
import { NoZeroTrustError } from "../../components/tunnels/http";
import { findZone } from "../../components/tunnels/zone";
import { isOld, type Orphan, type OrphanKind } from "./orphan";

export interface CloudflareScope {
  readonly settings: CloudflareSettings;
  /** `p2p:cloudflareSecret`: the marks of our objects are derived from it. */
  readonly secret: string;
  /** IDs of everything in the stack's state. */
  readonly managed: ReadonlySet<string>;
  /** Hosts of the inventory, and former ones. */
  readonly names: readonly string[];
  readonly now: Date;
}

/**
 * Returns the unused Access objects, DNS records and tunnels.
 * @throws CloudflareError
 */
export async function cloudflareOrphans(
  api: CloudflareApi,
  scope: CloudflareScope,
): Promise<Orphan[]> {
  const { accountId, zone, zoneId } = scope.settings;
  const request = { accountId, zone, zoneId, rulesOf: [], withAccess: true };
  const survey = await surveyAccount(api, request).catch((error: unknown) => {
    if (!(error instanceof NoZeroTrustError)) throw error;
    return surveyAccount(api, { ...request, withAccess: false });
  });
  return [
    ...accessOrphans(survey, scope),
    ...recordOrphans(survey, scope),
    ...(await tunnelOrphans(api, survey, scope)),
  ];
}

/** The API does not promise a token's time of creation, but it follows from the expiry. */
function datedToken(token: FoundServiceToken): FoundServiceToken {
  const hours = Number(/^(\d+)h$/.exec(token.duration ?? "")?.[1]);
  const time = Date.parse(token.expires_at ?? "") - hours * 3_600_000;
  return Number.isNaN(time) ? token : { created_at: new Date(time).toISOString(), ...token };
}

/** The API does not promise an application's time of creation. A run makes one just after the tunnels that it guards. */
function datedApplication(
  app: FoundApplication,
  tunnels: readonly FoundTunnel[],
): FoundApplication {
  const guarded = tunnels.filter(({ name }) => app.destinations?.some(({ uri }) => uri === name));
  return {
    created_at: guarded
      .flatMap(({ created_at }) => created_at ?? [])
      .sort()
      .at(-1),
    ...app,
  };
}

function accessOrphans({ access, tunnels }: CloudflareSurvey, scope: CloudflareScope): Orphan[] {
  const { settings, secret, managed, now } = scope;
  const mark = ownerMark(secret, `access ${settings.zone}`);
  const left = <T extends { id: string; name: string; created_at?: string }>(
    found: readonly T[],
    kind: OrphanKind,
    effect: (one: T) => string,
  ): Orphan[] =>
    found
      .filter(({ id, name, created_at }) => {
        const isOurs = name.startsWith("p2p ") && name.endsWith(` ${mark}`);
        return isOurs && !managed.has(id) && isOld(created_at, now);
      })
      .map((one) => ({
        kind,
        id: one.id,
        name: one.name,
        since: one.created_at ?? null,
        effect: effect(one),
        isOurs: true,
      }));
  const apps = (access?.apps ?? []).map((app) => datedApplication(app, tunnels));
  return [
    ...left(apps, "application", ({ destinations }) => {
      const names = (destinations ?? []).flatMap(({ uri }) => uri ?? []);
      return names.length === 0 ? "protects nothing" : `protects ${names.join(", ")}`;
    }),
    ...left(access?.policies ?? [], "policy", () => "accepts old service tokens where it is used"),
    ...left(access?.service_tokens.map(datedToken) ?? [], "service token", ({ expires_at }) =>
      expires_at === undefined ? "may still be accepted" : `valid until ${expires_at.slice(0, 10)}`,
    ),
  ];
}

function recordOrphans({ records, usage }: CloudflareSurvey, scope: CloudflareScope): Orphan[] {
  const { secret, managed, now } = scope;
  const quota = usage?.record_quota
    ? `, one of ${usage.record_usage} records (${usage.record_quota} allowed)`
    : "";
  return records
    .filter(({ id, name, comment, created_on }) => {
      const isOurs = comment === recordComment(secret, name.toLowerCase());
      return isOurs && !managed.has(id) && isOld(created_on, now);
    })
    .map(({ id, name, created_on }) => ({
      kind: "DNS record" as const,
      id,
      name,
      since: created_on ?? null,
      effect: `takes the name${quota}`,
      isOurs: true,
    }));
}

async function tunnelOrphans(
  api: CloudflareApi,
  survey: CloudflareSurvey,
  scope: CloudflareScope,
): Promise<Orphan[]> {
  const { settings, managed, now } = scope;
  const open = survey.tunnels.filter(
    ({ id, name, created_at }) =>
      name.toLowerCase().endsWith(`.${settings.zone}`) &&
      !managed.has(id) &&
      isOld(created_at, now),
  );
  const orphans: Orphan[] = [];
  // One after the other, because each request counts against the account's limit.
  for (const tunnel of open) {
    const isOurs = await isOurTunnel(api, tunnel, scope);
    if (isOurs === false) continue;
    const { id, name, created_at } = tunnel;
    orphans.push({
      kind: "tunnel",
      id,
      name,
      since: created_at ?? null,
      effect: "takes the name",
      isOurs: isOurs === true,
    });
  }
  return orphans;
}

/**
 * Returns whether a tunnel's secret is one that only this stack can derive, or undefined if the API token may not read
 * it.
 */
async function isOurTunnel(
  api: CloudflareApi,
  { id, name }: FoundTunnel,
  { settings, secret, names }: CloudflareScope,
): Promise<boolean | undefined> {
  let found: string | undefined;
  try {
    found = secretInToken(await api.tunnelToken(settings.accountId, id));
  } catch {
    return undefined;
  }
  const hostname = name.toLowerCase();
  const nodes = names.filter((node) => tunnelHostname(node, null, settings) === hostname);
  const keys = [ENTRY_KEY, nodeKey(hostname.split(".")[0] ?? ""), ...nodes.map(nodeKey)];
  const generations = Array.from({ length: settings.tokenGeneration }, (_, index) => index + 1);
  return keys.some((key) =>
    generations.some((generation) => tunnelSecret(secret, key, generation) === found),
  );
}

const ACCESS: Readonly<Partial<Record<OrphanKind, AccessKind>>> = {
  application: "apps",
  policy: "policies",
  "service token": "service_tokens",
};

/**
 * Deletes one orphan.
 * @throws CloudflareError
 */
export async function removeFromCloudflare(
  api: CloudflareApi,
  settings: CloudflareSettings,
  { kind, id }: Orphan,
): Promise<void> {
  const { accountId } = settings;
  const access = ACCESS[kind];
  if (access !== undefined) return api.deleteAccess(accountId, access, id);
  if (kind === "DNS record") return api.deleteRecord((await findZone(api, settings))?.id ?? "", id);
  // The connector of a forgotten machine may still run.
  await api.deleteConnectedTunnel(accountId, id);
}
