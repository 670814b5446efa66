/** A certificate and a role for every node. The paths feature brings them to the hosts. */

import * as pulumi from "@pulumi/pulumi";
import { type Feature, type FeatureRun } from "../../fleet/resources/feature";
import { isChangeHeld } from "../../fleet/membership/resources/feature";
import { splitWarning } from "../cutOff";
import { rentedVotersWarning, workerRelaysWarning } from "../warnings";
import { openAuthorities } from "./authorities";
import { FleetIdentity } from "./fleetIdentity";

/**
 * @param runs the features before the caller
 * @returns undefined with `p2p:identity: off`
 */
export function identityOf(runs: readonly FeatureRun[]): FleetIdentity | undefined {
  return runs.find((run) => run instanceof FleetIdentity);
}

export const identityFeature: Feature = async (start, before = []) => {
  const trust = await openAuthorities(start);
  const warnings =
    trust.mode === "off"
      ? [splitWarning(start.previous.identity, undefined, new Map())]
      : [rentedVotersWarning(start.part), workerRelaysWarning(start.plan)];
  for (const warning of start.config.state === "present" ? warnings : [])
    if (warning !== undefined) void pulumi.log.warn(warning);
  return trust.mode === "off" ? {} : FleetIdentity.open(start, trust, () => isChangeHeld(before));
};
