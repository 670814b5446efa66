/** `p2p:secretEnv`: secret variables for the daemons and their jobs. */

import * as pulumi from "@pulumi/pulumi";
import { ConfigError } from "../../fleet/resources/config";
import { secretEnvPart } from "../part";
import { checkSecretEnv, secretsOf } from "../secretEnv";
import { type Feature } from "../../fleet/resources/feature";
import { textOf } from "../../fleet/resources/secretText";

export const jobsFeature: Feature = async ({ config, plan }) => {
  if (config.secretEnv === undefined) return {};
  const { variables, mistakes, warnings } = checkSecretEnv(await textOf(config.secretEnv), plan);
  if (mistakes.length > 0) throw new ConfigError(mistakes.join("\n"));
  for (const line of warnings) void pulumi.log.warn(line);
  return {
    // The placeholder of self-provisioned machines is not in the plan, so their start bundles get no secrets.
    part: ({ name, connection }) =>
      plan.hosts.has(name) ? secretEnvPart(secretsOf(variables, name), connection.user) : undefined,
  };
};
