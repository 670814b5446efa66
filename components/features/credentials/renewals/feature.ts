/** Warns before this machine's SSH certificates expire. Other features do the same for their own credentials. */

import { type Feature } from "../../../fleet/run/hooks";
import { readCertificate } from "../../../ssh/keyFile";
import { type ExpiringCredential, NOTICE_MS, renewalNotices } from "./notice";

export const renewalsFeature: Feature = async ({ shardPlan, now }) => {
  const keyPaths = [...shardPlan.hosts.values()]
    .flatMap((host) => (host.action === "deploy" ? [host.connection, host.connection.jump] : []))
    .flatMap((login) => login?.keyPath ?? []);
  const certificates = await Promise.all([...new Set(keyPaths)].map(longLivedCertificate));
  return { notices: () => renewalNotices(certificates.flat(), now) };
};

/** Returns the certificate beside a key. A short-lived one is left out, because it would be in every recap. */
async function longLivedCertificate(keyPath: string): Promise<ExpiringCredential[]> {
  const certificate = await readCertificate(keyPath);
  if (typeof certificate !== "object") return [];
  const { label, validFrom, validUntil } = certificate;
  if (validUntil - validFrom <= NOTICE_MS) return [];
  // "Forever" is beyond the range of dates, for which `toJSON` returns null.
  return [{ name: label, end: new Date(validUntil).toJSON(), remedy: "have the key signed again" }];
}
