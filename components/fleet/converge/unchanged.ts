/** Registers resources in runs that do not plan a fleet: a preview with unknown arguments, `refresh` and `destroy`. */

import * as pulumi from "@pulumi/pulumi";
import { pathInFleet, type StackResources } from "../common/placement";
import { nameInUrn } from "../common/record";

class Unchanged extends pulumi.CustomResource {}

/** Returns the version of each provider's package, by which the engine chooses the default provider. */
async function providerVersions(): Promise<Readonly<Record<string, string>>> {
  return {
    command: (await import("@pulumi/command/package.json")).version,
    cloudflare: (await import("@pulumi/cloudflare/package.json")).version,
    tailscale: (await import("@pulumi/tailscale/package.json")).version,
  };
}

/**
 * Makes the engine configure the providers with the current credentials during `refresh` or `destroy --run-program`.
 * Registering one placeholder resource for each provider is enough, and those operations never create it. The real
 * resources are not registered, because they would lose their dependencies and `retainOnDelete`.
 */
export async function registerProviders(
  resources: StackResources,
  fleet: pulumi.Resource,
  prefix: string,
): Promise<void> {
  for (const [name, version] of Object.entries(await providerVersions())) {
    const used = Object.values(resources).find(({ type }) => type.startsWith(`${name}:`));
    if (used) new Unchanged(used.type, `${prefix}${name} provider`, {}, { parent: fleet, version });
  }
}

/** Registers a fleet's resources as the state has them, so that a preview does not list them as deleted. */
export async function registerUnchanged(
  resources: StackResources,
  fleet: pulumi.Resource,
): Promise<void> {
  const versions = await providerVersions();
  const entries = Object.entries(resources).map(([urn, { type }]) => ({ urn, type }));
  const isComponent = ({ type }: { type: string }): boolean => type.startsWith("p2p:");
  // A URN has the type of the parent but not its name, so any component of that type serves.
  const parents = new Map<string, pulumi.Resource>();
  for (const { urn, type } of entries.filter(isComponent))
    parents.set(type, new pulumi.ComponentResource(type, nameInUrn(urn), {}, { parent: fleet }));
  for (const { urn, type } of entries.filter((entry) => !isComponent(entry))) {
    const parent = parents.get(pathInFleet(urn).split("$")[0] ?? "") ?? fleet;
    const version = versions[type.split(":")[0] ?? ""];
    new Unchanged(type, nameInUrn(urn), {}, { parent, version, ignoreChanges: ["*"] });
  }
}
