/** Hides values that may be secrets, because more people can read a comment than the hosts' files. */

import { SECRET_VALUE } from "../../../hosts/rules/secrets";
import { NO_KEY_FOR_LOOP } from "../../ringrift/providers";

const NAME = /pass(word|wd|phrase)|secret|token|credential|webhook|private|key$/i;
/** Matches a password in an address, and addresses that are secret themselves. */
const ADDRESS = /:\/\/[^/\s]*:[^/\s]*@|hooks\.slack\.com|\/webhooks\//i;
/** Matches long words of letters and digits, such as keys have. */
const RANDOM = /(?=\w*\d)(?=\w*[a-z])\w{24,}/i;
/** Matches paths, switches and numbers, which are no secrets whatever their name is. */
const HARMLESS = /^([~/]|on$|off$|true$|false$|none$|\d{1,5}$|$)/;

/** Matches the variables in a unit or a supervisord program. Ours have none, so a person has put them there. */
const VARIABLES = /^(\W*(?:environment|SetCredential)\s*=\s*["']?\w+)[=:]/i;
/** Matches each name that is followed by a value, also an option. */
const ASSIGNMENT = /(--[\w-]+(?=\s)|[\w-]+(?=["']?\s*[=:]))(?=["']?\s*[=:]?\s*["']?([^"']*))/g;

export const HIDDEN = "(hidden)";

/** Returns a setting's value, or the placeholder if it may be a secret. */
export function shownValue(name: string, value: string): string {
  // Hiding this stand-in would make it look as if a service got a real key.
  if (value === NO_KEY_FOR_LOOP) return value;
  const isSecret = (NAME.test(name) && !HARMLESS.test(value)) || isSecretText(value);
  return isSecret ? HIDDEN : value;
}

/** Returns a file's line without what may be a secret. Of `NAME="secret"`, the name stays. */
export function shownLine(line: string): string {
  const [, variable] = VARIABLES.exec(line) ?? [];
  if (variable !== undefined) return `${variable}=${HIDDEN}`;
  const secret = [...line.matchAll(ASSIGNMENT)].find(
    ([name, , value = ""]) => shownValue(name, value) === HIDDEN,
  );
  const shown = secret ? `${line.slice(0, secret.index)}${secret[0]}=${HIDDEN}` : line;
  return isSecretText(shown) || RANDOM.test(shown) ? `${line.slice(0, 1)}${HIDDEN}` : shown;
}

/** Two kinds of secret files are named after a digest of their content, with which anybody could test guesses. */
export const withoutFileDigests = (text: string): string =>
  text.replace(/\b(cluster-token-|secret-env-)[0-9a-f]{8}\b/g, "$1*");

/** Also hides the digests of secrets, and of releases and services, which cover secrets. Commits have other lengths. */
export const withoutDigests = (text: string): string =>
  withoutFileDigests(text).replace(/\b([0-9a-f]{16}|[0-9a-f]{32}|[0-9a-f]{64})\b/g, HIDDEN);

const isSecretText = (text: string): boolean => SECRET_VALUE.test(text) || ADDRESS.test(text);
