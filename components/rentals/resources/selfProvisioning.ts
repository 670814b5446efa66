/** `p2p:selfProvisioning`: the bundles that voters send to rented containers, and the containers' start keys. */

import * as pulumi from "@pulumi/pulumi";
import { ConfigError } from "../../fleet/resources/config";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { FLEET_SECRET, NODES } from "../../paths/part";
import { sha256 } from "../../host/digest";
import { EMPTY_PART } from "../../host/hostPart";
import { FOREIGN_TAILSCALED, type Machine } from "../../host/machine";
import { BASE } from "../../host/names";
import { type HostPart, type SecretFile } from "../../host/spec";
import { START_PROVIDERS, type StartProvider } from "../startScript";
import { ACCESS_TOKEN } from "../../tunnels/part";
import { type ContainerInit, INITS, renderBundle } from "../bundle";
import { planPlaceholder } from "../placeholder";
import { startKey } from "../startKey";
import { planOptionsOf } from "../../fleet/settings/planOptions";
import { type RunStart } from "../../fleet/resources/feature";
import { presentGoal, type GoalOptions } from "../../fleet/resources/goals";

export interface SelfProvisioning {
  /** The given options, with the bundles for the voters. */
  readonly options: GoalOptions;
  readonly outputs: { readonly nodeKeys?: pulumi.Output<Record<string, string>> };
}

/** @throws ConfigError if the settings for a provider's containers do not describe a valid host */
export function selfProvisioning(options: GoalOptions, start: RunStart): SelfProvisioning {
  const { config, plan, inventory, now } = start;
  const { selfProvisioning: settings, state } = config;
  const voter = plan.hosts.get(plan.entry[0] ?? "");
  if (!settings || !inventory.fleet || voter?.action !== "deploy" || state === "absent")
    return { options, outputs: {} };
  const { fleet } = inventory;
  // Every host has these. With Access, a container needs the token before it has a tunnel.
  const secrets = (options.parts?.(voter, undefined) ?? []).flatMap((part) => part.secrets);
  const access = secrets.find(({ path }) => path === ACCESS_TOKEN);
  const secret = secrets.find(({ path }) => path === FLEET_SECRET)?.content ?? "";
  const bundles = START_PROVIDERS.flatMap((provider): [StartProvider, string][] => {
    const given = settings[provider];
    if (given === null) return [];
    const host = planPlaceholder(fleet, provider, given, planOptionsOf(config));
    if (typeof host === "string")
      throw new ConfigError(`p2p:selfProvisioning.${provider}: ${host}`);
    return [[provider, bundleOf(host, options, settings.generation, access)]];
  });
  const part = partOf(bundles);
  const keyOf = (provider: StartProvider): string =>
    startKey(
      { provider, generation: settings.generation, secret, access: access?.content || null },
      new Date(now),
    );
  const keys = Object.fromEntries(bundles.map(([provider]) => [provider, keyOf(provider)]));
  return {
    outputs: { nodeKeys: pulumi.secret(keys) },
    options: {
      ...options,
      staged: new Map([
        ...(options.staged ?? []),
        ...bundles.map(([, text]) => [sha256(text), text] as const),
      ]),
      parts: (host, facts) => [
        ...(options.parts?.(host, facts) ?? []),
        ...(plan.entry.includes(host.name) ? [part] : []),
      ],
    },
  };
}

/** The bundles are stored beside the forwarder's list of nodes, which serves them. */
function partOf(bundles: readonly (readonly [StartProvider, string])[]): HostPart {
  const files = bundles.map(([provider, text]) => ({
    ...{ path: `${BASE}/paths/start-${provider}.json`, staged: true as const },
    ...{ digest: sha256(text), mode: "0644", owner: "root" },
  }));
  return { ...EMPTY_PART, files };
}

function bundleOf(
  host: DeployHostPlan,
  options: GoalOptions,
  generation: number,
  access: SecretFile | undefined,
): string {
  const goals = INITS.map((init) => [init, presentGoal(host, options, machineWith(init))] as const);
  const [[, goal]] = goals as [(typeof goals)[number]];
  const specs = goals.map(([init, { prepare, activate }]) => [init, { prepare, activate }]);
  const files = [...(goal.secrets?.files ?? [])];
  if (access && !files.some(({ path }) => path === access.path))
    files.push({ ...access, owner: host.connection.user });
  const contents = Object.fromEntries(goal.contents);
  const nodes = goal.prepare.state === "present" ? goal.prepare.files : [];
  return renderBundle({
    generation,
    placeholder: host,
    specs: Object.fromEntries(specs) as Parameters<typeof renderBundle>[0]["specs"],
    secrets: { node: host.name, files },
    contents,
    nodes: nodes.find(({ path }) => path === NODES)?.digest ?? "",
  });
}

/** A container whose start script has started tailscaled without a TUN device. */
function machineWith(init: ContainerInit): Machine {
  return { init, tun: false, tailnetFolder: null, tailnet: FOREIGN_TAILSCALED };
}
