/** Reads what a stack without the voters takes from the one with them (`p2p:shard.voters`), by a StackReference. */

import * as pulumi from "@pulumi/pulumi";
import { whyTooNew } from "../../shared/version";
import { type Outputs } from "../common/record";
import { ConfigError, readConfig, secretIn } from "../resources/config";
import { textOf } from "../resources/secretText";
import { resolveInput } from "../resources/source";
import { referenceTo } from "../resources/stackRun";
import { type FleetConfig, type ConfigSource } from "../run/fleetConfig";
import { knownNumbers } from "../run/previousRun";
import { type FromVoters, type Shared } from "../run/shard/shared";
import { SHARED_SECRETS } from "../run/shard/sharedSettings";
import { readSettings } from "../settings/fleetSettings";
import { readState } from "../state/read";

/**
 * Reads the configuration, with the shared settings if another stack has the voters.
 * @throws ConfigError with every mistake at once
 */
export async function readFleetConfig(config: ConfigSource): Promise<FleetConfig> {
  // Only this setting says whether the others are the stack's own; mistakes in it are reported with all others.
  const get = (name: string) => (name === "shard" ? config.get(name) : undefined);
  const voters = readSettings({ names: [], get }).settings.shard?.voters ?? null;
  if (voters === null) return readConfig(config);
  return readConfig(config, await takeFrom(voters, config));
}

async function takeFrom(stack: string, config: ConfigSource): Promise<FromVoters> {
  if (stack === pulumi.getStack())
    throw new ConfigError("p2p:shard.voters: names this stack: set p2p:shard.stacks instead");
  const { value } = await resolveInput(referenceTo(stack).outputs);
  const outputs = (value ?? {}) as Outputs;
  const tooNew = whyTooNew(`the stack ${stack}`, outputs["writtenBy"]);
  if (tooNew !== undefined) throw new ConfigError(`p2p:shard.voters: ${tooNew}`);
  const shared = outputs["shared"] as Shared | undefined;
  if (shared === undefined)
    throw new ConfigError(
      `p2p:shard.voters: the stack ${stack} shares nothing yet: set p2p:shard.stacks there, and run up there first (a program with new Fleet has to export fleet.outputs)`,
    );
  await refuseOtherSecrets(shared, stack, config);
  const names = [...Object.keys(shared.settings), ...Object.keys(shared.secrets)];
  return {
    stack,
    settings: { names, get: (key) => shared.settings[key] },
    encrypted: shared.encrypted,
    secrets: Object.fromEntries(
      Object.entries(shared.secrets).map(([key, text]) => [key, pulumi.secret(text)]),
    ),
    accessToken: shared.accessToken,
    numbers: knownNumbers(outputs),
    stackNames: shared.stackNames,
    ...readState(outputs, "verdicts"),
  };
}

async function refuseOtherSecrets(
  { secrets }: Shared,
  stack: string,
  config: ConfigSource,
): Promise<void> {
  const others = SHARED_SECRETS.map(async (name) => {
    const own = secretIn(config, name);
    return own && (await textOf(own)) !== secrets[name] ? [name] : [];
  });
  const mistakes = (await Promise.all(others)).flat().map((name) => {
    return `p2p:${name}: differs from its value in the stack ${stack}, which sets it for the whole fleet: remove it from this stack`;
  });
  if (mistakes.length > 0) throw new ConfigError(mistakes.join("\n"));
}
