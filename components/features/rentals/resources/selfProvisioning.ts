/** Makes the bundles that voters send to rented machines (`p2p:selfProvisioning`), and those machines' start keys. */

import * as pulumi from "@pulumi/pulumi";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { ConfigError } from "../../../fleet/resources/config";
import { type GoalOptions } from "../../../fleet/run/goals";
import { type RunStart } from "../../../fleet/run/hooks";
import { planOptionsOf } from "../../../fleet/settings/planOptions";
import { sha256 } from "../../../host/digest";
import { EMPTY_PART, staged } from "../../../host/hostPart";
import { BASE } from "../../../host/names";
import { type HostPart } from "../../../host/spec";
import { ACCESS_TOKEN } from "../../tunnels/part";
import { guestBundle } from "../bundles";
import { JOIN_POLICY, joinSecretsPart, renderJoinPolicy } from "../joinPart";
import { planPlaceholder } from "../placeholder";
import { startKey } from "../startKey";
import { START_PROVIDERS } from "../startScript";
import { type Joining } from "./guests";

export interface SelfProvisioning {
  /** The given options, with the bundles for the voters. */
  readonly options: GoalOptions;
  readonly outputs: { readonly nodeKeys?: pulumi.Output<Record<string, string>> };
}

/**
 * @throws ConfigError if the settings for a provider's machines do not describe a valid host
 */
export function selfProvisioning(
  options: GoalOptions,
  start: RunStart,
  joining?: Joining,
): SelfProvisioning {
  const { config, plan, inventory } = start;
  const { selfProvisioning: settings, state } = config;
  const voter = plan.hosts.get(plan.entry[0] ?? "");
  if (!settings || !joining || !inventory.fleet || voter?.action !== "deploy" || state === "absent")
    return { options, outputs: {} };
  const { generation } = settings;
  const secrets = (options.parts?.(voter, undefined) ?? []).flatMap((part) => part.secrets);
  const access = secrets.find(({ path }) => path === ACCESS_TOKEN);

  // This maps each path to its text. The files go beside the list of nodes, where the forwarder looks for them.
  const texts = new Map<string, string>();
  const keys: Record<string, string> = {};
  for (const provider of START_PROVIDERS) {
    const given = settings[provider];
    if (given === null) continue;
    const host = planPlaceholder(inventory.fleet, provider, given, planOptionsOf(config));
    if (typeof host === "string")
      throw new ConfigError(`p2p:selfProvisioning.${provider}: ${host}`);
    texts.set(
      `${BASE}/paths/guest-${provider}.json`,
      guestBundle({ host, options, generation, access }),
    );
    const key = { provider, generation, secret: joining.secret, expires: settings.keysExpire };
    keys[provider] = startKey({ ...key, access: access?.content || null }, new Date(start.now));
  }
  const policy = { ...settings, inventory: inventory.fleet.names, clients: joining.clients };
  texts.set(JOIN_POLICY, renderJoinPolicy(policy));
  return {
    outputs: { nodeKeys: pulumi.secret(keys) },
    options: withVoterFiles(options, plan.entry, texts, joining),
  };
}

/** Adds the files (`texts`, by path) and the join secrets to the voters that serve new machines. */
function withVoterFiles(
  options: GoalOptions,
  voters: readonly string[],
  texts: ReadonlyMap<string, string>,
  joining: Joining,
): GoalOptions {
  const files = { ...EMPTY_PART, files: [...texts].map(([path, text]) => staged(path, text)) };
  const partsOf = ({ name, connection }: DeployHostPlan): HostPart[] => {
    if (!voters.includes(name)) return [];
    const issuer = joining.issuers.get(name);
    if (!issuer) return [files];
    return [files, joinSecretsPart({ ...joining, issuer }, connection.user)];
  };
  const contents = [...texts.values()].map((text) => [sha256(text), text] as const);
  return {
    ...options,
    staged: new Map([...(options.staged ?? []), ...contents]),
    parts: (host, machine) => [...(options.parts?.(host, machine) ?? []), ...partsOf(host)],
  };
}
