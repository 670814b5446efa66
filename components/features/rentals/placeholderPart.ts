/**
 * What a machine that joins by itself gets of the parts that were made for its placeholder. Secrets are chosen by
 * allow-list, because a voter fills them in from its own disk. Pure.
 */

import { sha256 } from "../../host/digest";
import { FORWARDER_SERVICE, SETTINGS } from "../../host/forwarderNames";
import { type HostPart } from "../../host/spec";
import { GUEST_LOGINS } from "../credentials/urlCredentials/part";
import { IDENTITY_FILE } from "../identity/part";
import { ACCESS_TOKEN } from "../tunnels/part";

/** Stands for the digest of secrets that each guest has its own of. Adoption replaces them, as it differs from all others. */
export const GUEST_DIGEST = "guest";

/** The secrets that a voter copies for a guest, which needs them to reach the entry, and to download from addresses. */
export const COPIED_FOR_GUESTS: readonly string[] = [ACCESS_TOKEN, GUEST_LOGINS];

/** Converts a part for a guest, whose forwarder gets its certificate from a voter, and no login at a broker. */
export function guestPart(part: HostPart, owner: string): HostPart {
  const secrets = part.secrets.filter(({ path }) => COPIED_FOR_GUESTS.includes(path));
  if (!hasForwarder(part)) return { ...part, secrets };
  const certificate = { path: IDENTITY_FILE, content: "", digest: GUEST_DIGEST, owner };
  const own = withoutWheels(part);
  const services = own.services.map((service) =>
    service.name === FORWARDER_SERVICE
      ? { ...service, secrets: { [IDENTITY_FILE]: GUEST_DIGEST } }
      : service,
  );
  const files = own.files.map(withoutBrokers);
  return { ...own, files, services, secrets: [...secrets, certificate] };
}

/** Removes the brokers' libraries. A guest has no login at a broker, so it gets them only when it is adopted. */
function withoutWheels(part: HostPart): HostPart {
  const tools = part.tools.filter(({ wheel }) => !wheel);
  const isKept = (name: string) => tools.some((tool) => tool.name === name);
  const services = part.services.map((one) => ({ ...one, tools: one.tools.filter(isKept) }));
  return { ...part, tools, services };
}

function hasForwarder({ services }: HostPart): boolean {
  return services.some(({ name }) => name === FORWARDER_SERVICE);
}

function withoutBrokers(file: HostPart["files"][number]): HostPart["files"][number] {
  if (file.path !== SETTINGS || !("text" in file)) return file;
  const settings = { ...(JSON.parse(file.text) as object), brokersFile: undefined };
  const text = `${JSON.stringify(settings, null, 2)}\n`;
  return { ...file, text, digest: sha256(text) };
}
