/** Writes the first inventory of a new project. */

import { matchesLimit, uselessPatterns, splitPatterns } from "../../components/fleet/common/limit";
import { loadInventory } from "../../hosts/inventory";
import { suggestFrom } from "../../hosts/suggestions";
import { toYaml } from "../../hosts/yamlText";
import { type ImportedHost } from "../shared/importers/importedHost";
import { type Enabled, enableHosts, FORGE_USER } from "../shared/inventory/enableHosts";
import { UsageError } from "../shared/terminal/usageError";

const EXAMPLE: readonly ImportedHost[] = [{ name: "node-1", ssh_host: "192.0.2.1" }];

/** The first line lets editors complete and describe the keys. */
const HEADER = ` yaml-language-server: $schema=node_modules/p2p-fleet/docs/reference/inventory.schema.json
 Every machine of the fleet. \`npx fleet check\` says what is wrong with this file.
 p2p_voters: an odd number of stable hosts; with three, the fleet survives the loss of one.
 ringrift_path: the folder on the host in which the daemon's code lies.
 p2p_public_host: the address at which other nodes reach a host, needed if ssh_host is a private one.
 Nothing is done on a host before its SSH key is pinned: npx fleet trust --all
 To switch on more hosts and pin their keys: npx fleet enable HOSTS`;

/** At most this many hosts are tried as the first voter, because each attempt reads the whole file several times. */
const MAX_ATTEMPTS = 20;

export interface FirstInventory {
  readonly text: string;
  /** The hosts that are to run the daemon. */
  readonly enabled: readonly string[];
  readonly disabled: readonly string[];
  /** Hosts that were left out or stay off against the user's wish, and errors that remain. */
  readonly warnings: readonly string[];
}

export interface HostChoice {
  /** Patterns of the hosts that run the daemon. @default the first host that can vote */
  readonly hosts?: string;
  readonly path?: string;
}

/**
 * Builds the inventory from the imported hosts, and switches on those that are to run the daemon.
 * @param imported if it is empty, an example with a reserved address is used
 * @throws UsageError for a pattern that matches no host, and if no host is usable
 */
export function firstInventory(
  imported: readonly ImportedHost[],
  { hosts: wanted, path }: HostChoice = {},
): FirstInventory {
  const patterns = splitPatterns(wanted ?? "");
  const all = imported.length > 0 ? imported : EXAMPLE;
  const names = all.map(({ name }) => name);
  const [useless] = wanted !== undefined && !patterns[0] ? [""] : uselessPatterns(patterns, names);
  if (useless !== undefined)
    throw new UsageError(
      `--hosts: ${JSON.stringify(useless)} matches no imported host`,
      suggestFrom(names)(useless).hint,
    );
  const { hosts, leftOut } = usable(all, patterns);
  const off = render(hosts);
  // An ssh_config also lists Git forges and bastions. With 'hub-*', hub-1 is meant even if it is the others' jump host.
  const jumps = new Set(hosts.map((host) => host.ssh_jump));
  const isMeant = (name: string): boolean =>
    patterns.some((pattern) => pattern !== "*" && matchesLimit(name, [pattern]));
  const machines = hosts.filter(
    ({ name, ssh_user }) => ssh_user !== FORGE_USER && (!jumps.has(name) || isMeant(name)),
  );
  const candidates = hosts
    .filter((host) => machines.includes(host) || patterns.includes(host.name) || !machines[0])
    .map(({ name }) => name)
    .filter((name) => matchesLimit(name, patterns));
  if (candidates.length === 0)
    throw new UsageError(["no imported host can run the daemon", ...leftOut].join("\n  "));
  const [chosen, { text, refused }] =
    patterns.length > 0
      ? [candidates, enableHosts(off, candidates, { path })]
      : firstThatWorks(off, candidates, path);
  const enabled = chosen.filter((name) => !refused.has(name));
  const warnings = [
    ...leftOut,
    ...[...refused].map(([name, reason]) => `${name} stays off: ${reason}`),
    ...(hasVoter(text)
      ? []
      : [
          "No host that is switched on has an address at which other nodes reach it, so there is no voter. Give one p2p_public_host, or set p2p:tailnet; then list it in p2p_voters.",
        ]),
  ];
  const disabled = hosts.map(({ name }) => name).filter((name) => !enabled.includes(name));
  return { text, enabled, disabled, warnings };
}

function hasVoter(text: string): boolean {
  return (loadInventory(text, "").plan?.voters.effective.length ?? 0) > 0;
}

function firstThatWorks(
  off: string,
  candidates: readonly string[],
  path: string | undefined,
): [string[], Enabled] {
  const { fleet } = loadInventory(off, "");
  const isContainer = (name: string) => Number(fleet?.hosts.get(name)?.isContainer ?? false);
  const ordered = candidates.toSorted((a, b) => isContainer(a) - isContainer(b));
  for (const name of ordered.slice(0, MAX_ATTEMPTS)) {
    const result = enableHosts(off, [name], { path });
    if (hasVoter(result.text)) return [[name], result];
  }
  const first = ordered.slice(0, 1);
  return [first, enableHosts(off, first, { path })];
}

/** Drops second names of one machine, and entries that `fleet check` would refuse. */
function usable(
  all: readonly ImportedHost[],
  patterns: readonly string[],
): { hosts: ImportedHost[]; leftOut: string[] } {
  const jumps = new Set(all.map((host) => host.ssh_jump));
  const machineOf = (host: ImportedHost): string =>
    JSON.stringify([host.ssh_host.toLowerCase(), host.ssh_port, host.ssh_jump]);
  const rank = ({ name }: ImportedHost): number =>
    Number(jumps.has(name)) * 2 + Number(matchesLimit(name, patterns));
  const kept = new Map<string, ImportedHost>();
  for (const host of all) {
    const other = kept.get(machineOf(host));
    if (!other || rank(host) > rank(other)) kept.set(machineOf(host), host);
  }
  const leftOut: string[] = [];
  let hosts = all.filter((host) => {
    const { name } = kept.get(machineOf(host)) ?? host;
    if (name === host.name || jumps.has(host.name)) return true;
    leftOut.push(`${host.name} is left out: it is the same machine as ${name}`);
    return false;
  });
  // A host that is left out may be another one's jump host.
  for (;;) {
    const refused = loadInventory(render(hosts), "").fleet?.refused;
    if (!refused || !hosts.some(({ name }) => refused.has(name))) return { hosts, leftOut };
    for (const [name, errors] of refused) leftOut.push(`${name} is left out: ${errors.join("; ")}`);
    hosts = hosts.filter(({ name }) => !refused.has(name));
  }
}

/** Renders an inventory in which every host is switched off. */
function render(hosts: readonly ImportedHost[]): string {
  const bodies = hosts.map(({ name, ...keys }) => [name, { ...keys, p2p_enabled: false }] as const);
  return toYaml({ hosts: new Map(bodies) }, { comment: HEADER });
}
