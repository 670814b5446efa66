/** The file from which a daemon gets its secret variables when it starts. */

import { createHmac } from "node:crypto";
import { EMPTY_PART } from "../../host/hostPart";
import { secretEnvPath } from "../../host/names";
import { type HostPart } from "../../host/spec";

/** @returns undefined for a host without secret variables */
export function secretEnvPart(
  variables: Readonly<Record<string, string>>,
  owner: string,
): HostPart | undefined {
  if (Object.keys(variables).length === 0) return undefined;
  const content = JSON.stringify(variables);
  const digest = createHmac("sha256", content).update("p2p secret env").digest("hex").slice(0, 32);
  return { ...EMPTY_PART, secrets: [{ path: secretEnvPath(digest), content, digest, owner }] };
}
