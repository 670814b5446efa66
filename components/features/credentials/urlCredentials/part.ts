/** What hosts keep about private addresses. The logins themselves only pass through the input of `prepare`. */

import { createHmac } from "node:crypto";
import { EMPTY_PART, plain } from "../../../host/hostPart";
import { BASE } from "../../../host/names";
import { type HostPart } from "../../../host/spec";
import { type SettingLogin } from "../../../host/urlCredentials";

/** Voters pass this file to machines that join by themselves, which no run logs in to. */
export const GUEST_LOGINS = "/etc/ringrift/address-logins";

/**
 * Returns a file that names the settings with a login. A host without it gets a `prepare`, which removes the passwords
 * that earlier versions wrote down.
 */
export function recordPart(settings: readonly string[]): HostPart {
  const text = `Settings with a login in an address: ${settings.join(", ")}\n`;
  return { ...EMPTY_PART, files: [plain(`${BASE}/private-addresses`, text, "root")] };
}

/** @param key of the digest: a password may be weak enough to be guessed from a digest of its own */
export function guestPart(logins: readonly SettingLogin[], owner: string, key: string): HostPart {
  const content = JSON.stringify(logins);
  const digest = createHmac("sha256", key).update(content).digest("hex").slice(0, 32);
  return { ...EMPTY_PART, secrets: [{ path: GUEST_LOGINS, content, digest, owner }] };
}
