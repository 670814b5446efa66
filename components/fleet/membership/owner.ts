/** Keeps a stack from changing the hosts of another fleet. Pure. */

import { describeFleet, type FleetId } from "../../../hosts/plan/fleetId";
import { type ProbeResult } from "../../host/probe/types";
import { hostList } from "../../shared/hostList";
import { ALLOW_CUT_OFF, CLAIM_HOSTS } from "../common/overrides";
import { type LastHost, wasDeployed } from "../run/dropped";

/**
 * Says whose an object at Tailscale or Cloudflare is. Only `ours` permits a deletion. The shards of a fleet are one
 * owner, and `team` stands for everything that people or their own scripts have made.
 */
export type Owner = "ours" | "other-stack" | "team" | "unknown";

/** Drops the facts of another fleet's host, so that no decision takes its daemon, device or tunnel for this fleet's. */
function asOwnHost(probe: ProbeResult, fleetId: FleetId): ProbeResult {
  if (!("facts" in probe) || !probe.facts?.elevated) return probe;
  const owner = probe.facts.fleetId ?? undefined;
  const isFree = owner === undefined && probe.facts.release.current === null;
  if (isFree || owner === fleetId) return probe;
  const reason = `it belongs to ${describeFleet(owner)}; ${CLAIM_HOSTS}=true takes it from there`;
  return { ...probe, class: "degraded", facts: null, hasOtherOwner: true, reason };
}

export const ownProbes = (
  probes: ReadonlyMap<string, ProbeResult>,
  fleetId: FleetId,
): Map<string, ProbeResult> =>
  new Map([...probes].map(([name, probe]) => [name, asOwnHost(probe, fleetId)]));

/** Returns true until a run has deployed a host, so that a first run which has failed or was held does not count. */
export const isFirstRun = (hosts: Readonly<Record<string, LastHost>>): boolean =>
  !Object.values(hosts).some(wasDeployed);

/** Returns the error for a changed `p2p:fleetId`, or undefined if the ID is the same as in the last run. */
export function whyNotThisId(wanted: FleetId, last: FleetId): string | undefined {
  if (wanted === last) return undefined;
  return `p2p:fleetId: this stack runs ${describeFleet(last)}, and another ID would replace all its tags and DNS names. Restore the setting, or make a new stack for ${describeFleet(wanted)}`;
}

/** Says why a run stops before it harms a running fleet whose settings it seems to have copied. */
export function copiedSettingsText(
  harm: string,
  strangers: readonly string[],
  run = "first run",
): string {
  return (
    `this stack's ${run} is held, and nothing was changed: it ${harm} ${hostList(strangers, 8)}, which its inventory does not have. ` +
    "If it is a second fleet, give it an ID of its own: pulumi config set p2p:fleetId NAME. " +
    `If it replaces a lost stack, add those hosts, or run once with ${ALLOW_CUT_OFF}=true`
  );
}
