/** Hides values that may be secrets, because more people can read a comment than the hosts' files. */

import { SECRET_VALUE } from "../../../hosts/rules/secrets";

const NAME = /pass(word|wd|phrase)|secret|token|credential|webhook|private|key$/i;
/** Matches a password in an address, and addresses that are secret themselves. */
const ADDRESS = /:\/\/[^/\s]*:[^/\s]*@|hooks\.slack\.com|\/webhooks\//i;
/** Matches long words of letters and digits, such as keys have. */
const RANDOM = /(?=\w*\d)(?=\w*[a-z])\w{24,}/i;
/** Matches paths, switches and numbers, which are no secrets whatever their name is. */
const HARMLESS = /^([~/]|on$|off$|true$|false$|none$|\d{1,5}$|$)/;

const HIDDEN = "(hidden)";

/** Returns a setting's value, or the placeholder if it may be a secret. */
export function shownValue(name: string, value: string): string {
  const isSecret = (NAME.test(name) && !HARMLESS.test(value)) || isSecretText(value);
  return isSecret ? HIDDEN : value;
}

/** Returns a file's line without what may be a secret. Of `NAME="secret"`, the name stays. */
export function shownLine(line: string): string {
  const [, name = "", value = ""] = /^(.*?[\w-]+)["']?\s*[=:]\s*["']?([^"']*)/.exec(line) ?? [];
  if (shownValue(name, value) === HIDDEN) return `${name}=${HIDDEN}`;
  return isSecretText(line) || RANDOM.test(line) ? `${line.slice(0, 1)}${HIDDEN}` : line;
}

const isSecretText = (text: string): boolean => SECRET_VALUE.test(text) || ADDRESS.test(text);
