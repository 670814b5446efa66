/** `p2p:secretEnv`: secret variables for the daemons and their jobs. */

import * as pulumi from "@pulumi/pulumi";
import { ConfigError } from "../../config";
import { secretEnvPart } from "../../features/jobs/part";
import {
  conflictsIn,
  readSecretEnv,
  secretsOf,
  strayPatterns,
} from "../../features/jobs/secretEnv";
import { type Feature } from "../feature";
import { textOf } from "../secretText";

export const jobsFeature: Feature = async ({ config, plan }) => {
  if (config.secretEnv === undefined) return {};
  const { variables, mistakes } = readSecretEnv(await textOf(config.secretEnv));
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const errors = [...mistakes, ...conflictsIn(variables, deployed)];
  if (errors.length > 0) throw new ConfigError(errors.join("\n"));
  for (const line of strayPatterns(variables, [...plan.hosts.keys()])) void pulumi.log.warn(line);
  return {
    // The placeholder of self-provisioned machines is not in the plan, so their start bundles get no secrets.
    part: ({ name, connection }) =>
      plan.hosts.has(name) ? secretEnvPart(secretsOf(variables, name), connection.user) : undefined,
  };
};
