/** Finds inventory entries that share one machine or one checkout, each of which can run only one node. Pure. */

import { type FleetPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";

export interface ProbedEntry {
  readonly name: string;
  /** The run is to remove our software from it. */
  readonly isLeaving: boolean;
  readonly installation: Facts["installation"];
}

/** An entry is `skipped` if a later one has taken its place, and `held` if somebody has to decide. */
export interface Conflict {
  readonly kind: "skipped" | "held";
  readonly why: string;
}

const SHOWN_HOSTS = 12;

/** Returns the entries that must not change their machine, by name. */
export function machineConflicts(entries: readonly ProbedEntry[]): Map<string, Conflict> {
  const machines = groupBy(
    entries,
    ({ name, installation }) => installation?.machine ?? `of ${name}`,
    (_, members) => members,
  );
  return new Map(
    machines.flatMap((members) => {
      const [keeper] = members.toSorted(byRightToMachine);
      return members.flatMap((entry) => {
        const conflict = conflictOf(entry, keeper ?? entry);
        return conflict ? [[entry.name, conflict] as const] : [];
      });
    }),
  );
}

const isInstalled = ({ name, installation }: ProbedEntry): boolean =>
  installation?.nodes.includes(name) === true;

/** Sorts a machine's entries so that the first may keep it: one that stays is preferred, then one that is installed. */
function byRightToMachine(a: ProbedEntry, b: ProbedEntry): number {
  const runs = ({ name, installation }: ProbedEntry) => Number(installation?.nodes[0] === name);
  return (
    Number(a.isLeaving) - Number(b.isLeaving) ||
    runs(b) - runs(a) ||
    Number(isInstalled(b)) - Number(isInstalled(a)) ||
    (a.name < b.name ? -1 : 1)
  );
}

function conflictOf(entry: ProbedEntry, keeper: ProbedEntry): Conflict | undefined {
  const { name } = keeper;
  if (keeper !== entry)
    return entry.isLeaving
      ? { kind: "skipped", why: `its machine is ${name} now, and is kept: delete this entry` }
      : { kind: "held", why: `it is the same machine as ${name}: delete one of the entries` };
  const [owner] = entry.installation?.nodes ?? [];
  if (!entry.isLeaving || owner === undefined || isInstalled(entry)) return undefined;
  const why = `the installation there belongs to ${owner}, and only an entry of that name can remove it`;
  return { kind: "held", why };
}

/** Returns the name under which a host's machine is installed, if that node is no longer deployed. */
export function formerName(
  name: string,
  facts: Pick<Facts, "installation"> | undefined,
  plan: FleetPlan,
): string | undefined {
  const [installed] = facts?.installation?.nodes ?? [];
  const isRenamed = installed !== name && plan.hosts.get(installed ?? "")?.action !== "deploy";
  return isRenamed && plan.hosts.get(name)?.action === "deploy" ? installed : undefined;
}

/** Returns the groups of hosts on different machines whose checkout is one folder, each sorted. */
export function sharedCheckouts(seen: ReadonlyMap<string, Facts | undefined>): string[][] {
  const hosts = [...seen].flatMap(([name, facts]) => {
    const { checkout, machine = null } = facts?.installation ?? {};
    return checkout ? [{ name, machine: machine ?? name, ...checkout }] : [];
  });
  const folders = groupBy(
    hosts,
    ({ folder }) => folder,
    (_, members) => members,
  );
  return folders.flatMap((members) => {
    // The file server itself may be a host, which has the folder on a local disk.
    const local = members.filter(({ isRemote }) => !isRemote);
    const served = local.length === 1 ? members.find(({ isRemote }) => isRemote) : undefined;
    return groupBy(
      members,
      ({ disk, isRemote }) => (isRemote ? disk : (served?.disk ?? disk)),
      (_, sharing) => sharing,
    )
      .filter((sharing) => new Set(sharing.map(({ machine }) => machine)).size > 1)
      .map((sharing) => sharing.map(({ name }) => name).sort());
  });
}

export function sharedCheckoutText(hosts: readonly string[]): string {
  return `${hostList(hosts, SHOWN_HOSTS)} share one checkout, in which only one daemon can run: give each its own ringrift_path`;
}
