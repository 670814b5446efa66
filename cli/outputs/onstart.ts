/**
 * `fleet outputs --format onstart` and `onstart-env` print the script and variables with which a rented machine joins
 * by itself.
 */

import * as z from "zod";
import { linesOfFleet } from "../../components/features/identity/keys";
import { briefKey, joinSecretOf } from "../../components/features/rentals/startKey";
import {
  hasKeysInside,
  renderStartScript,
  START_PROVIDERS,
  type StartProvider,
} from "../../components/features/rentals/startScript";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { plainOutputs, SECRET_OUTPUTS } from "../../components/fleet/state/outputs";
import { type FleetId } from "../../hosts/plan/fleetId";
import { entryHostname } from "../../hosts/plan/tunnelNames";
import { PROVIDERS } from "../../hosts/providers";
import { readStackConfig, settingsIn, type StackConfig } from "../shared/stack/config";
import { EXPORT_ADVICE, readFleetOutputs } from "../shared/stack/fleetOutputs";
import { NETWORK } from "../shared/stack/mistakes";
import { UsageError } from "../shared/terminal/usageError";

const IDENTITY_SECRET = "p2p:identitySecret";

interface OnstartOptions {
  readonly provider?: StartProvider;
  readonly stack?: string;
}

/**
 * Returns the start script. If the provider sets variables and the script only joins the tailnet, it depends only on
 * the settings, so it is available before the first run.
 * @throws UsageError
 */
export function startScript(options: OnstartOptions): string {
  const provider = providerOf(options);
  const isWhole = hasKeysInside(provider);
  const config = configOf(options.stack, isWhole);
  const settings = settingsIn(config, [...NETWORK, "mirror", "selfProvisioning"]);
  const { tailnet, mirror, paths, cloudflare, selfProvisioning } = settings;
  const entry = cloudflare && entryHostname(cloudflare);
  const tunnels =
    paths && selfProvisioning?.[provider]
      ? { entry: entry && `https://${entry}`, port: paths.inboundPort, caFile: paths.caFile }
      : null;
  if (tailnet === null && !tunnels?.entry)
    throw new UsageError("the stack has no p2p:tailnet to join");
  const entryPoints = tunnels && { ...tunnels, client: joinClient(options.stack) };
  const login = mirrorVariable(settings);
  const download = { mirror, isMirrorPrivate: Object.keys(login).length > 0 };
  const keys = isWhole
    ? {
        ...briefVariables(provider, options.stack, keySecret(config, settings.fleetId)),
        ...login,
      }
    : {};
  return renderStartScript(
    provider,
    tailnet && { ...tailnet, ...download },
    entryPoints,
    keys,
    settings.fleetId,
  );
}

/**
 * Returns the script's variables, which are secrets, as `NAME=value` lines.
 * @throws UsageError if the stack has no key for the provider
 */
export function startVariables(options: OnstartOptions): string {
  const provider = providerOf(options);
  if (hasKeysInside(provider))
    throw new UsageError(
      `machines of ${PROVIDERS[provider].title} get no variables: their keys are in the user data`,
      commandLine({}, "outputs", "--format", "onstart", "--provider", provider),
    );
  const own = variables(provider, options.stack);
  const login = mirrorVariable(settingsIn(configOf(options.stack, false), ["mirror"]));
  const found = Object.entries({ ...own, ...login });
  return found.map(([name, key]) => `${name}=${key}\n`).join("");
}

/** Reads the settings, also with their secrets if `p2p:mirror` is encrypted, because the script names the mirror. */
function configOf(stack: string | undefined, withSecrets: boolean): StackConfig {
  const config = readStackConfig(stack, withSecrets);
  return config.get("p2p:mirror") === "[secret]" ? readStackConfig(stack, true) : config;
}

/** Returns the variable with the login for downloading tailscale, or none if the mirror needs no login. */
function mirrorVariable({ tailnet, logins }: FleetSettings): Record<string, string> {
  const login = logins?.find(({ setting }) => setting === "mirror");
  if (!login || tailnet === null) return {};
  return { P2P_MIRROR_AUTH: Buffer.from(`${login.user}:${login.password}`).toString("base64") };
}

/**
 * Returns the provider's keys as variables.
 * @throws UsageError if there are none
 */
function variables(provider: StartProvider, stack: string | undefined): Record<string, string> {
  const schema = z.object(SECRET_OUTPUTS).pick({ nodeKeys: true, startKeys: true }).partial();
  const outputs = schema.safeParse(readFleetOutputs(stack, true));
  if (!outputs.success)
    throw new UsageError("the stack's outputs have no keys with which machines can join the fleet");
  const { nodeKeys = {}, startKeys = {} } = outputs.data;
  const found = {
    P2P_START_KEY: nodeKeys[provider],
    P2P_TAILNET_KEY: startKeys[`${provider}-nodes`],
  };
  const known = Object.entries(found).filter((one): one is [string, string] => Boolean(one[1]));
  if (known.length === 0)
    throw new UsageError(
      `the stack has no key for machines of ${provider}`,
      `set selfProvisioning.${provider} ({} is enough) or the class ${provider}-nodes of p2p:tailnet.classes, and run pulumi up; ${EXPORT_ADVICE}`,
    );
  return Object.fromEntries(known);
}

/**
 * Returns the SHA-256 of the join client that the voters serve.
 * @throws UsageError if no run has given them one
 */
function joinClient(stack: string | undefined): string {
  const outputs = plainOutputs.pick({ guests: true }).safeParse(readFleetOutputs(stack)).data;
  if (outputs?.guests?.client) return outputs.guests.client;
  throw new UsageError(
    "the start script pins a client that the voters do not have yet",
    "run pulumi up",
  );
}

/** Returns the secret that start keys are derived from. */
function keySecret(config: StackConfig, fleetId: FleetId): string {
  const [first = ""] = linesOfFleet(config.get(IDENTITY_SECRET) ?? "", fleetId);
  return joinSecretOf(first);
}

function briefVariables(
  provider: StartProvider,
  stack: string | undefined,
  secret: string,
): Record<string, string> {
  const { P2P_START_KEY: key, ...rest } = variables(provider, stack);
  if (!key) return rest;
  return { P2P_START_KEY: briefKey(key, secret, new Date()), ...rest };
}

function providerOf({ provider }: OnstartOptions): StartProvider {
  if (provider !== undefined) return provider;
  throw new UsageError(
    `--provider is needed: ${START_PROVIDERS.join(", ")}`,
    "machines of the other providers can be reached by SSH at once: npx fleet sync, then npx fleet up",
  );
}
