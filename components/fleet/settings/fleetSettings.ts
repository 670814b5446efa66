/** Reads and checks the stack's settings. */

import type * as z from "zod";
import { encodeLogin, maskLogins } from "../../../hosts/logins";
import { inFleet } from "../../../hosts/plan/fleetId";
import { maskProxyLogin } from "../../../hosts/proxy";
import { programPinnedBy } from "../../host/pinnedPrograms";
import { ADDRESS_SETTINGS, separateLogins, type SettingLogin } from "../../host/urlCredentials";
import { parseJson } from "../../shared/json";
import { commandLine } from "../next/commandLine";
import { activePaths, type PathsSettings } from "./features/paths";
import { brokerOf } from "./features/relay";
import { generationWhileOff } from "./features/rentals";
import { expandPreset, isPresetSetting, type PresetValue } from "./preset";
import { type Fail, readSetting, unknownSettings } from "./readSetting";
import { resolveRollout, type RolloutSettings } from "./rollout";
import { SETTINGS } from "./schema";
import { REMOVED_SETTINGS, SECRETS, type SecretName } from "./secrets";
import { carriesTransfers, stepsToTransfers } from "./transfersMode";

/** Where the settings come from: the running program, or the stack's own file. */
export interface SettingsSource {
  /** True for the stack's own configuration, and not for the arguments of `new Fleet`. @default false */
  readonly isOfStack?: boolean;
  /** Names of all settings that are set, without `p2p:`. */
  readonly names: readonly string[];
  /** Returns the text of one setting, as JSON for a list or a mapping, or undefined if it is not set. */
  get(name: string): string | undefined;
}

type Values = Readonly<z.output<typeof SETTINGS>>;

export interface FleetSettings extends Omit<Values, "paths" | "onboarding" | "requireAuth"> {
  readonly onboarding: NonNullable<Values["onboarding"]>;
  readonly requireAuth: boolean;
  /** `requireAuth` is true only by default, so it waits until every node has a forwarder. */
  readonly isAuthByDefault?: true;
  readonly rollout: RolloutSettings;
  /** This is null if nodes reach each other at their own addresses. */
  readonly paths: PathsSettings | null;
  /** These logins were taken out of the addresses in the other settings, and are secret. @default none */
  readonly logins?: readonly SettingLogin[];
  /** `p2p:identitySecret` is set. */
  readonly hasIdentities?: true;
  /** The forwarders are on, but have no secret. A run stops for that, unless it uninstalls. */
  readonly lacksIdentitySecret?: true;
  /** The names of settings for the former shared secret. A run stops for them, unless it uninstalls. */
  readonly sharedSecretSettings?: readonly string[];
  /** `p2p:selfProvisioning.generation` while that is off. It still revokes the tailnet's start keys. */
  readonly startGeneration?: number;
  /** With `p2p:ringrift`: every value of `env`, `services` and `copies`, and where it comes from. */
  readonly presetOrigins?: readonly PresetValue[];
}

export interface ReadSettings {
  readonly settings: FleetSettings;
  /** All mistakes, one sentence each. A setting with a mistake has its default in `settings`. */
  readonly mistakes: readonly string[];
  /** Secrets that other settings require, one sentence each. */
  readonly missing: readonly string[];
}

/** Commands that run without the passphrase see this in place of an encrypted value. They download nothing. */
const UNREADABLE = "[secret]";

/**
 * Without forwarders, nothing carries the preset's copies, and a restart of the leader for a new host loses the results
 * of running jobs.
 */
const DEFAULTS_WITH_FORWARDERS: Readonly<Record<string, unknown>> = {
  ringrift: { loop: false },
  onboarding: "automatic",
};

const masked = (_: string, value: unknown): unknown =>
  typeof value === "string" ? maskLogins(encodeLogin(value)) : value;

