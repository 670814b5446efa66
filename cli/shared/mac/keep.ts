/**
 * Decides whether `fleet install` leaves a Mac its release, and brings only the rest of its folder. Pure.
 * Example: the folder has a withdrawn commit, and a list of nodes without a stolen worker. The Mac gets that list.
 * Rules: components/features/selfManaged/README.md
 */

import {
  type FolderHold,
  hasFleetPart,
  holdIn,
} from "../../../components/features/selfManaged/heldFolder";
import { sightingOf } from "../../../components/features/selfManaged/sighting";
import { trustedFactsOf } from "../../../components/fleet/voters/trustedFacts";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type FolderEvidence } from "./code";

/**
 * Returns the hold with which the installer is to run, or undefined if the command is about the release.
 * @param doubt says what the hosts know against the folder's code now, which may be later than the folder
 */
export function holdFor(
  name: string,
  { folder, facts }: FolderEvidence,
  plan: FleetPlan,
  doubt: string | undefined,
): FolderHold | undefined {
  const held = holdIn(folder);
  if (doubt === undefined) return held;
  const installed = sightingOf(name, trustedFactsOf(plan, facts)).folder;
  const needsRest = installed === null ? !!held : !hasFleetPart(installed, folder.digest);
  return needsRest ? { ...held, why: doubt } : undefined;
}
