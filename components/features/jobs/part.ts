/** The file from which a daemon gets its secret variables when it starts. */

import { type FleetId } from "../../../hosts/plan/fleetId";
import { slowDigest } from "../../host/digest";
import { EMPTY_PART } from "../../host/hostPart";
import { secretEnvPath } from "../../host/names";
import { type HostPart } from "../../host/spec";

/** @returns undefined for a host without secret variables */
export function secretEnvPart(
  variables: Readonly<Record<string, string>>,
  owner: string,
  fleetId?: FleetId,
): HostPart | undefined {
  if (Object.keys(variables).length === 0) return undefined;
  const content = JSON.stringify(variables);
  // The digest is stored in clear, and a person may have chosen the values. Another salt would restart the daemon,
  // so it has nothing that can be rotated or renamed.
  const digest = slowDigest(content, `p2p secret env ${fleetId ?? ""}`);
  return { ...EMPTY_PART, secrets: [{ path: secretEnvPath(digest), content, digest, owner }] };
}
