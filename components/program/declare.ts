/**
 * Computes the desired state that an inventory and its settings declare, so that `fleet diff` can compare two commits.
 * It runs the program's first steps without an engine: it registers no resource, and contacts no host or API.
 */

import { deployedHosts, isGone } from "../../hosts/plan/action";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { confirmationFeature } from "../features/confirmation/feature";
import { beforePauses } from "../features/declared/pausedHosts";
import {
  type Declaration,
  type Declare,
  type DeclaredHost,
  type Sources,
} from "../features/declared/types";
import { identityOf } from "../features/identity/feature";
import { planGuests } from "../features/rentals/resources/guests";
import { repairFeature } from "../features/repair/feature";
import { tailnetFeature } from "../features/tailnet/feature";
import { declaredTailnet, tailnetObjects } from "../features/tailnet/resources/declared";
import { tunnelsFeature } from "../features/tunnels/feature";
import { declaredTunnels, tunnelObjects } from "../features/tunnels/resources/declared";
import { goalOptions } from "../fleet/converge/makeTasks";
import { inputsOf } from "../fleet/plan/edits";
import { readConfig } from "../fleet/resources/config";
import { planInventory } from "../fleet/resources/inventory";
import { TOP_LEVEL } from "../fleet/run/fleetConfig";
import { type GoalOptions, presentGoal } from "../fleet/run/goals";
import { type Feature, Features, type RunStart } from "../fleet/run/hooks";
import { PartialRun } from "../fleet/run/leftOut";
import { planOutputs } from "../fleet/run/outputs";
import { previousRun } from "../fleet/run/previousRun";
import { shardPlanOf } from "../fleet/run/shard/parts";
import { withoutForwarders } from "../fleet/settings/identitySecret";
import { assignLeader } from "../fleet/state/leader";
import { type Connector } from "../host/connector";
import { MAC } from "../host/machine";
import { type ActivatePresent, type PreparePresent } from "../host/spec";
import { apiCredentialsFeature } from "./apiCredentials";
import { FEATURES } from "./features";
import { shardFeature } from "./shard";

const nothing: Feature = () => Promise.resolve({});

/** Maps each feature that would contact an API, a host or the engine to its offline replacement. */
const OFFLINE = new Map([
  [tailnetFeature, declaredTailnet],
  [tunnelsFeature, declaredTunnels],
  [apiCredentialsFeature, nothing],
  [confirmationFeature, nothing],
  [repairFeature, nothing],
  [shardFeature, nothing],
]);

/** Both compared commits use the same time, so that a key's expiry never shows up as a difference. */
const NOW = new Date().toISOString();

/** Returns what one commit declares. `last` stands in for the previous run. */
export const declare: Declare = async (sources, last) => {
  const start = startOf(sources, last?.outputs ?? {});
  const earlier =
    last === undefined && beforePauses(start.text, start.inventory.fleet?.hosts ?? new Map());
  if (!earlier) return declarationOf(start, sources, last);
  try {
    const readPolicy = sources.readPolicy ?? sources.read;
    const past = await declare({ ...sources, read: () => earlier, readPolicy }, null);
    // Whoever would have led then has handed over since.
    const outputs = { ...past.outputs, leader: undefined, nodeConf: undefined };
    return await declare(sources, { ...past, outputs });
  } catch {
    // The paused hosts cannot have run beside the others.
    return declarationOf(start, sources);
  }
};

async function declarationOf(
  start: RunStart,
  sources: Sources,
  last?: Declaration | null,
): Promise<Declaration> {
  const { config, plan, shardPlan, inventory, previous } = start;
  const features = await Features.begin(FEATURES, start, OFFLINE);
  const options = features.extend(await goalOptions(start, features));
  const { identity, certificates } = (await identityOf(features.runs)?.outputs()) ?? {};
  const deployed = config.state === "present" ? deployedHosts(shardPlan) : [];
  const outputs = planOutputs(plan, inventory, { nodes: {}, entry: null });
  const converged = ({ name, authKey }: DeployHostPlan) =>
    [name, { state: "healthy", tailnet: config.tailnet && authKey }] as const;
  const paused = new Map(
    [...(last?.paused ?? []), ...(last?.hosts ?? [])].filter(([name]) => {
      const host = plan.hosts.get(name);
      return host?.action !== "deploy" && !isGone(host);
    }),
  );
  const keptTunnels = Object.entries(last?.objects ?? {}).filter(
    ([, { host = "" }]) => config.cloudflare && config.state === "present" && paused.has(host),
  );
  const installed = [...deployed, ...[...paused.values()].map((host) => host.plan)];
  const inputs = inputsOf(inventory, config);
  return {
    settings: config,
    plan,
    inventory,
    inputs,
    copy: options.inventory,
    hasVoters: !sources.votersStack,
    paused,
    hosts: new Map(
      deployed.map((host) => [
        host.name,
        { ...specsOf(host, options), fingerprint: identity?.nodes[host.name]?.fingerprint },
      ]),
    ),
    objects: {
      ...(sources.votersStack ? {} : tailnetObjects(start, sources.readPolicy ?? sources.read)),
      ...Object.fromEntries(keptTunnels),
      ...tunnelObjects(start),
    },
    peerList: outputs,
    outputs: {
      ...outputs,
      identity,
      certificates,
      inputs,
      hosts: Object.fromEntries(installed.map(converged)),
      leader: {
        ...assignLeader(plan.coordinator, previous.leader),
        stepsDown: config.paths !== null,
      },
      guests: (await planGuests(start)).guests,
    },
  };
}

function startOf(
  { stack, settings, encrypted, votersStack, read }: Sources,
  lastOutputs: Readonly<Record<string, unknown>>,
): RunStart {
  const wanted = readConfig({
    names: [...settings.keys()],
    get: (name) => settings.get(name),
    isEncrypted: (name) => encrypted.includes(name),
    directory: ".",
  });
  const given = wanted.lacksIdentitySecret ? withoutForwarders(wanted) : wanted;
  const origin = { ...given.origin, inventoryText: read(given.inventory) };
  const config = { ...given, origin, scope: { ...TOP_LEVEL, lastOutputs } };
  const planned = planInventory(config);
  const shard = config.shard && { ...config.shard, voters: votersStack ?? null };
  return {
    ...planned,
    config,
    // No feature uses the connector before the probe, except those that are replaced above.
    connector: {} as Connector,
    shardPlan: shardPlanOf(planned.plan, { ...config, shard }, stack),
    previous: previousRun(lastOutputs),
    partial: new PartialRun(),
    now: NOW,
    onlyDeclares: true,
  };
}

function specsOf(plan: DeployHostPlan, options: GoalOptions): Omit<DeclaredHost, "fingerprint"> {
  const { prepare, activate, join, secrets, contents } = presentGoal(
    plan,
    options,
    plan.supervisor === "launchd" ? MAC : undefined,
  );
  return {
    plan,
    prepare: prepare as PreparePresent,
    activate: activate as ActivatePresent,
    join: plan.selfManaged ? undefined : join,
    secrets: secrets?.files ?? [],
    contents,
  };
}
