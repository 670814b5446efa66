/** Sums up the fleet by provider: the number of healthy nodes, and the problems of the others. Pure. */

import { groupBy } from "../../../components/shared/groupBy";
import { type HostStatus } from "./hostStatus";
import { type RefusedHost } from "./refused";

/** Hosts of one provider with the same problem. */
export interface Trouble extends Pick<HostStatus, "state" | "detail" | "since"> {
  readonly hosts: readonly string[];
}

export interface ProviderStatus {
  readonly provider: string;
  /** Number of nodes that should run. */
  readonly hosts: number;
  readonly healthy: number;
  readonly troubles: readonly Trouble[];
  /** Those whose entries have errors; left out if there are none. */
  readonly refused?: readonly string[];
}

/** Compares names so that gpu-9 comes before gpu-10. */
export const byNumber = new Intl.Collator("en", { numeric: true }).compare;

/** Groups the hosts by provider, sorted by its name. */
export function byProvider(
  hosts: readonly HostStatus[],
  refused: readonly RefusedHost[] = [],
): ProviderStatus[] {
  const names = new Set([...hosts, ...refused].map(({ provider }) => provider));
  return [...names].sort().map((provider) => {
    const members = hosts.filter((one) => one.provider === provider);
    const unchecked = refused.flatMap((one) => (one.provider === provider ? one.host : []));
    const unhealthy = members.filter(({ state }) => state !== "HEALTHY");
    return {
      provider,
      hosts: members.length + unchecked.length,
      healthy: members.length - unhealthy.length,
      troubles: groupBy(unhealthy, wordsOf, troubleOf),
      ...(unchecked.length > 0 && { refused: unchecked }),
    };
  });
}

/** Removes the host's name from a detail, such as `fleet trust gpu-7`. */
function wordsOf({ host, state, detail }: HostStatus): string {
  return `${state} ${detail.replaceAll(host, "")}`;
}

/** Joins hosts with the same problem. It counts from the earliest start among them. */
function troubleOf(
  [{ host, state, detail }]: readonly [HostStatus],
  members: readonly HostStatus[],
): Trouble {
  const times = members.flatMap(({ since }) => since ?? []).sort();
  const alike = members.length > 1 && detail.includes(host) ? "; similar on the others" : "";
  const hosts = members.map((member) => member.host).sort(byNumber);
  return { state, detail: `${detail}${alike}`, since: times[0] ?? null, hosts };
}
