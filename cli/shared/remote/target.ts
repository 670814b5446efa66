/** Selects hosts of the inventory, with their connection settings. */

import { matchesLimit, uselessPatterns } from "../../../components/fleet/common/limit";
import { commandLine } from "../../../components/fleet/next/commandLine";
import { Untrusted } from "../../../components/ssh/failure";
import { pinnedJumpKey, pinnedKey } from "../../../components/ssh/pins";
import { isSelfManaged } from "../../../hosts/plan/selfManaged";
import { type Connection } from "../../../hosts/plan/types";
import { suggestFrom } from "../../../hosts/suggestions";
import { planOrErrors, readInventory } from "../inventory/inventoryFile";
import { type StackContext, loadStackContext } from "../stack/settings";
import { UsageError } from "../terminal/usageError";
import { chooseHosts } from "./choose";
import { refuseSelfManaged, tellLeftOut } from "./selfManaged";

export interface Target {
  readonly name: string;
  readonly isVoter: boolean;
  readonly connection: Connection;
}

export interface Targets extends Pick<StackContext, "policy" | "file"> {
  /** The hosts, in the order of the file. */
  readonly hosts: readonly Target[];
}

/** Options that select a command's inventory. */
export interface InventoryOptions {
  readonly file?: string;
  readonly stack?: string;
}

/**
 * Returns the deployed hosts that match a pattern, and any host that is given by its full name.
 * @returns undefined, with errors printed and exit code 1 set, if the file is unusable
 * @throws UsageError for a pattern that matches no host, and for a host without an address
 */
export function findTargets(
  patterns: readonly string[],
  options: InventoryOptions,
): Targets | undefined {
  const { file, policy, planOptions } = loadStackContext(options.file, options);
  const planned = planOrErrors(readInventory(file), file, planOptions);
  if (!planned) return undefined;
  const { fleet, plan } = planned;
  refuseSelfManaged(patterns, fleet);
  tellLeftOut(patterns, plan);
  const isDeployed = (name: string) =>
    plan.hosts.get(name)?.action === "deploy" && !isSelfManaged(plan.hosts.get(name));
  const candidates = fleet.names.filter((name) => isDeployed(name) || patterns.includes(name));
  const [useless] = uselessPatterns(patterns, candidates);
  if (useless !== undefined)
    throw new UsageError(
      `${JSON.stringify(useless)} matches no host in use of ${file}`,
      suggestFrom(fleet.names)(useless).hint,
    );
  const names = candidates.filter((name) => matchesLimit(name, patterns));
  const hosts = chooseHosts(names, false, fleet, plan).map(({ name, connection }): Target => {
    if (!connection)
      throw new UsageError(
        `${name}: ${file} does not say how to reach it`,
        commandLine({}, "check", file),
      );
    const host = plan.hosts.get(name);
    return { name, isVoter: host?.action === "deploy" && host.voter, connection };
  });
  return { hosts, policy, file };
}

/**
 * Returns the host with that name.
 * @throws UsageError also if its host key, or its jump host's, is not pinned
 */
export function findTarget(name: string, options: InventoryOptions): Target | undefined {
  const found = findTargets([name], options);
  if (!found) return undefined;
  const target = found.hosts.find((host) => host.name === name);
  if (!target)
    throw new UsageError(
      `${JSON.stringify(name)} is not a host's name`,
      "for many hosts: npx fleet exec",
    );
  const { hostKey, jump } = target.connection;
  try {
    pinnedKey(target.connection);
    if (jump) pinnedJumpKey(jump);
  } catch (error) {
    if (!(error instanceof Untrusted)) throw error;
    const unpinned = hostKey === null ? name : (jump?.name ?? name);
    throw new UsageError(
      `${name}: ${error.message}`,
      commandLine({ file: found.file }, "trust", unpinned),
    );
  }
  return target;
}
