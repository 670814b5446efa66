/** Reads the credentials for Cloudflare's API from the settings of Cloudflare's Pulumi provider. */

import { type ApiCredentials, DEFAULT_BASE_URL } from "./http";

/** Maps each provider setting to the environment variable that is read if it is not set. */
export const CLOUDFLARE_SETTINGS = {
  apiToken: "CLOUDFLARE_API_TOKEN",
  apiKey: "CLOUDFLARE_API_KEY",
  email: "CLOUDFLARE_EMAIL",
  baseUrl: "CLOUDFLARE_BASE_URL",
} as const;
export type CloudflareSetting = keyof typeof CLOUDFLARE_SETTINGS;

/** @returns null without credentials */
export function cloudflareCredentials({
  apiToken,
  apiKey,
  email,
  baseUrl = DEFAULT_BASE_URL,
}: Readonly<Partial<Record<CloudflareSetting, string>>>): ApiCredentials | null {
  if (apiToken !== undefined) return { baseUrl, headers: { Authorization: `Bearer ${apiToken}` } };
  if (apiKey === undefined || email === undefined) return null;
  return { baseUrl, headers: { "X-Auth-Key": apiKey, "X-Auth-Email": email } };
}
