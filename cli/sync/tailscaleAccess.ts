/** Finds the credentials with which `fleet sync tailscale` asks the API. */

import { readFileSync } from "node:fs";
import {
  type ApiAccess,
  apiAccess,
  TAILSCALE_SETTINGS,
} from "../../components/features/tailnet/credentials";
import { readStackConfig } from "../shared/stack/config";
import { hasEnvironment, peekStackFiles } from "../shared/stack/files";
import { UsageError } from "../shared/terminal/usageError";

/**
 * Prefers the environment's credentials, because the stack's need Pulumi and the passphrase.
 * @throws UsageError
 */
export function tailscaleAccess(stack: string | undefined): ApiAccess {
  const access = accessWith({}) ?? (stack === undefined ? null : accessOfStack(stack));
  if (access !== null) return access;
  throw new UsageError(
    "no credentials for the Tailscale API",
    "set TAILSCALE_API_KEY, or TAILSCALE_OAUTH_CLIENT_ID and TAILSCALE_OAUTH_CLIENT_SECRET; or give --from",
  );
}

function accessOfStack(stack: string): ApiAccess | null {
  const { file, folder } = peekStackFiles(stack);
  const isInFile = /^[^#\n]*\btailscale:\w/m.test(readFileSync(file, "utf8"));
  if (!isInFile && !hasEnvironment(stack)) return null;
  const config = readStackConfig(stack, true);
  const configured = TAILSCALE_SETTINGS.map((key) => [key, config.get(`tailscale:${key}`)]);
  return accessWith(Object.fromEntries(configured) as object, folder);
}

function accessWith(configured: object, folder?: string): ApiAccess | null {
  try {
    return apiAccess(configured, process.env, folder);
  } catch (error) {
    throw new UsageError(`the credentials for the Tailscale API: ${(error as Error).message}`);
  }
}
