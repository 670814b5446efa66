/**
 * Keeps `pulumi destroy` from cutting off hosts on which our software may run. The engine refuses a destroy before its
 * first step if any resource has a delete hook, so the component `hosts` has one until the fleet is uninstalled. A
 * resource of its own would stop older versions, which cannot delete it.
 * Rules: components/fleet/README.md#refresh-and-destroy
 */

import * as pulumi from "@pulumi/pulumi";
import { hostsWithFolder } from "../../../hosts/plan/selfManaged";
import { askHosts } from "../../host/probe/askHosts";
import { DESTROY_REFUSED, GUARD_OUTPUT, HANDLES_MACS } from "../common/destroyGuard";
import { isSet } from "../common/overrides";
import { isFirstRun } from "../membership/owner";
import { outputsForPlan } from "../resources/operations";
import { HostParent } from "../resources/p2pHost";
import { engineCommand, stackRun } from "../resources/stackRun";
import { hasWork } from "../resources/stage";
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
  const { prefix, parent } = config.scope;
  const isShared = previous.stateFormat === 2;
  const registerGuard = (refuses: boolean): HostParent =>
    new HostParent(
      prefix + (isShared ? "hosts" : "all hosts"),
      { prefix, outputs: outputsForPlan({ [GUARD_OUTPUT]: refuses }) },
      { parent, ...(refuses && { hooks: { beforeDelete: deleteHooks() } }) },
    );
  const isInstalled = await mayBeInstalled(start, tasks);
  if (config.state === "present" || engineCommand().selection) {
    const guard = registerGuard(isInstalled);
    return rollOut(isShared ? guard : undefined);
  }
  // A run registers a resource only once, and a parent before its children. So during an uninstall the commands get
  // another parent, which leaves their URNs as they are, and the state keeps the hook until the result is known.
  // A later installation has to be able to delete that parent.
  const end = await rollOut(
    isShared
      ? new HostParent(`${prefix}leaving hosts`, { prefix }, { parent, protect: false })
      : undefined,
  );
  const isLeft =
    [...shardPlan.hosts.keys()].some((name) => end.mayStillRun(name)) ||
    (!isSet(HANDLES_MACS) && (await hasInstalledMac(start, true)));
  registerGuard(isInstalled && isLeft);
  return end;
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
