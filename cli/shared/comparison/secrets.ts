/** Stands in for encrypted values. A placeholder changes with its ciphertext, and is never shown. */

import { sha256 } from "../../../components/host/digest";
import { ADDRESS_SETTINGS } from "../../../components/host/urlCredentials";

/** A placeholder has 32 hexadecimal digits, which fits every random secret and Cloudflare's IDs. */
const PREFIX = "5ec2e70f";
const WITH_PLACEHOLDER = new RegExp(`[^\\s+,;"-]*${PREFIX}[0-9a-f]{24}[^\\s,;"]*`, "g");
const ENCRYPTED_ZONE = new RegExp(`"zone": ?"${PREFIX}[0-9a-f]{24}`);
const WHOLE = new RegExp(`^${PREFIX}[0-9a-f]{24}$`);

export const placeholderFor = (ciphertext: string): string =>
  PREFIX + sha256(ciphertext).slice(0, 24);

export const withoutPlaceholders = (text: string): string =>
  text.replace(WITH_PLACEHOLDER, "(secret)").replace("(secret) → (secret)", "changed (secret)");

const BROKER_SCHEMES: Readonly<Record<string, string>> = {
  nats: "tls",
  redis: "rediss",
  rabbitmq: "amqps",
};

/** Gives an encrypted value the form that the program expects of it. */
export function inExpectedForm(
  name: string,
  text: string,
  all: ReadonlyMap<string, string>,
): string {
  if (name === "cloudflare") return text.replace(ENCRYPTED_ZONE, "$&.invalid");
  if (!WHOLE.test(text)) return text;
  if (name === "secretEnv") return JSON.stringify({ ENCRYPTED: text });
  if (name === "proxyLogins") return `http://user:${text}@proxy.invalid:3128`;
  if (name === "relayUrl") {
    const [, kind = "nats"] = /"kind": ?"(\w+)"/.exec(all.get("relay") ?? "") ?? [];
    return `${BROKER_SCHEMES[kind]}://user:${text}@broker.invalid`;
  }
  return ADDRESS_SETTINGS.includes(name) ? `http://${text}.invalid:3128` : text;
}
