/** Makes the nonce, which gives a resource new inputs when the same work has to be done again. Pure. */

import { createHash } from "node:crypto";
import { type StackResources } from "./placement";
import { nameInUrn } from "./record";

/**
 * A resource keeps its last nonce in an output: a command in `stdin`, the policy in `acl`, an auth key in `description`.
 */
const WITH_NONCE = ["stdin", "acl", "description"];

/**
 * Returns a digest of the earlier nonces. It is the same for a preview and the update after it, so that a saved plan
 * applies. It differs once a resource has been recorded with it, even by a run that failed or was killed.
 * @param resources the fleet's, before the run
 * @returns digits, which are valid in every name
 */
export function nextNonce(resources: StackResources): string {
  const entries = Object.entries(resources).map(([urn, { outputs }]) =>
    JSON.stringify([nameInUrn(urn), ...WITH_NONCE.map((key) => outputs?.[key])]),
  );
  const digest = createHash("sha256").update(entries.sort().join("\n")).digest();
  return String(digest.readUIntBE(0, 6));
}
