/** Keeps a stack from taking the tags, names and other objects of another fleet. Pure. */

import { describeFleet, type FleetId } from "../../../hosts/plan/fleetId";
import { hostList } from "../../shared/hostList";
import { ALLOW_CUT_OFF } from "../common/overrides";
import { type LastHost, wasDeployed } from "../run/dropped";

/**
 * Says whose an object at Tailscale or Cloudflare is. Only `ours` permits a deletion. The shards of a fleet are one
 * owner, and `team` stands for everything that people or their own scripts have made.
 */
export type Owner = "ours" | "other-stack" | "team" | "unknown";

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
