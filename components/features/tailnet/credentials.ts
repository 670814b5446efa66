/** Reads the credentials for the Tailscale API from the settings of Tailscale's Pulumi provider. */

import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { maskLogins } from "../../../hosts/logins";

export type TailscaleCredentials =
  | { readonly kind: "key"; readonly key: string }
  | { readonly kind: "oauth"; readonly id: string; readonly secret: string }
  | { readonly kind: "identity"; readonly id: string; readonly token: string }
  | { readonly kind: "audience"; readonly id: string; readonly audience: string };

export interface ApiAccess {
  /** The API's scheme and host. */
  readonly baseUrl: string;
  /** The tailnet's name; `-` means the credentials' own tailnet. */
  readonly tailnet: string;
  readonly credentials: TailscaleCredentials;
}

/** Maps each provider setting to the environment variables that are read if it is not set. */
const VARIABLES = {
  apiKey: ["TAILSCALE_API_KEY"],
  oauthClientId: ["TAILSCALE_OAUTH_CLIENT_ID", "OAUTH_CLIENT_ID"],
  oauthClientSecret: ["TAILSCALE_OAUTH_CLIENT_SECRET", "OAUTH_CLIENT_SECRET"],
  identityToken: ["TAILSCALE_IDENTITY_TOKEN", "IDENTITY_TOKEN"],
  identityTokenEnvironmentVariableName: [],
  audience: ["TAILSCALE_AUDIENCE"],
  tailnet: ["TAILSCALE_TAILNET"],
  baseUrl: ["TAILSCALE_BASE_URL"],
} as const;

export type TailscaleSetting = keyof typeof VARIABLES;
export const TAILSCALE_SETTINGS = Object.keys(VARIABLES) as TailscaleSetting[];

/**
 * Returns the API's address and credentials.
 * @param configured the provider's settings in the stack; they override the environment
 * @param directory where the path of a `file:` value starts
 * @returns null without credentials
 * @throws Error when a value's file cannot be read, the base URL is invalid, or there are two kinds of credentials
 */
export function apiAccess(
  configured: Readonly<Partial<Record<TailscaleSetting, string>>>,
  environment: Readonly<Record<string, string | undefined>> = process.env,
  directory = ".",
): ApiAccess | null {
  const value = (setting: TailscaleSetting): string | undefined => {
    const customVariable =
      setting === "identityToken" && configured.identityTokenEnvironmentVariableName;
    const fromEnvironment = (customVariable ? [customVariable] : VARIABLES[setting])
      .map((name) => environment[name])
      .find(Boolean);
    const text = configured[setting] || fromEnvironment;
    return text?.startsWith("file:")
      ? readFileSync(resolve(directory, text.slice(5)), "utf8").trim()
      : text;
  };
  const credentials = credentialsOf(value);
  if (credentials === null) return null;
  const baseUrl = (value("baseUrl") ?? "https://api.tailscale.com").replace(/\/+$/, "");
  if (!URL.canParse(baseUrl)) throw new Error(`baseUrl is not a URL: ${maskLogins(baseUrl)}`);
  return { baseUrl, tailnet: value("tailnet") ?? "-", credentials };
}

function credentialsOf(
  value: (setting: TailscaleSetting) => string | undefined,
): TailscaleCredentials | null {
  const key = value("apiKey");
  const id = value("oauthClientId");
  const secret = value("oauthClientSecret");
  const token = value("identityToken");
  // The provider would refuse this too, but only in the middle of the run.
  if (key !== undefined && [id, secret, token].some((one) => one !== undefined))
    throw new Error(
      "there are an API key and an OAuth client or identity token, in the configuration or the environment (TAILSCALE_API_KEY, TAILSCALE_OAUTH_CLIENT_ID, …): keep one of them",
    );
  if (key !== undefined) return { kind: "key", key };
  if (id !== undefined && secret !== undefined) return { kind: "oauth", id, secret };
  if (id !== undefined && token !== undefined) return { kind: "identity", id, token };
  const audience = value("audience");
  return id !== undefined && audience !== undefined ? { kind: "audience", id, audience } : null;
}