export function readSettings(source: SettingsSource): ReadSettings {
  const mistakes: string[] = [];
  const fail: Fail = (key, expected, got) => {
    const shown = key === "proxy" ? maskProxyLogin(got) : got;
    const mistake = `p2p:${key}: expected ${expected}, got ${JSON.stringify(shown, masked)}`;
    const program = programPinnedBy(`p2p:${key}`);
    mistakes.push(program ? `${mistake}; to set it: ${commandLine({}, "pin", program)}` : mistake);
  };
  const has = (secret: SecretName): boolean => source.names.includes(secret);
  const written = (key: string): unknown => {
    const text = oneRun(key) ?? source.get(key);
    return text === UNREADABLE && ADDRESS_SETTINGS.includes(key) ? undefined : settingValue(text);
  };
  const hasForwarders = SETTINGS.shape.paths.safeParse(written("paths")).data?.enabled !== false;
  const given = (key: string): unknown =>
    written(key) ?? (hasForwarders ? DEFAULTS_WITH_FORWARDERS[key] : undefined);

  const own = { env: given("env"), services: given("services"), copies: given("copies") };
  // A mistake in it is reported below, in the order of the settings.
  const preset = SETTINGS.shape.ringrift.safeParse(given("ringrift")).data ?? null;
  const { entries, origins } = expandPreset(preset, own);
  const mistaken = new Set<string | undefined>();
  const values = Object.fromEntries(
    Object.entries(SETTINGS.shape).map(([key, one]) => {
      const value = isPresetSetting(key) ? entries[key] : given(key);
      const found = readSetting<z.ZodType>(one, key, value, fail);
      if (found === undefined) mistaken.add(key);
      return [key, found === undefined ? one.parse(undefined) : found];
    }),
  ) as Values;
  const hasIdentities = has("identitySecret");
  const paths = activePaths(values.paths, fail);
  const lacksIdentitySecret = paths !== null && !hasIdentities;
  // An earlier Pulumi.yaml gives `identity` an empty default.
  const sharedSecretSettings = REMOVED_SETTINGS.filter(
    (name) => source.names.includes(name) && source.get(name) !== "",
  );
  const onboarding = values.onboarding ?? "manual";
  const isAuthByDefault = values.requireAuth === null && paths !== null && has("clusterToken");
  const requireAuth = values.requireAuth ?? isAuthByDefault;
  const rollout = resolveRollout(values.rollout, given("rollout"), values.healthSeconds, fail);
  const startGeneration = generationWhileOff(given("selfProvisioning"));
  const names = source.names.filter((name) => !REMOVED_SETTINGS.includes(name));
  mistakes.push(...unknownSettings(names, [...Object.keys(SETTINGS.shape), ...SECRETS]));
  return {
    settings: {
      ...values,
      ...separateLogins(values),
      cloudflare: tunnelsInFleet(values),
      paths,
      onboarding,
      rollout,
      requireAuth,
      ...(isAuthByDefault ? { isAuthByDefault } : {}),
      ...(lacksIdentitySecret ? { lacksIdentitySecret } : {}),
      ...(sharedSecretSettings.length > 0 ? { sharedSecretSettings } : {}),
      ...(hasIdentities ? { hasIdentities } : {}),
      ...(startGeneration && { startGeneration }),
      ...(preset ? { presetOrigins: origins.filter(({ path }) => !mistaken.has(path[0])) } : {}),
    },
    mistakes,
    missing: missingSecrets({ ...values, paths, onboarding, rollout, requireAuth }, has),
  };
}

/** Puts the fleet's ID before its DNS names, also where the settings were copied with another fleet's template. */
function tunnelsInFleet({ cloudflare, fleetId }: Values): Values["cloudflare"] {
  if (!cloudflare) return null;
  const { hostname, entry } = cloudflare;
  return {
    ...cloudflare,
    hostname: inFleet(hostname, fleetId),
    entry: entry && inFleet(entry, fleetId),
  };
}

/**
 * Pulumi passes lists and mappings as JSON, and everything else as text. Keys of Pulumi.yaml have defaults there, so an
 * empty text means that the setting is absent.
 */
export function settingValue(text: string | undefined): unknown {
  if (text === undefined || text === "") return undefined;
  return /^\s*[[{]/.test(text) ? (parseJson(text) ?? text) : text;
}

function missingSecrets(values: FleetSettings, has: (secret: SecretName) => boolean): string[] {
  return [
    ...(values.requireAuth && !has("clusterToken")
      ? ["p2p:requireAuth: needs p2p:clusterToken, or the daemons would not start"]
      : []),
    ...(values.requireAuth && values.shard && !values.paths
      ? [
          "p2p:requireAuth: needs p2p:paths with p2p:shard, because daemons without path forwarders switch the token all at once",
        ]
      : []),
    ...(values.cloudflare && !has("cloudflareSecret")
      ? ["p2p:cloudflare: needs p2p:cloudflareSecret, from which the tunnels' secrets are derived"]
      : []),
    ...(values.relay && !values.paths
      ? ["p2p:relay: needs the path forwarders; set p2p:paths.enabled to true"]
      : []),
    ...missingForRelay(values.relay, has),
    ...(values.standby?.host && !carriesTransfers(values)
      ? [`p2p:standby: needs transfers: ${stepsToTransfers(values)}`]
      : []),
    ...(values.selfProvisioning && !values.paths
      ? ["p2p:selfProvisioning: needs p2p:paths; set p2p:paths.enabled to true"]
      : []),
  ];
}

function missingForRelay(relay: Values["relay"], has: (secret: SecretName) => boolean): string[] {
  const broker = brokerOf(relay);
  if (relay === null || broker === null) return [];
  const key = `p2p:relay.kind ${relay.kind}`;
  if (broker.isOnRelays)
    return has("relaySecret")
      ? []
      : [`${key}: needs p2p:relaySecret, from which the nodes' logins are derived`];
  return has("relayUrl")
    ? []
    : [
        `${key}: needs your own server's URL in p2p:relayUrl, or p2p:relay.${relay.kind} with the version that relays run${relay.kind === "nats" ? " (fleet pin nats)" : ""}`,
      ];
}

/**
 * These settings are for a single run, so they should be set in the environment instead of the stack's configuration.
 */
const ONE_RUN: Readonly<Record<string, string>> = {
  limit: "P2P_LIMIT",
  allowQuorumLoss: "P2P_ALLOW_QUORUM_LOSS",
};

function oneRun(key: string): string | undefined {
  const variable = ONE_RUN[key];
  return variable === undefined ? undefined : process.env[variable];
}
