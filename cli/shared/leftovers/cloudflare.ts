/** Finds the objects at Cloudflare that no host uses. */

import {
  type AccessKind,
  type AccessObjects,
  type CloudflareApi,
  type FoundApplication,
  type FoundServiceToken,
  type FoundTunnel,
} from "../../../components/features/tunnels/api";
import { type AskHosts, gatherEvidence } from "../../../components/features/tunnels/evidence";
import { NoZeroTrustError } from "../../../components/features/tunnels/http";
import { keysByName, type MarkedFleet } from "../../../components/features/tunnels/marks";
import {
  type CloudflareObject,
  decideOwners,
  type Owners,
  targetOf,
} from "../../../components/features/tunnels/owner";
import {
  type CloudflareSurvey,
  hasConnector,
  namesOf,
  surveyAccount,
  tokensOf,
} from "../../../components/features/tunnels/survey";
import { findZone } from "../../../components/features/tunnels/zone";
import { type CloudflareSettings } from "../../../components/fleet/settings/features/tunnels";
import { ENTRY_KEY, nodeOfKey } from "../../../components/fleet/state/tunnels";
import { isGone } from "../../../hosts/plan/action";
import { isInZone } from "../../../hosts/plan/tunnelNames";
import { isOld, type Orphan, type OrphanKind } from "./orphan";

export interface CloudflareScope extends MarkedFleet {
  readonly settings: CloudflareSettings;
  /** IDs of everything in the stack's state. */
  readonly managed: ReadonlySet<string>;
  /** True with `p2p:state: absent`, where a host needs its tunnel only while it is connected. @default false */
  readonly isRemoval?: boolean;
  /** @default no host answers */
  readonly askHosts?: AskHosts;
  readonly now: Date;
}

/** Returns the orphan for an unused object, unless it is in the state, too young, or somebody else's. */
type Report = (object: CloudflareObject, orphan: Omit<Orphan, "isOurs">) => Orphan[];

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
  const { managed: stored, now } = scope;
  const planned = plannedNames(scope);
  const candidates = survey.tunnels.filter(
    ({ id, name }) => isInZone(name, zone) && !stored.has(id) && !planned.has(name),
  );
  const owners = decideOwners(
    await gatherEvidence(api, { ...scope, survey, stored }, candidates, scope.askHosts),
  );
  const report: Report = (object, orphan) => {
    const owner = owners.ownerOf(object);
    const isListed =
      (owner === "ours" || owner === "unknown") &&
      !stored.has(orphan.id) &&
      isOld(orphan.since, now);
    return isListed ? [{ ...orphan, isOurs: owner === "ours" }] : [];
  };
  const inUse = new Set(
    survey.tunnels.flatMap((one) => (isInUse(one, owners, scope) ? one.id : [])),
  );
  const tunnels = candidates
    .filter(({ id }) => !inUse.has(id))
    .flatMap((tunnel) => {
      const { id, name, created_at: since = null } = tunnel;
      const effect = hasConnector(tunnel) ? "is still connected" : "takes the name";
      return report({ tunnel }, { kind: "tunnel", id, name, since, effect });
    });
  const unused = survey.records.filter(
    (one) => !planned.has(one.name) && !inUse.has(targetOf(one) ?? ""),
  );
  const records = recordOrphans({ ...survey, records: unused }, report);
  const staying = survey.records.filter(
    ({ id }) => !records.some((one) => one.id === id && one.isOurs),
  );
  const access = accessOrphans(
    survey,
    new Set([...planned, ...staying.map(({ name }) => name)]),
    report,
  );
  // A name has to go before the application that guards it.
  const hasApplications = access.some(({ kind }) => kind === "application");
  return [...(hasApplications ? [records, access] : [access, records]), tunnels].flat();
}

/** Returns the DNS names of the entry and of all hosts that have not left, in any shard. */
function plannedNames(scope: CloudflareScope): Set<string> {
  const { plan, isRemoval } = scope;
  if (!plan || isRemoval) return new Set();
  return new Set(
    [...keysByName(scope)].flatMap(([name, key]) =>
      name !== null && (key === ENTRY_KEY || !isGone(plan.hosts.get(nodeOfKey(key) ?? "")))
        ? name
        : [],
    ),
  );
}

/** Returns whether a host that has not left uses this tunnel under another name than the planned one. */
function isInUse(
  { id }: FoundTunnel,
  owners: Owners,
  { plan, isRemoval }: CloudflareScope,
): boolean {
  const tunnel = owners.unstored.get(id);
  if (!tunnel) return false;
  if (hasConnector(tunnel) && (tunnel.runs === "here" || tunnel.servers.length > 0)) return true;
  // The plan does not have the `p2p_url` of a stopped host.
  const host = plan?.hosts.get(nodeOfKey(tunnel.key ?? "") ?? "");
  return !isRemoval && !isGone(host) && host?.action !== "deploy";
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

/** Returns the applications without a needed name, and the policies and tokens that nothing else refers to. */
function accessOrphans(
  { access, tunnels }: CloudflareSurvey,
  needed: ReadonlySet<string>,
  report: Report,
): Orphan[] {
  if (!access) return [];
  const orphans: Orphan[] = [];
  const add = (kind: OrphanKind, one: AccessObjects[AccessKind], effect: string): void => {
    const { id, name, created_at: since = null } = one;
    orphans.push(...report({ access: one }, { kind, id, name, since, effect }));
  };
  const stays = ({ id }: { id: string }): boolean => !orphans.some((one) => one.id === id);
  for (const app of access.apps)
    if (!namesOf(app).some((name) => needed.has(name)))
      add(
        "application",
        datedApplication(app, tunnels),
        `protects ${namesOf(app).join(", ") || "nothing"}`,
      );
  const usedPolicies = access.apps.filter(stays).flatMap(({ policies }) => policies ?? []);
  for (const policy of access.policies)
    if (!usedPolicies.some(({ id }) => id === policy.id))
      add("policy", policy, "accepts old service tokens where it is used");
  const usedTokens = access.policies.filter(stays).flatMap(tokensOf);
  for (const token of access.service_tokens.filter(({ id }) => !usedTokens.includes(id))) {
    const end = token.expires_at?.slice(0, 10);
    add("service token", datedToken(token), end ? `valid until ${end}` : "may still be accepted");
  }
  return orphans;
}

function recordOrphans({ records, usage }: CloudflareSurvey, report: Report): Orphan[] {
  const quota = usage?.record_quota
    ? `, one of ${usage.record_usage} records (${usage.record_quota} allowed)`
    : "";
  return records.flatMap((record) => {
    const { id, name, created_on: since = null } = record;
    return report(
      { record },
      { kind: "DNS record", id, name, since, effect: `takes the name${quota}` },
    );
  });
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
  const zoneId = async () => (await findZone(api, settings))?.id ?? "";
  if (kind === "application") {
    // The removal of one of its names may just have failed.
    const names = (await api.access(accountId, "apps"))
      .filter((one) => one.id === id)
      .flatMap(namesOf);
    const left = (await api.records(await zoneId())).find(({ name }) => names.includes(name));
    if (left)
      throw new Error(
        `the Access application of ${left.name} is kept, because that name still exists`,
      );
  }
  if (access !== undefined) return api.deleteAccess(accountId, access, id);
  if (kind === "DNS record") return api.deleteRecord(await zoneId(), id);
  // The connector of a forgotten machine may still run.
  await api.deleteConnectedTunnel(accountId, id);
}
