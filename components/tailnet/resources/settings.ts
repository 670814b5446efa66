import * as pulumi from "@pulumi/pulumi";
import { TailnetApi } from "../api";
import { apiAccess, SETTINGS } from "../credentials";
import { type FleetConfig } from "../../fleet/resources/config";
import { providerSettings } from "../../fleet/resources/scope";

/** Returns a client with the provider's credentials; null if there are none. */
export async function tailnetApi({ scope, origin }: FleetConfig): Promise<TailnetApi | null> {
  const settings = await providerSettings(scope, "tailscale", SETTINGS);
  try {
    const access = apiAccess(settings, process.env, origin.directory);
    return access && new TailnetApi(access);
  } catch (error) {
    // Such as a missing file of a `file:` value, or an invalid base URL.
    throw new pulumi.RunError(
      `tailscale: its settings cannot be used: ${(error as Error).message}`,
    );
  }
}
