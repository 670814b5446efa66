/**
 * Creates tunnels and DNS records, or adopts and updates existing ones, so that the engine only has to import them. If
 * a response was lost, the name may already be taken by our own object, so its owner is checked.
 * Example: Cloudflare creates gpu-7's tunnel, but its answer is lost. The tunnel with that name has our secret, so the
 * run uses it.
 * Rules: components/features/tunnels/README.md#limits
 */

import { type CloudflareApi, type FoundRecord } from "./api";
import { CloudflareError } from "./http";
import { type CloudflareSurvey, type WantedTunnel } from "./survey";
import { secretInToken } from "./token";

export interface MadeTunnel {
  readonly id: string;
  /** Whether connectors with an older secret may be connected. */
  readonly mayHaveOldConnectors: boolean;
}

/**
 * Creates a tunnel, and returns its ID.
 * @throws CloudflareError
 */
export async function createTunnel(
  api: CloudflareApi,
  accountId: string,
  hostname: string,
  secret: string,
): Promise<string> {
  const findCreated = async () => {
    const found = (await api.tunnels(accountId)).find(({ name }) => name === hostname);
    const token = found && (await api.tunnelToken(accountId, found.id));
    return token && secretInToken(token) === secret ? found : undefined;
  };
  return (await api.createTunnel(accountId, { name: hostname, tunnel_secret: secret }, findCreated))
    .id;
}

/**
 * Checks that an existing tunnel can be adopted.
 * @throws CloudflareError in one sentence if the tunnel cannot be adopted
 */
export async function checkAdoptableTunnel(
  api: CloudflareApi,
  accountId: string,
  survey: CloudflareSurvey,
  id: string,
): Promise<void> {
  const tunnel = survey.tunnels.find((one) => one.id === id) ?? (await api.tunnel(accountId, id));
  if (tunnel.deleted_at) throw refuse(`the tunnel ${id} was deleted: it cannot be taken over`);
  if (tunnel.config_src === "local")
    throw refuse(
      `the tunnel ${id} is configured on its own machine: only one that is configured at Cloudflare can be taken over`,
    );
}

/** A node's DNS record, with the API's names. */
export interface WantedRecord {
  readonly name: string;
  readonly type: "CNAME";
  readonly content: string;
  readonly proxied: true;
  /** 1 means automatic; Cloudflare accepts no other value for a proxied record. */
  readonly ttl: 1;
  readonly comment: string;
}

export const TUNNEL_DOMAIN = ".cfargotunnel.com";

export function wantedRecord(hostname: string, tunnel: string, comment: string): WantedRecord {
  const content = tunnel + TUNNEL_DOMAIN;
  return { name: hostname, type: "CNAME", content, proxied: true, ttl: 1, comment };
}

/** Returns the record's fields that differ from the wanted ones. */
export function recordDifferences(
  record: FoundRecord,
  wanted: WantedRecord,
): (keyof WantedRecord)[] {
  return (["name", "type", "content", "proxied", "ttl", "comment"] as const).filter(
    (key) => record[key] !== undefined && record[key] !== wanted[key],
  );
}

/**
 * Creates or updates the DNS record, and returns its ID.
 * @throws CloudflareError if it cannot be created or adopted
 */
export async function makeRecord(
  api: CloudflareApi,
  survey: CloudflareSurvey,
  { adoption, known }: Pick<WantedTunnel, "adoption" | "known">,
  wanted: WantedRecord,
): Promise<string> {
  const { zoneId } = survey;
  const findOurRecord = (records: readonly FoundRecord[]) =>
    records.find(({ id }) => id === (adoption.record ?? known.record)) ??
    records.find(({ name, comment }) => name === wanted.name && comment === wanted.comment);
  const found =
    adoption.record === null
      ? findOurRecord(survey.records)
      : adoptableRecord(survey, adoption.record, wanted.name);
  if (found === undefined) {
    const findCreated = async () => findOurRecord(await api.records(zoneId));
    return (await api.createRecord(zoneId, wanted, findCreated)).id;
  }
  if (recordDifferences(found, wanted).length > 0) {
    const { content, proxied, ttl, comment } = wanted;
    const change = { content, proxied, ttl, comment };
    await api.editRecord(zoneId, found.id, found.name === wanted.name ? change : wanted);
  }
  return found.id;
}

/**
 * Returns the existing DNS record that the settings ask to adopt.
 * @throws CloudflareError in one sentence if the record cannot be adopted
 */
export function adoptableRecord(
  survey: CloudflareSurvey,
  id: string,
  hostname: string,
): FoundRecord {
  const record = survey.records.find((one) => one.id === id);
  if (!record) throw refuse(`there is no DNS record ${id} in the zone that could be taken over`);
  if (record.type !== "CNAME" || record.name.toLowerCase() !== hostname)
    throw refuse(
      `the DNS record ${record.name} (${record.type}) cannot be taken over: it has to be the CNAME record ${hostname}`,
    );
  return record;
}

function refuse(text: string): CloudflareError {
  return new CloudflareError(text, 409);
}
