/** Lists the supported providers. Each has a file in this folder with all that we know of it. */

import { aws } from "./aws";
import { hetzner } from "./hetzner";
import { lambda } from "./lambda";
import { nebius } from "./nebius";
import { runpod } from "./runpod";
import { type Provider, type Start } from "./types";
import { vast } from "./vast";
import { vultr } from "./vultr";

/** The key is the provider's name. Its hosts are called `<name>` or `<name>-…`. */
const BY_NAME = { vast, runpod, nebius, vultr, hetzner, lambda, aws };
type ByName = typeof BY_NAME;

export type ProviderName = keyof ByName;
/** Keys of a host that hold an instance id. */
export type InstanceIdKey = NonNullable<ByName[ProviderName]["idKey"]>;
/** The providers whose machines can join the fleet by themselves. */
export type StartProvider = {
  [Name in ProviderName]: ByName[Name]["start"] extends Start ? Name : never;
}[ProviderName];

export const PROVIDERS: Readonly<Record<ProviderName, Provider<InstanceIdKey>>> = BY_NAME;
export const INSTANCE_ID_KEYS = Object.values(PROVIDERS).flatMap(({ idKey }) => idKey ?? []);

/** Returns one part of every provider that has it, by the provider's name. */
export function providerParts<Part extends keyof Provider>(part: Part) {
  const all = Object.entries(PROVIDERS).map(([name, provider]) => [name, provider[part]] as const);
  const present = Object.fromEntries(all.filter(([, value]) => value !== null));
  return present as Partial<Record<ProviderName, NonNullable<Provider[Part]>>>;
}

/** This inventory key holds a host's region or project. */
export const SCOPE_KEY = "provider_scope";

/** Returns a provider's properties; undefined for your own machines and unknown providers. */
export function findProvider(name: string): Provider | undefined {
  return Object.hasOwn(PROVIDERS, name) ? PROVIDERS[name as ProviderName] : undefined;
}
