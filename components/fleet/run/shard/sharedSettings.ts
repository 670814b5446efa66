/**
 * Decides which settings a stack without the voters has for itself, and which it takes from the stack with them. Pure.
 */

import { isDeepStrictEqual } from "node:util";
import {
  type FleetSettings,
  type ReadSettings,
  readSettings,
  type SettingsSource,
} from "../../settings/fleetSettings";
import { type SecretName } from "../../settings/secrets";

/**
 * Each stack has these settings of a run for itself. All others come from the stack with the voters, so that the parts
 * fit.
 */
const OWN: ReadonlySet<string> = new Set([
  "inventory",
  "probe",
  "probeParallel",
  "probeSeconds",
  "limit",
  "maxParallel",
  "policy",
  "allowQuorumLoss",
  "healthSeconds",
  "voterReturnSeconds",
  "takeover",
  "state",
  "shard",
  "rollout",
  "stopSeconds",
]);

/** Every stack needs these secrets. Those of the monitors stay with the voters. */
export const SHARED_SECRETS = [
  "clusterToken",
  "cloudflareSecret",
  "identitySecret",
  "proxyLogins",
  "relaySecret",
  "relayUrl",
  "secretEnv",
  "tailnetAuthKey",
] as const satisfies readonly SecretName[];

export function isShared(name: string): boolean {
  return !OWN.has(name);
}

/**
 * Reads the settings of a stack without the voters.
 * @param shared the settings of the stack with them
 * @param voters that stack's name
 */
export function readShardSettings(
  own: SettingsSource,
  shared: SettingsSource,
  voters: string,
): ReadSettings {
  const secrets: readonly string[] = SHARED_SECRETS;
  const names = [...own.names, ...shared.names.filter((name) => secrets.includes(name))];
  const { settings, mistakes, missing } = readSettings({
    names: [...new Set(names)],
    get: (name) => (isShared(name) ? shared.get(name) : own.get(name)),
  });
  const stacks = meaningOf("shard", shared.get("shard")).shard?.stacks ?? {};
  const without =
    Object.keys(stacks).length > 0
      ? []
      : [`p2p:shard.voters: the stack ${voters} has no p2p:shard.stacks`];
  const differing = own.names
    .filter((name) => isShared(name) && isOther(name, own.get(name), shared))
    .map(
      (name) =>
        `p2p:${name}: differs from its value in the stack ${voters}, which sets it for the whole fleet: remove it from this stack`,
    );
  return {
    settings: withoutCommon({ ...settings, shard: { voters, stacks } }),
    mistakes: [...without, ...differing, ...mistakes],
    missing,
  };
}

/** Turns off what the whole fleet has only once, because the stack with the voters makes that. */
function withoutCommon(settings: FleetSettings): FleetSettings {
  const { tailnet } = settings;
  return {
    ...settings,
    tailnet: tailnet && {
      ...tailnet,
      policy: { ...tailnet.policy, manage: false },
      dns: null,
      classes: {},
    },
    selfProvisioning: null,
  };
}

/** Returns whether a setting is neither the default nor what the other stack has. */
function isOther(name: string, own: string | undefined, shared: SettingsSource): boolean {
  const read = (text: string | undefined) => meaningOf(name, text, shared.get("ringrift"));
  return ![shared.get(name), undefined].some((text) => isDeepStrictEqual(read(own), read(text)));
}

/**
 * Reads one setting, and leaves all others at their defaults.
 * @param ringrift text of `p2p:ringrift`, without which an entry that overrides single keys is incomplete
 */
function meaningOf(name: string, text: string | undefined, ringrift?: string): FleetSettings {
  const texts: Record<string, string | undefined> = { ringrift, [name]: text };
  return readSettings({ names: [], get: (key) => texts[key] }).settings;
}
