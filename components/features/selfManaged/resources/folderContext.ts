/** Collects what the installer's checks need to know besides the node's specification. */

import { statSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { storagePathsOf } from "../../../../hosts/storagePaths";
import { ownerOfRun } from "../../../fleet/membership/hostOwner";
import { commandLine } from "../../../fleet/next/commandLine";
import { type RunStart } from "../../../fleet/run/hooks";
import { type FolderContext } from "../folder";

export function contextOf(
  host: DeployHostPlan,
  { plan, text, config }: Pick<RunStart, "plan" | "text" | "config">,
): FolderContext {
  const own = identify(resolve(config.origin.directory, config.inventory));
  const copy = identify(`${host.aiServicePath}/config/distributed_hosts.yaml`);
  const isSame = own && own.ino === copy?.ino && own.dev === copy.dev;
  const here = host.byInstaller ? "" : ", and here: sudo sh install.sh --rollback";
  return {
    hosts: [...plan.hosts.keys()],
    stacks: ownerOfRun(config).stacks,
    storagePaths: Object.values(storagePathsOf(text, host)),
    ...(config.rollout.skipChecks && { skipsChecks: true }),
    wayBack: `To go back: ${commandLine({ stack: pulumi.getStack() }, "rollback")}${here}`,
    ...(isSame ? { stackInventory: { machine: hostname(), inode: String(own.ino) } } : {}),
  };
}

function identify(path: string) {
  try {
    return statSync(path, { bigint: true });
  } catch {
    // The path is the host's, so it need not exist here or be open to the operator.
    return undefined;
  }
}
