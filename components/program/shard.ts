/** A fleet over several stacks: what the one with the voters shares, and what the others leave to it. */

import * as pulumi from "@pulumi/pulumi";
import { accessTokenOf, tunnelsFeature } from "../features/tunnels/feature";
import { ownerOfRun } from "../fleet/membership/hostOwner";
import { warn } from "../fleet/resources/previewLog";
import { textOf } from "../fleet/resources/secretText";
import { type FleetConfig } from "../fleet/run/fleetConfig";
import { type CommonOutputs, type Feature, type FeatureRun } from "../fleet/run/hooks";
import { shardFaults } from "../fleet/run/shard/parts";
import { type Shared } from "../fleet/run/shard/shared";
import { isShared, SHARED_SECRETS } from "../fleet/run/shard/sharedSettings";
import { SETTINGS } from "../fleet/settings/schema";

export const shardFeature: Feature = ({ config, plan, shardPlan }, before = []) => {
  const { shard } = config;
  if (shard === null) return Promise.resolve({});
  for (const fault of shardFaults(plan, config, pulumi.getStack())) warn(fault);
  const ownOnly = <T>(all: Readonly<Record<string, T>>): Record<string, T> =>
    Object.fromEntries(Object.entries(all).filter(([host]) => shardPlan.hosts.has(host)));
  return Promise.resolve({
    async outputs(_, { nodeConf, p2pDiscovery }: CommonOutputs) {
      if (shard.voters === null)
        return { nodeConf: ownOnly(nodeConf), shared: pulumi.secret(await share(config, before)) };
      const nodes = ownOnly(p2pDiscovery.nodes);
      return { nodeConf: ownOnly(nodeConf), p2pDiscovery: { ...p2pDiscovery, nodes } };
    },
  });
};
shardFeature.needs = [tunnelsFeature];

async function share(config: FleetConfig, features: readonly FeatureRun[]): Promise<Shared> {
  const names = [...Object.keys(SETTINGS.shape).filter(isShared), "shard"];
  const secrets = SHARED_SECRETS.map(async (name) => {
    const secret = config[name];
    return secret ? [[name, await textOf(secret)]] : [];
  });
  return {
    settings: Object.fromEntries(
      names.flatMap((name) => {
        const text = config.origin.get(name);
        return text === undefined ? [] : [[name, text]];
      }),
    ),
    encrypted: names.filter((name) => config.origin.isEncrypted(name)),
    secrets: Object.fromEntries((await Promise.all(secrets)).flat()) as Shared["secrets"],
    accessToken: accessTokenOf(features),
    stackNames: ownerOfRun(config).stacks,
  };
}
