/** Finds the keys of the inventory that still hold a host's former address. */

import { formatPath, type Path } from "./finding";

const MAX_SHOWN = 6;

const entriesOf = (value: unknown): [string | number, unknown][] => {
  if (Array.isArray(value)) return [...(value as unknown[]).entries()];
  return typeof value === "object" && value !== null ? Object.entries(value) : [];
};

/** Returns a pattern that matches the address, but not as a part of a longer name or address. */
function patternOf(address: string): RegExp {
  const continuation = address.includes(":") ? "[\\w:]" : "[\\w-]|\\.\\w";
  return new RegExp(`(?<![\\w.-])${RegExp.escape(address)}(?!${continuation})`, "i");
}

/** Returns the key path of every string that matches the pattern. Notes are free text, so they are skipped. */
function pathsWith(value: unknown, pattern: RegExp, path: Path = []): Path[] {
  if (typeof value === "string") return pattern.test(value) ? [path] : [];
  return entriesOf(value).flatMap(([key, item]) =>
    key === "note" ? [] : pathsWith(item, pattern, [...path, key]),
  );
}

/**
 * Returns a remark that lists the keys which still hold the host's former address, or nothing if no key does.
 * @param root the parsed inventory
 */
export function formerAddressRemarks(root: unknown, host: string, address: string): string[] {
  const paths = address === "" ? [] : pathsWith(root, patternOf(address));
  const isInHostEntry = ([top, name]: Path): boolean => top === "hosts" && name === host;
  // If another host logs in at this address, it is a shared gateway or has been reassigned. Then only this host's own
  // keys are out of date.
  const isUsedByOtherHost = paths.some((path) => !isInHostEntry(path) && path[2] === "ssh_host");
  const keys = (isUsedByOtherHost ? paths.filter(isInHostEntry) : paths).map(formatPath);
  if (keys.length === 0) return [];
  const more = keys.length > MAX_SHOWN ? ` and ${keys.length - MAX_SHOWN} more` : "";
  const shown = keys.slice(0, MAX_SHOWN).join(", ");
  return [`${host}: its former address ${address} is still in ${shown}${more}`];
}
