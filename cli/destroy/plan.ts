/** Works out what `fleet destroy` removes, what it leaves, and which hosts keep it from beginning. Pure. */

import { OTHER_FLEET } from "../../components/fleet/conditions/probe";
import { STILL_NEEDED } from "../../components/fleet/conditions/rolloutHolds";
import { IN_ORDER, reasonOf } from "../../components/fleet/plan/outlook";
import { type RunRecap } from "../../components/fleet/report/commits";
import { type Recap } from "../../components/fleet/report/report";
import { groupBy } from "../../components/shared/groupBy";
import { type FleetPlan } from "../../hosts/plan/types";
import { type StoredResource } from "../shared/stack/state";

export interface HostsWithReason {
  readonly hosts: readonly string[];
  readonly why: string;
}

export interface DestroyObstacle extends HostsWithReason {
  readonly kind: Recap["groups"][number]["kind"];
  /** Is set if the hosts belong to another stack or fleet. */
  readonly hasOtherOwner?: true;
}

export interface DestroyPlan {
  /** The hosts from which our software is removed. */
  readonly uninstall: readonly string[];
  /** The Macs from which their installer removes it. */
  readonly macs: readonly string[];
  /** What hosts lose for good, such as the jobs that end. */
  readonly losses: readonly HostsWithReason[];
  /** The stack's resources outside the hosts, counted by type. */
  readonly resources: Readonly<Record<string, number>>;
  readonly dnsNames: readonly string[];
  /** The hosts that no run logs in to. */
  readonly untouched: readonly HostsWithReason[];
  /** The hosts that cannot be uninstalled now. */
  readonly obstacles: readonly DestroyObstacle[];
  /** Says what else stays on purpose, each with the step that removes it. */
  readonly stays: readonly string[];
  /** Says what cannot be removed now, such as everything at an API that refuses the credentials. */
  readonly failures: readonly string[];
}

/** These resources stand for nothing outside the state. */
const BOOKKEEPING = /^(pulumi|p2p):|^command:remote:/;
/** Deleting these resources leaves the tailnet's policy and DNS settings as they are. */
const RETAINED = /^tailscale:.*:(Acl|DnsConfiguration)$/;
const RECORD_TYPE = "cloudflare:index/dnsRecord:DnsRecord";

/** Such hosts are no obstacle themselves: they go as soon as the hosts that train have gone. */
const goesLast = ({ code }: Recap["groups"][number]): boolean => code === STILL_NEEDED.code;

/** Returns the hosts on which our software may be left after a run with `p2p:state: absent`. */
function obstaclesIn({ groups }: Pick<Recap, "groups">): DestroyObstacle[] {
  return groups
    .filter(
      (group) => group.kind !== "refused" && !IN_ORDER.includes(group.kind) && !goesLast(group),
    )
    .map((group) => ({
      kind: group.kind,
      hosts: group.hosts,
      why: reasonOf(group),
      ...(group.code === OTHER_FLEET.code && { hasOtherOwner: true as const }),
    }));
}

/** In a repeat, a host need not answer, because its uninstall may have ended the only way to log in. */
export const isNothingLeft = (plan: DestroyPlan, isRepeat: boolean): boolean =>
  plan.uninstall.length + plan.failures.length === 0 &&
  plan.obstacles.every(({ kind }) => isRepeat && kind === "unreachable");

export const trainersIn = ({ obstacles }: DestroyPlan): string[] =>
  obstacles.flatMap(({ kind, hosts }) => (kind === "deferred" ? hosts : []));

/** Returns the texts of a run's notices about what stays on purpose, or about what has failed. */
function leftoversIn({ leftovers = [] }: RunRecap, kind: "stays" | "failed"): string[] {
  return leftovers.flatMap(({ reason, leftover }) => (leftover === kind ? reason : []));
}

/**
 * Returns the Macs for which the last run has left an installer's folder in the stack. An uninstall leaves none. The
 * leader comes last, so that the fleet still works if another Mac cannot be uninstalled.
 */
export function installedMacs(plan: FleetPlan, last: Recap | undefined): string[] {
  if (!last || last.isUninstall) return [];
  return last.groups
    .flatMap(({ kind, hosts }) => (kind === "skipped" || kind === "refused" ? [] : hosts))
    .filter((name) => {
      const host = plan.hosts.get(name);
      return host?.action === "deploy" && host.byInstaller;
    })
    .sort((a, b) => Number(a === plan.coordinator) - Number(b === plan.coordinator));
}

/** @param recap is that of a run with `p2p:state: absent`, which skips Macs that need a password, even clean ones */
export function planDestroy(
  recap: RunRecap,
  resources: readonly StoredResource[],
  macs: readonly string[],
  cleanMacs: readonly string[],
): DestroyPlan {
  const { groups, goneResources = [] } = recap;
  const deleted = resources.filter(
    ({ type, urn, retainOnDelete }) =>
      !BOOKKEEPING.test(type) &&
      !RETAINED.test(type) &&
      !retainOnDelete &&
      !goneResources.includes(urn),
  );
  const counts = groupBy(
    deleted,
    ({ type }) => type,
    ([{ type }], members) => [type, members.length] as const,
  );
  return {
    uninstall: groups
      .flatMap((group) => (group.kind === "planned" || goesLast(group) ? group.hosts : []))
      .sort(),
    macs,
    losses: (recap.plan?.entries ?? []).flatMap(({ section, hosts, text }) =>
      section === "irreversible" && hosts.length > 0 ? { hosts, why: text } : [],
    ),
    resources: Object.fromEntries(counts),
    dnsNames: deleted
      .flatMap(({ type, inputs }) => (type === RECORD_TYPE ? String(inputs?.["name"]) : []))
      .sort(),
    untouched: groups
      .filter(({ kind }) => kind === "skipped" || kind === "refused")
      .map((group) => ({
        hosts: group.hosts.filter((name) => !macs.includes(name) && !cleanMacs.includes(name)),
        why: reasonOf(group),
      }))
      .filter(({ hosts }) => hosts.length > 0),
    obstacles: obstaclesIn(recap),
    stays: leftoversIn(recap, "stays"),
    failures: leftoversIn(recap, "failed"),
  };
}
