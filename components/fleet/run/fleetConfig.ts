/** Defines what a run knows of its fleet's settings, secrets and place in the stack. */

import { type PlannedStep } from "../common/planTypes";
import { type Output, type Resource } from "../common/pulumiTypes";
import { type Outputs } from "../common/record";
import { type SettingsSource, type FleetSettings } from "../settings/fleetSettings";
import { type SecretName } from "../settings/secrets";
import { type FromVoters } from "./shard/shared";

export interface ConfigSource extends SettingsSource {
  /** True if the setting, or a value in it, is a secret for Pulumi. */
  isEncrypted(name: string): boolean;
  /** Relative paths start in this folder. */
  readonly directory: string;
  /** The inventory as YAML, if it is not a file. */
  readonly inventoryText?: string;
}

export interface Scope {
  /** The fleet's component, from which resources inherit providers and other options. */
  readonly parent?: Resource;
  /** All resources' names begin with this, so that a stack can have several fleets. */
  readonly prefix: string;
  /** The outputs of the fleet's last finished run; empty before the first. */
  readonly lastOutputs: Outputs;
  /** Resources that have work in this run get this value among their inputs, so that the engine sees a change. */
  readonly nonce: string;
  /** The hosts record this short name of the stack. @default they record none, and none is checked */
  readonly stack?: string;
  /** Says whether the state refuses `pulumi destroy`. @default no run has decided that yet */
  readonly hasGuard?: boolean | undefined;
  /** Says whether the state has the components from which that guard hangs. @default false */
  readonly hasGuardChain?: boolean;
  /** Returns a preview's steps for the fleet's resources outside the hosts. @default none */
  readonly plannedSteps?: () => Promise<readonly PlannedStep[]>;
}

/** This scope is directly below the stack, and has no earlier run. */
export const TOP_LEVEL: Scope = { prefix: "", lastOutputs: {}, nonce: "0" };

export type SecretSetting = Output<string> | undefined;

export interface FleetConfig extends FleetSettings, Readonly<Record<SecretName, SecretSetting>> {
  readonly clusterToken: SecretSetting;
  /** Teams without access to Tailscale's API give this ready-made auth key. */
  readonly tailnetAuthKey: SecretSetting;
  /** All tunnels' secrets are derived from this one, so tunnels require it. */
  readonly cloudflareSecret: SecretSetting;
  /** The root certificate and all nodes' keys are derived from this secret. It is never sent to a host. */
  readonly identitySecret: SecretSetting;
  /** Alerts are posted to these incoming webhooks. */
  readonly slackWebhook: SecretSetting;
  readonly discordWebhook: SecretSetting;
  /** URL of a dead man's switch outside the fleet. */
  readonly watchdogUrl: SecretSetting;
  /** The logins at the brokers that the stack runs are derived from this secret. */
  readonly relaySecret: SecretSetting;
  /** The URL of the user's own broker, including its login. */
  readonly relayUrl: SecretSetting;
  /** A secret that `p2p:monitoring.receiver` can read from a file. */
  readonly receiverSecret: SecretSetting;
  /** The daemons' secret variables as JSON, for all hosts or by host pattern. */
  readonly secretEnv: SecretSetting;
  /** In a sharded fleet, the stack with the voters shares these values. They are undefined in that stack itself. */
  readonly fromVoters?: FromVoters;
  /** Where the settings come from. */
  readonly origin: ConfigSource;
  readonly scope: Scope;
}
