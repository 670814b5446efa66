/** Reads a fleet's settings and secrets for the program, and reports all mistakes in one message. */

import * as pulumi from "@pulumi/pulumi";
import { loginsInClear } from "../../host/urlCredentials";
import {
  TOP_LEVEL,
  type ConfigSource,
  type SecretSetting,
  type FleetConfig,
} from "../run/fleetConfig";
import { type FromVoters } from "../run/shard/shared";
import { readShardSettings } from "../run/shard/sharedSettings";
import { readSettings } from "../settings/fleetSettings";
import { withoutForwarders } from "../settings/identitySecret";
import { type SecretName, secretsInClear } from "../settings/secrets";
import { isUnattended, withoutRisks } from "../settings/unattended";
import { stackSource } from "./source";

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
  const { lacksIdentitySecret, state } = read.settings;
  const settings =
    lacksIdentitySecret && state === "absent" ? withoutForwarders(read.settings) : read.settings;
  return {
    ...(isUnattended() ? withoutRisks(settings) : settings),
    clusterToken: secret("clusterToken"),
    tailnetAuthKey: secret("tailnetAuthKey"),
    cloudflareSecret: secret("cloudflareSecret"),
    identitySecret: secret("identitySecret"),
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

export function secretIn(source: ConfigSource, name: SecretName): SecretSetting {
  const text = source.get(name);
  return text === undefined ? undefined : pulumi.secret(text);
}
