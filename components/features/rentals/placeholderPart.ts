/**
 * What a machine that joins by itself gets of the parts that were made for its placeholder. Secrets are chosen by
 * allow-list, because a voter fills them in from its own disk. Pure.
 */

import { sha256 } from "../../host/digest";
import {
  FLEET_CERTIFICATES,
  FLEET_SECRET,
  FORWARDER_SERVICE,
  SETTINGS,
} from "../../host/forwarderNames";
import { type HostPart, type SecretFile } from "../../host/spec";
import { GUEST_LOGINS } from "../credentials/urlCredentials/part";
import { secretLines } from "../identity/keys";
import { IDENTITY_FILE, ROOTS } from "../identity/part";
import { RELAY_LOGINS } from "../relay/part";
import { ACCESS_TOKEN } from "../tunnels/part";

/** Stands for the digest of secrets that each guest has its own of. Adoption replaces them, as it differs from all others. */
export const GUEST_DIGEST = "guest";

/** The secrets that a voter copies for a guest, which needs them to reach the entry, and to download from addresses. */
export const COPIED_FOR_GUESTS: readonly string[] = [ACCESS_TOKEN, GUEST_LOGINS];
const OLD_SECRETS = [...COPIED_FOR_GUESTS, FLEET_SECRET, FLEET_CERTIFICATES, RELAY_LOGINS];

/**
 * Converts a part for a guest, whose forwarder has only its certificate, also while the fleet still accepts its shared
 * secret.
 */
export function guestPart(part: HostPart, owner: string): HostPart {
  const secrets = part.secrets.filter(({ path }) => COPIED_FOR_GUESTS.includes(path));
  if (!hasForwarder(part)) return { ...part, secrets };
  const certificate = { path: IDENTITY_FILE, content: "", digest: GUEST_DIGEST, owner };
  const identity = { mode: "required", file: IDENTITY_FILE, roots: ROOTS };
  const changes = { identity, secretFile: undefined, brokersFile: undefined };
  const own = { ...withoutWheels(part), secrets: [...secrets, certificate] };
  return withForwarder(own, changes, certificate);
}

/** Removes the brokers' libraries. A guest has no login at a broker, so it gets them only when it is adopted. */
function withoutWheels(part: HostPart): HostPart {
  const tools = part.tools.filter(({ wheel }) => !wheel);
  const isKept = (name: string) => tools.some((tool) => tool.name === name);
  const services = part.services.map((one) => ({ ...one, tools: one.tools.filter(isKept) }));
  return { ...part, tools, services };
}

/** Converts a part for start scripts that use the fleet's secret: their forwarder has no certificate. */
export function sharedSecretPart(part: HostPart): HostPart {
  const allowed = part.secrets.filter(({ path }) => OLD_SECRETS.includes(path));
  const whole = allowed.find(({ path }) => path === FLEET_SECRET);
  if (whole === undefined) return { ...part, secrets: allowed };
  // During a rotation, the voter sends only the first line. With a digest of its own, adoption brings the rest.
  const suffix = secretLines(whole.content).length > 1 ? "-first" : "";
  const sent = (file: SecretFile): SecretFile =>
    file.path.startsWith(FLEET_SECRET) ? { ...file, digest: file.digest + suffix } : file;
  const secrets = allowed.map(sent);
  return withForwarder({ ...part, secrets }, { identity: undefined }, sent(whole));
}

function hasForwarder({ services }: HostPart): boolean {
  return services.some(({ name }) => name === FORWARDER_SERVICE);
}

/**
 * @param changes of the forwarder's settings; undefined removes one
 * @param secret without which it does not start
 */
function withForwarder(part: HostPart, changes: object, secret: SecretFile): HostPart {
  const files = part.files.map((file) => {
    if (file.path !== SETTINGS || !("text" in file)) return file;
    const settings = { ...(JSON.parse(file.text) as object), ...changes };
    const text = `${JSON.stringify(settings, null, 2)}\n`;
    return { ...file, text, digest: sha256(text) };
  });
  const services = part.services.map((service) =>
    service.name === FORWARDER_SERVICE
      ? { ...service, secrets: { [secret.path]: secret.digest } }
      : service,
  );
  return { ...part, files, services };
}
