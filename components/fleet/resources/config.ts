/** Reads a fleet's settings and secrets for the program, and reports all mistakes in one message. */

import * as pulumi from "@pulumi/pulumi";
import { loginsInClear } from "../../host/urlCredentials";
import { type FromVoters } from "../shard/resources/types";
import { readShardSettings } from "../shard/sharedSettings";
import { type FleetSettings, readSettings } from "../settings/fleetSettings";
import { type SecretName, secretsInClear } from "../settings/secrets";
import { isUnattended, withoutRisks } from "../unattended";
import { type Scope, TOP_LEVEL } from "./scope";
import { type ConfigSource, stackSource } from "./source";

type Secret = pulumi.Output<string> | undefined;

export interface FleetConfig extends FleetSettings, Readonly<Record<SecretName, Secret>> {
  readonly clusterToken: Secret;
  /** Teams without access to Tailscale's API give this ready-made auth key. */
  readonly tailnetAuthKey: Secret;
  /** All tunnels' secrets are derived from this one, so tunnels require it. */
  readonly cloudflareSecret: Secret;
  /** Path forwarders authenticate each other with it, unless `p2p:identity` is `required`. */
  readonly fleetSecret: Secret;
  /** The root certificate and all nodes' keys are derived from this secret. It is never sent to a host. */
  readonly identitySecret: Secret;
  /** The Access service token for the entry of another stack's mesh, as JSON with `client_id` and `client_secret`. */
  readonly joinAccess: Secret;
  /** Alerts are posted to these incoming webhooks. */
  readonly slackWebhook: Secret;
  readonly discordWebhook: Secret;
  /** URL of a dead man's switch outside the fleet. */
  readonly watchdogUrl: Secret;
  /** The logins at the brokers that the stack runs are derived from this secret. */
  readonly relaySecret: Secret;
  /** The URL of the user's own broker, including its login. */
  readonly relayUrl: Secret;
  /** A secret that `p2p:monitoring.receiver` can read from a file. */
  readonly receiverSecret: Secret;
  /** The daemons' secret variables as JSON, for all hosts or by host pattern. */
  readonly secretEnv: Secret;
  /** In a sharded fleet, the stack with the voters shares these values. They are undefined in that stack itself. */
  readonly fromVoters?: FromVoters;
  /** Where the settings come from. */
  readonly origin: ConfigSource;
  readonly scope: Scope;
}

const SECRET_IN_CLEAR =
  "has an encrypted value, which previews and the state would show in clear; move it to p2p:secretEnv";

/** Reports a mistake in the configuration, and ends the program without a stack trace. */
export class ConfigError extends pulumi.RunError {}

/**
 * Reads and checks the settings, and wraps the secrets as Pulumi secrets.
 * @param fromVoters is given only in a stack without the voters
 * @throws ConfigError with every mistake at once
 */
export function readConfig(own = stackSource(), fromVoters?: FromVoters): FleetConfig {
  const isEncrypted = (name: string): boolean => own.isEncrypted(name);
  const read = fromVoters
    ? readShardSettings(own, fromVoters.settings, fromVoters.stack)
    : readSettings(own);
  const secret = (name: SecretName) => fromVoters?.secrets[name] ?? secretIn(own, name);
  // This check comes first, because the messages about other mistakes could quote the secret.
  const exposed = ["env", "services"].find(isEncrypted);
  if (exposed) throw new ConfigError(`p2p:${exposed}: ${SECRET_IN_CLEAR}`);
  const mistakes = [...read.mistakes, ...read.missing];
  if (mistakes.length > 0) throw new ConfigError(mistakes.join("\n"));
  for (const warning of secretsInClear(own.names, isEncrypted)) void pulumi.log.warn(warning);
  if (!fromVoters)
    for (const line of loginsInClear(read.settings.logins, isEncrypted)) void pulumi.log.warn(line);
  return {
    ...(isUnattended() ? withoutRisks(read.settings) : read.settings),
    clusterToken: secret("clusterToken"),
    tailnetAuthKey: secret("tailnetAuthKey"),
    cloudflareSecret: secret("cloudflareSecret"),
    fleetSecret: secret("fleetSecret"),
    identitySecret: secret("identitySecret"),
    joinAccess: secret("joinAccess"),
    slackWebhook: secret("slackWebhook"),
    discordWebhook: secret("discordWebhook"),
    watchdogUrl: secret("watchdogUrl"),
    relaySecret: secret("relaySecret"),
    relayUrl: secret("relayUrl"),
    receiverSecret: secret("receiverSecret"),
    secretEnv: secret("secretEnv"),
    proxyLogins: secret("proxyLogins"),
    ...(fromVoters ? { fromVoters } : {}),
    origin: own,
    scope: TOP_LEVEL,
  };
}

export function secretIn(source: ConfigSource, name: SecretName): Secret {
  const text = source.get(name);
  return text === undefined ? undefined : pulumi.secret(text);
}
