/** Warns about secrets in the inventory, because it is committed to a repository and copied to every host. */

import { type Path, type Report } from "../finding";
import { hasLogin } from "../logins";

/** Matches keys whose ending suggests a secret. */
const SECRET_NAME = /(^|_)(token|secret|password|passphrase|passwd|credentials?|api_?key|key)$/i;
/** Matches keys with such an ending that hold a path, a public key or a name. */
const HARMLESS = /^(ssh_key|ssh_host_key|public_key|.*_public_key|storage_key)$/i;
/** Matches the beginning of a private key, a Tailscale key or an access key of AWS. */
export const SECRET_VALUE =
  /-----BEGIN [A-Z ]*PRIVATE KEY-----|\btskey-[a-z]+-\w|\bAKIA[0-9A-Z]{16}\b/;
/** Paths, variables and words for "none" are not secrets. */
const REFERENCE = /^(~?\/|\$|\.\.?\/|file:|<|none$|null$|true$|false$|\d{1,5}$)/i;

/** Checks every text of the file; the message never contains the value. */
export function secretRules(root: unknown): Report[] {
  return secretsIn(root, []);
}

function secretsIn(value: unknown, path: Path): Report[] {
  if (typeof value === "string") return isSecret(path.at(-1), value) ? [reportOf(path)] : [];
  if (Array.isArray(value))
    return (value as unknown[]).flatMap((item, index) => secretsIn(item, [...path, index]));
  if (value === null || typeof value !== "object") return [];
  return Object.entries(value).flatMap(([key, item]) => secretsIn(item, [...path, key]));
}

export function isSecret(key: string | number | undefined, value: string): boolean {
  if (SECRET_VALUE.test(value) || hasLogin(value)) return true;
  if (typeof key !== "string" || HARMLESS.test(key) || !SECRET_NAME.test(key)) return false;
  return value.trim() !== "" && !REFERENCE.test(value.trim());
}

function reportOf(path: Path): Report {
  return {
    code: "secret-in-file",
    path,
    message: "looks like a secret, and this file is in a repository and on every host",
    hint: "remove it, replace the secret with a new one, and set that with pulumi config set --secret",
  };
}
