/**
 * Keeps `pulumi destroy` from cutting off hosts on which our software may run. The engine refuses a destroy before its
 * first step if any resource has a delete hook, so the component `hosts` has one until the fleet is uninstalled. A
 * resource of its own would stop older versions, which cannot delete it. If a program runs that lacks the fleet, the
 * engine meets the hook only at that component's step, so the component is the first to be deleted.
 * Rules: components/fleet/README.md#refresh-and-destroy
 */

import * as pulumi from "@pulumi/pulumi";
import { hostsWithFolder } from "../../../hosts/plan/selfManaged";
import { askHosts } from "../../host/probe/askHosts";
import { DESTROY_REFUSED, GUARD_CHAIN, GUARD_OUTPUT, HANDLES_MACS } from "../common/destroyGuard";
import { isSet } from "../common/overrides";
import { isFirstRun } from "../membership/owner";
import { valueOf } from "../resources/engineRecord";
import { outputsForPlan } from "../resources/operations";
import { HostParent } from "../resources/p2pHost";
import { engineCommand, stackRun } from "../resources/stackRun";
import { hasWork } from "../resources/stage";
import { type Scope } from "../run/fleetConfig";
import { type RunEnd, type RunStart } from "../run/hooks";
import { type Task } from "../run/task";

/**
 * Runs a rollout with the hook in place.
 * @param rollOut gets the parent of the hosts' commands, or undefined if each host has its own
 */
export async function guardedRollout<End extends RunEnd>(
  start: RunStart,
  tasks: readonly Task[],
  rollOut: (parent: HostParent | undefined) => Promise<End>,
): Promise<End> {
  const { config, previous, shardPlan } = start;
  const { prefix, parent, hasGuardChain } = config.scope;
  const isShared = previous.stateFormat === 2;
  const registerGuard = (refuses: boolean, dependsOn?: pulumi.Input<pulumi.Resource>): HostParent =>
    new HostParent(
      prefix + (isShared ? "hosts" : "all hosts"),
      { prefix, outputs: outputsForPlan({ [GUARD_OUTPUT]: refuses }) },
      { parent, dependsOn, ...(refuses && { hooks: { beforeDelete: deleteHooks() } }) },
    );
  const isInstalled = await mayBeInstalled(start, tasks);
  const { selection } = engineCommand();
  // The engine creates nothing that the targets leave out, so the new components wait for a complete run.
  if (selection && !hasGuardChain) {
    const guard = registerGuard(isInstalled);
    return rollOut(isShared ? guard : undefined);
  }
  // The guard has no children, which would be deleted before it. A command's URN does not have its parent's name.
  const ofCommands = isShared ? plainComponent("host commands", config.scope) : undefined;
  const chain = registerChain(config.scope);
  if (config.state === "present" || selection) {
    const guard = registerGuard(isInstalled, chain);
    // The state has the hook before the first host is changed.
    await valueOf(guard.urn);
    return rollOut(ofCommands);
  }
  // A run registers a resource only once. So during an uninstall the state keeps the hook until the result is known.
  const end = await rollOut(ofCommands);
  const isLeft =
    shardPlan.hosts.keys().some((name) => end.mayStillRun(name)) ||
    (!isSet(HANDLES_MACS) && (await hasInstalledMac(start, true)));
  registerGuard(isInstalled && isLeft, chain);
  return end;
}

/** Older versions have to be able to delete such a component, also in a protected fleet. */
function plainComponent(
  name: string,
  { prefix, parent }: Scope,
  dependsOn?: pulumi.Input<pulumi.Resource>,
): HostParent {
  return new HostParent(prefix + name, { prefix }, { parent, dependsOn, protect: false });
}

/** Registers the links of GUARD_CHAIN, and returns the last one as a dependency. */
function registerChain(scope: Scope): pulumi.Input<pulumi.Resource> | undefined {
  return GUARD_CHAIN.reduce<pulumi.Input<pulumi.Resource> | undefined>(
    (before, name) =>
      // In `dependsOn`, the SDK would replace the component itself by its children.
      plainComponent(name, scope, before).urn.apply((urn) => new pulumi.DependencyResource(urn)),
    undefined,
  );
}

/** Returns whether the stack has installed a host since its last uninstall, or is about to. */
async function mayBeInstalled(start: RunStart, tasks: readonly Task[]): Promise<boolean> {
  const { config, previous, shardPlan } = start;
  if (config.scope.hasGuard ?? !isFirstRun(previous.hosts)) return true;
  if (tasks.some((task) => hasWork(task) || task.facts?.release.current)) return true;
  // Where only installers are used, no run learns of the first installation.
  if (tasks.length === 0 && config.state === "present" && hostsWithFolder(shardPlan).length > 0)
    return true;
  return hasInstalledMac(start, false);
}

/**
 * Asks the Macs whose sudo needs a password, which have no task, whether our software is there.
 * @param ifSilent is assumed of one that does not answer
 */
async function hasInstalledMac(
  { shardPlan, connector, config }: RunStart,
  ifSilent: boolean,
): Promise<boolean> {
  const macs = hostsWithFolder(shardPlan).filter((host) => host.byInstaller && host.selfManaged);
  const answers = await askHosts(macs, connector, config);
  return macs.some(({ name }) => {
    const facts = answers.get(name);
    return facts ? facts.release.current !== null : ifSilent;
  });
}

/** Returns the run's hook, which all fleets share. Mocks have none, because there is no engine to register it with. */
function deleteHooks(): pulumi.ResourceHook[] {
  if (pulumi.runtime.getEngine() === undefined) return [];
  const refuse = () => Promise.reject(new Error("the fleet is not uninstalled"));
  return [
    (stackRun().deleteHook ??= new pulumi.ResourceHook(DESTROY_REFUSED, refuse, {
      onDryRun: true,
    })),
  ];
}
