/** Edits the inventory's text so that hosts are deployed. Only the affected values change. Pure. */

import { mostCommon } from "../../../components/shared/order";
import { type CheckedInventory, type Host } from "../../../hosts/checkedInventory";
import { type Inventory, loadInventory } from "../../../hosts/inventory";
import { isPrivate } from "../../../hosts/plan/addresses";
import { type PlanOptions } from "../../../hosts/plan/planFleet";
import { editHosts } from "../fileEdits/hostField";
import { type HostField } from "../fileEdits/setKey";
import { firstVoters, withVoters } from "./firstVoters";

/** The usual place of the daemon's code. */
export const DEFAULT_PATH = "~/ringrift/ai-service";

/** This is the login at a Git forge, which an ssh_config lists like a machine. */
export const FORGE_USER = "git";

export interface EnableChange {
  /** Dotted path in the file. */
  readonly key: string;
  readonly value: string;
}

export interface Enabled {
  readonly text: string;
  readonly changes: readonly EnableChange[];
  /** Says for each refused host why it stays as it is. */
  readonly refused: ReadonlyMap<string, string>;
}

export interface EditOptions {
  /** `ringrift_path` for all of the hosts. */
  readonly path?: string;
  /** A host without a path gets this one, if no similar host has one. @default DEFAULT_PATH */
  readonly defaultPath?: string | undefined;
  readonly planOptions?: PlanOptions;
}

const SSH = ["ssh_host", "ssh_port", "ssh_user", "ssh_key", "ssh_jump", "ssh_host_key"];
const field = (name: string, ...neighbours: string[]): HostField => ({
  name,
  neighbours: [...SSH, ...neighbours],
  shields: true,
});

/** Switches the hosts on. One that would still not be deployed, or would get an error, is left unchanged. */
export function enableHosts(
  text: string,
  names: readonly string[],
  options: EditOptions = {},
): Enabled {
  const refused = new Map<string, string>();
  for (;;) {
    const wanted = names.filter((name) => !refused.has(name));
    if (wanted.length === 0) return { text, changes: [], refused };
    const attempt = edit(text, wanted, options);
    if (attempt.refused.size === 0) return { ...attempt, refused };
    for (const [name, reason] of attempt.refused) refused.set(name, reason);
  }
}

function edit(before: string, names: readonly string[], options: EditOptions): Enabled {
  let text = before;
  const changes: EnableChange[] = [];
  const refused = new Map<string, string>();
  const load = (): Inventory => loadInventory(text, "", options.planOptions);
  const set = (key: HostField, values: readonly (readonly [string, string])[]): void => {
    if (values.length === 0) return;
    const wanted = values.map(([name, value]) => [name, { value, replace: true }] as const);
    const edited = editHosts(text, key, new Map(wanted));
    text = edited.text;
    for (const name of edited.refused.keys())
      refused.set(name, `its entry cannot be edited safely; set ${key.name} by hand`);
    changes.push(...values.map(([name, value]) => ({ key: `hosts.${name}.${key.name}`, value })));
  };

  const { fleet } = load();
  const hosts = names.flatMap((name) => fleet?.hosts.get(name) ?? []);
  const usualPath = usualPaths(fleet);
  const off = hosts.filter(({ p2pEnabled }) => p2pEnabled !== true);
  set(
    field("p2p_enabled", "status"),
    off.map(({ name }) => [name, "true"]),
  );
  set(
    field("ringrift_path"),
    hosts.flatMap((host) => {
      const path =
        options.path ?? host.ringriftPath ?? usualPath(host) ?? options.defaultPath ?? DEFAULT_PATH;
      return path === host.ringriftPath ? [] : [[host.name, path]];
    }),
  );
  set(
    field("p2p_public_host"),
    inPrivateNetwork(off, load()).map(({ name, ssh }) => [name, ssh.host]),
  );

  let after = load();
  const voters = firstVoters(after, names);
  const withList = voters.length > 0 ? withVoters(text, voters) : undefined;
  if (withList !== undefined) {
    text = withList;
    changes.push({ key: "p2p_voters", value: `[${voters.join(", ")}]` });
    if (after.plan?.coordinator === null)
      set(field("role", "ringrift_path"), [[voters[0] ?? "", "coordinator"]]);
    after = load();
  }
  for (const name of names) {
    const host = after.plan?.hosts.get(name);
    if (host?.action !== "deploy" && !refused.has(name))
      refused.set(name, host?.reason ?? "the file would have errors");
  }
  return { text, changes, refused };
}

/** Returns a function that finds a host's usual path, once for each provider and kind. */
function usualPaths(fleet: CheckedInventory | undefined): (host: Host) => string | undefined {
  const known = new Map<string, string | undefined>();
  return (host) =>
    known.getOrInsertComputed(`${host.isContainer} ${host.provider}`, () =>
      usualPathOf(host, fleet),
    );
}

/** Returns the most frequent path among the provider's enabled hosts, or else among all hosts of the same kind. */
function usualPathOf(host: Host, fleet: CheckedInventory | undefined): string | undefined {
  const alike = [...(fleet?.hosts.values() ?? [])].filter(
    (other) => other.p2pEnabled && other.ringriftPath && other.isContainer === host.isContainer,
  );
  const siblings = alike.filter(({ provider }) => provider === host.provider);
  return mostCommon((siblings.length > 0 ? siblings : alike).map((one) => one.ringriftPath));
}

/**
 * Returns the hosts whose SSH address is also their address for other nodes. That holds only for a fleet within a
 * private network: as soon as one node has a public address, nobody knows that it reaches the private ones.
 */
function inPrivateNetwork(hosts: readonly Host[], { fleet, plan }: Inventory): Host[] {
  const isInside = ({ ssh, publicHost }: Host): boolean =>
    isPrivate(publicHost ?? ssh.host) || (ssh.jump !== null && publicHost === undefined);
  const deployed = [...(plan?.hosts.values() ?? [])].filter((host) => host.action === "deploy");
  const isOutside = deployed.some(({ name, addresses }) => {
    const host = fleet?.hosts.get(name);
    if (!host || addresses.direct === null) return false;
    return !isInside(host) && !(host.ssh.jump !== null && host.publicHost === host.ssh.host);
  });
  if (isOutside) return [];
  const unreached = new Set(
    deployed.filter(({ transport }) => transport.kind === "none").map(({ name }) => name),
  );
  return hosts.filter(
    (host) =>
      unreached.has(host.name) &&
      host.publicHost === undefined &&
      !host.isContainer &&
      isInside(host),
  );
}
