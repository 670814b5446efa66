/** Decides which values of the inventory and the settings are secrets, for warnings, hosts' copies, plans and the state. */

import { type Path } from "./finding";
import { hasLogin } from "./logins";
import { isMapping } from "./mapping";

export const HIDDEN = "(hidden)";

const PASSWORD_NAME = /pass(word|wd|phrase|code)|(^|[^a-z]|ssh)(pass|pwd|pw)$/;
/** An author, an authority and a bypass are no secrets. */
const SECRET_NAME =
  /secret|credential|webhook|auth(?!or(?!i[sz]ation))|(api|private|access)_?key|(tokens?|keys?|dsn|(?<!by)pass)(?![a-z])/;
/** Matches the kinds of keys that are public, or that only name something. */
const HARMLESS_KEY = /(ssh|host|public|pub|authorized|storage|config)_?keys?/g;
/** Matches names that sound secret, but are those of a public key, a path, a switch or an ID. */
const HARMLESS_NAME =
  /(ssh|host|public|pub|storage|config)_?key$|[^a-z](id|file|path|dir|name|seconds|ttl|enabled|generation|type|mode|method|sock)$/;
/** Matches switches, placeholders, variables, and the stand-in that a service gets in place of a provider's key. */
const NO_VALUE = /^(|on|off|yes|no|true|false|none|null|~|<.*>|\$\{.*\}|withheld-by-p2p-fleet)$/i;
const VARIABLE = /^\$[A-Z_][A-Z\d_]*$/;
const NUMBER = /^\d{1,5}(\.\d+)?$/;
/** Base64 may begin with a slash too, so a path is one plain word, or has several parts, of which none looks random. */
const FILE = /^(~|\.\.?|file:\/{0,2}|\/[\w.@-]+)(\/[\w.@ -]*)+$|^\/[a-z]+$/;
/** Matches long words of letters and digits, such as keys have. */
const RANDOM = /\b(?=\w*\d)(?=\w*[a-z])\w{24,}/i;

/** Matches the beginning of a private key, a Tailscale key or an access key of AWS. */
export const SECRET_VALUE =
  /-----BEGIN [A-Z ]*PRIVATE KEY-----|\btskey-[a-z]+-\w|\bAKIA[0-9A-Z]{16}\b/;
const SECRET_TEXTS: readonly RegExp[] = [
  SECRET_VALUE,
  /\b(gh[pousr]_|github_pat_|glpat-|xox[abp]-|hf_)[\w-]{20}/,
  /hooks\.slack\.com|\/webhooks\//i,
  /(^bearer|authorization\W{1,4}(bearer|basic))( |%20)[\w.~+/=-]{8}/i,
  // This is a login whose password has a space or a slash.
  /https?:\/\/[^/]{0,256}@|:\/\/[^/:]{0,128}:(?!\d+\/).{0,256}@/is,
  // This is an option, a variable of a command, or a part of an address's query.
  /((token|secret|password|api[_-]?key|[?&](key|sig))=|--[\w-]{0,40}(token|secret|password) )["']?[^\s"'$(/~-]\S{3}/i,
];
const PROXY_LOGIN = /^[^\s:@/]+:\S+@/;

const isSecretText = (text: string): boolean =>
  hasLogin(text) || SECRET_TEXTS.some((pattern) => pattern.test(text));

/**
 * Hosts apply this rule to what they quote. test/payload/secretRule.test.ts compares the two.
 * @param name is a key, a variable or an option. It may have the keys above it in front, as in `credentials.github`.
 */
export function isSecret(name: string, value: string): boolean {
  const [words, text] = [
    name.replace(/(?<=[a-z])(?=[A-Z])|[- ]/g, "_").toLowerCase(),
    value.trim(),
  ];
  if (isSecretText(text) || (words.includes("proxy") && PROXY_LOGIN.test(text))) return true;
  if (HARMLESS_NAME.test(words) || NO_VALUE.test(text) || VARIABLE.test(text)) return false;
  if (FILE.test(text) && !RANDOM.test(text)) return false;
  if (PASSWORD_NAME.test(words)) return true;
  return SECRET_NAME.test(words.replace(HARMLESS_KEY, "")) && !NUMBER.test(text);
}

/** Returns a value's name for `isSecret`. What a host or a service is called says nothing about its values. */
export function nameAt(path: Path): string {
  const isKey = (part: unknown, at: number): boolean =>
    typeof part === "string" && !(at === 1 && ["hosts", "services"].includes(String(path[0])));
  return path.filter(isKey).join(".");
}

/** Returns a copy of a value of YAML or JSON, in which `replace` has chosen what stands for each secret. */
export function replaceSecrets(
  value: unknown,
  replace: (secret: string, path: Path) => unknown = () => HIDDEN,
  path: Path = [],
): unknown {
  const below = (item: unknown, key: string | number) =>
    replaceSecrets(item, replace, [...path, key]);
  if (Array.isArray(value)) return value.map(below);
  if (isMapping(value))
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, below(item, key)]));
  const text = typeof value === "string" || typeof value === "number" ? String(value) : "";
  return isSecret(nameAt(path), text) ? replace(text, path) : value;
}

export function secretsIn(value: unknown): { readonly path: Path; readonly secret: string }[] {
  const found: { path: Path; secret: string }[] = [];
  replaceSecrets(value, (secret, path) => found.push({ path, secret }));
  return found;
}

/** Returns a value, or the placeholder if it is a secret. */
export const shownValue = (name: string, value: string): string =>
  isSecret(name, value) ? HIDDEN : value;

/** Matches the variables in a unit or a supervisord program. Ours have none, so a person has put them there. */
const VARIABLES = /^(\W*(?:environment|SetCredential)\s*=\s*["']?\w+)[=:]/i;
/** Matches each name that is followed by a value, also an option. */
const ASSIGNMENT =
  /(?<![\w-])(--[\w-]+(?=\s)|[\w-]+(?=["']?\s*[=:]))(?=["']?\s*[=:]?\s*["']?([^"']*))/g;
const PUBLIC_KEY = /\b(ssh-(ed25519|rsa)|ecdsa-sha2-\w+) AAAA[\w+/=]+/g;

/** Returns a file's line without what may be a secret. Of `NAME="secret"`, the name stays. */
export function shownLine(line: string): string {
  const [, variable] = VARIABLES.exec(line) ?? [];
  if (variable !== undefined) return `${variable}=${HIDDEN}`;
  const secrets = [...line.matchAll(ASSIGNMENT)].filter(([name, , value = ""]) =>
    isSecret(name, value),
  );
  // A value runs on over later assignments, so the first that is secret by its name or its first word is preferred.
  const own = secrets.find(
    ([name, , value = ""]) => isSecret(name, "text") || isSecret(name, value.split(" ")[0] ?? ""),
  );
  const secret = own ?? secrets[0];
  const shown = secret ? `${line.slice(0, secret.index)}${secret[0]}=${HIDDEN}` : line;
  const isUnsafe = isSecretText(shown) || RANDOM.test(shown.replace(PUBLIC_KEY, ""));
  return isUnsafe ? `${line.slice(0, 1)}${HIDDEN}` : shown;
}
