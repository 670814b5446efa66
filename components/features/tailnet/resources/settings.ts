/** Creates the client for the Tailscale API, and handles a stack whose credentials have been removed. */

import * as pulumi from "@pulumi/pulumi";
import { resourcesOf } from "../../../fleet/common/placement";
import { providerSettings } from "../../../fleet/resources/scope";
import { stackState } from "../../../fleet/resources/stackRun";
import { type FleetConfig } from "../../../fleet/run/fleetConfig";
import { TailnetApi } from "../api";
import { apiAccess, TAILSCALE_SETTINGS } from "../credentials";
import { describeApiResources } from "../plannedKeys";
import { type TailnetContext } from "../run/policy";
import { TAILNET_TYPE } from "./tailnet";

/** Returns a client with the provider's credentials; null if there are none. */
export async function tailnetApi({ scope, origin }: FleetConfig): Promise<TailnetApi | null> {
  const settings = await providerSettings(scope, "tailscale", TAILSCALE_SETTINGS);
  try {
    const access = apiAccess(settings, process.env, origin.directory);
    return access && new TailnetApi(access);
  } catch (error) {
    // For example, the file of a `file:` value is missing, or the base URL is invalid.
    throw new pulumi.RunError(
      `tailscale: its settings cannot be used: ${(error as Error).message}`,
    );
  }
}

/** Ends the program without a stack trace. */
export class CredentialsGoneError extends pulumi.RunError {}

/**
 * Reports that the stack has resources at Tailscale, but no credentials to manage them.
 * @throws CredentialsGoneError unless `p2p:tailnetAuthKey` is set, which shows that the missing credentials are
 * intended
 */
export async function checkMissingCredentials({ previous, config }: TailnetContext): Promise<void> {
  const apiResources = describeApiResources(previous);
  if (apiResources.length === 0) return;
  const fleetResources = Object.entries(resourcesOf(await stackState(), config.scope.prefix));
  const [urn = "URN"] = fleetResources.find(([, { type }]) => type === TAILNET_TYPE) ?? [];
  const removalAdvice = `take them out of the state: pulumi state delete --target-dependents '${urn}'`;
  const text = `tailnet: this stack has ${apiResources.join(", ")} at the Tailscale API, and there are no credentials for it any more`;
  if (config.tailnetAuthKey) void pulumi.log.warn(`${text}; ${removalAdvice}`);
  else
    throw new CredentialsGoneError(
      `${text}; nothing was changed. Set tailscale:apiKey, or tailscale:oauthClientId and tailscale:oauthClientSecret. To go on without: set p2p:tailnetAuthKey, and ${removalAdvice}`,
    );
}
