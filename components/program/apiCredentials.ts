/**
 * Gives today's credentials to the Pulumi providers of a fleet that leaves Cloudflare or Tailscale. The engine updates
 * a default provider only when the program uses it. Such a run registers none of its resources, so the engine would
 * delete them with the credentials in the state, which may have expired. Calling one of its functions counts as a use.
 */

import * as pulumi from "@pulumi/pulumi";
import { tailnetApi } from "../features/tailnet/resources/settings";
import { cloudflareApi } from "../features/tunnels/resources/connections";
import { resourcesOf } from "../fleet/common/placement";
import { nameInUrn } from "../fleet/common/record";
import { stackState } from "../fleet/resources/stackRun";
import { type Feature } from "../fleet/run/hooks";

export const apiCredentialsFeature: Feature = async ({ config }) => {
  const { scope } = config;
  const state = await stackState();
  const own = Object.values(resourcesOf(state, scope.prefix));
  const leaves = (name: string, settings: object | null): boolean =>
    (settings === null || config.state === "absent") &&
    own.some(({ type }) => type.startsWith(`${name}:`));
  const use = async (name: string, call: string, args: pulumi.Inputs): Promise<void> => {
    for (const [urn, { type }] of Object.entries(state)) {
      const version = /^default_(\d+_\d+_\d+)$/.exec(nameInUrn(urn))?.[1]?.replaceAll("_", ".");
      if (type !== `pulumi:providers:${name}` || version === undefined) continue;
      const options = { parent: scope.parent, version };
      // The provider is updated before the call, so its result does not matter.
      await pulumi.runtime
        .invoke(`${name}:index/${call}:${call}`, args, options)
        .catch(() => undefined);
    }
  };
  // If the credentials were removed too, those in the state are the only ones.
  if (leaves("cloudflare", config.cloudflare) && (await cloudflareApi(scope)))
    await use("cloudflare", "getZones", { maxItems: 1 });
  if (leaves("tailscale", config.tailnet) && (await tailnetApi(config)))
    await use("tailscale", "getAcl", {});
  return {};
};
