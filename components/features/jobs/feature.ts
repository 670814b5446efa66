/** Gives daemons and their jobs the variables of `p2p:secretEnv`. A variable whose URL has a login is secret too. */

import { hasLogin } from "../../../hosts/logins";
import { ConfigError } from "../../fleet/resources/config";
import { warn } from "../../fleet/resources/previewLog";
import { textOf } from "../../fleet/resources/secretText";
import { type Feature } from "../../fleet/run/hooks";
import { presetVariables } from "../../fleet/settings/preset";
import { secretEnvPart } from "./part";
import { checkSecretEnv, secretsOf } from "./secretEnv";

export const jobsFeature: Feature = async ({ config, plan }) => {
  const text = config.secretEnv === undefined ? "{}" : await textOf(config.secretEnv);
  const defaults = presetVariables(config.presetOrigins);
  const { variables, mistakes, warnings } = checkSecretEnv(text, plan, defaults);
  if (mistakes.length > 0) throw new ConfigError(mistakes.join("\n"));
  for (const line of warnings) warn(line);
  return {
    // A host outside the plan is the guests' placeholder host, whose start bundle must contain none of these secrets.
    part: ({ name, connection, environment }) => {
      if (!plan.hosts.has(name)) return undefined;
      const addresses = Object.entries(environment).filter(([, value]) => hasLogin(value));
      const all = { ...Object.fromEntries(addresses), ...secretsOf(variables, name) };
      return secretEnvPart(all, connection.user);
    },
  };
};
