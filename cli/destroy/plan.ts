/** Works out what `fleet destroy` removes, what it leaves, and which hosts keep it from beginning. Pure. */

import { IN_ORDER, reasonOf } from "../../components/fleet/plan/outlook";
import { groupBy } from "../../components/shared/groupBy";
import { type Recap } from "../../components/fleet/report/report";
import { type FleetPlan } from "../../hosts/plan/types";
import { type StoredResource } from "../stack/state";

export interface HostsWithReason {
  readonly hosts: readonly string[];
  readonly why: string;
}

export interface DestroyObstacle extends HostsWithReason {
  readonly kind: Recap["groups"][number]["kind"];
}

export interface DestroyPlan {
  /** The hosts from which our software is removed. */
  readonly uninstall: readonly string[];
  /** The Macs from which their installer removes it. */
  readonly macs: readonly string[];
  /** The stack's resources outside the hosts, counted by type. */
  readonly resources: Readonly<Record<string, number>>;
  readonly dnsNames: readonly string[];
  /** The hosts that no run logs in to. */
  readonly untouched: readonly HostsWithReason[];
  /** The hosts that cannot be uninstalled now. */
  readonly obstacles: readonly DestroyObstacle[];
}

/** These resources stand for nothing outside the state. */
const BOOKKEEPING = /^(pulumi|p2p):|^command:remote:/;
/** Deleting this resource leaves the tailnet's policy as it is. */
const POLICY_TYPE = "tailscale:index/acl:Acl";
const RECORD_TYPE = "cloudflare:index/dnsRecord:DnsRecord";

/** Returns the hosts on which our software may be left after a run with `p2p:state: absent`. */
export function obstaclesIn({ groups }: Pick<Recap, "groups">): DestroyObstacle[] {
  return groups
    .filter(({ kind }) => kind !== "refused" && !IN_ORDER.includes(kind))
    .map((group) => ({ kind: group.kind, hosts: group.hosts, why: reasonOf(group) }));
}

/**
 * Returns whether the last run has left nothing to uninstall, although there are obstacles now. An uninstall can end the
 * only way to log in, so a host that was clean then need not answer again.
 */
export function wasLeftClean(last: Recap, now: Recap): boolean {
  const hostsOf = ({ groups }: Recap, wanted: DestroyObstacle["kind"]) =>
    groups.flatMap(({ kind, hosts }) => (kind === wanted ? hosts : []));
  const blocked = obstaclesIn(now).flatMap(({ hosts }) => hosts);
  const clean = last.isUninstall && obstaclesIn(last).length === 0 ? hostsOf(last, "absent") : [];
  const open = [...blocked, ...hostsOf(now, "planned")];
  return blocked.length > 0 && open.every((name) => clean.includes(name));
}

/** Returns the Macs for which the last run has left an installer's folder in the stack. An uninstall leaves none. */
export function installedMacs(plan: FleetPlan, last: Recap | undefined): string[] {
  if (!last || last.isUninstall) return [];
  return last.groups
    .flatMap(({ kind, hosts }) => (kind === "skipped" || kind === "refused" ? [] : hosts))
    .filter((name) => {
      const host = plan.hosts.get(name);
      return host?.action === "deploy" && host.byInstaller;
    });
}

/** @param recap is that of a run with `p2p:state: absent` */
export function planDestroy(
  recap: Recap,
  resources: readonly StoredResource[],
  macs: readonly string[],
): DestroyPlan {
  const { groups } = recap;
  const deleted = resources.filter(({ type }) => !BOOKKEEPING.test(type) && type !== POLICY_TYPE);
  const counts = groupBy(
    deleted,
    ({ type }) => type,
    ([{ type }], members) => [type, members.length] as const,
  );
  return {
    uninstall: groups.flatMap(({ kind, hosts }) => (kind === "planned" ? hosts : [])).sort(),
    macs,
    resources: Object.fromEntries(counts),
    dnsNames: deleted
      .flatMap(({ type, inputs }) => (type === RECORD_TYPE ? String(inputs?.["name"]) : []))
      .sort(),
    untouched: groups
      .filter(({ kind }) => kind === "skipped" || kind === "refused")
      .map((group) => ({
        hosts: group.hosts.filter((name) => !macs.includes(name)),
        why: reasonOf(group),
      }))
      .filter(({ hosts }) => hosts.length > 0),
    obstacles: obstaclesIn(recap),
  };
}
