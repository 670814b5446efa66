/** Finds the keys of the inventory that still hold a host's former address. */

import { formatPath, type Path } from "./finding";

const MAX_SHOWN = 6;

const entriesOf = (value: unknown): [string | number, unknown][] => {
  if (Array.isArray(value)) return [...(value as unknown[]).entries()];
  return typeof value === "object" && value !== null ? Object.entries(value) : [];
};

/** Returns a pattern that matches the address, but not as a part of a longer name or address. */
function patternOf(address: string): RegExp {
  const text = address.replace(/[^\w]/g, "\\$&");
  const more = address.includes(":") ? "[\\w:]" : "[\\w-]|\\.\\w";
  return new RegExp(`(?<![\\w.-])${text}(?!${more})`, "i");
}

function pathsWith(value: unknown, pattern: RegExp, path: Path = []): Path[] {
  if (typeof value === "string") return pattern.test(value) ? [path] : [];
  return entriesOf(value).flatMap(([key, item]) =>
    key === "note" ? [] : pathsWith(item, pattern, [...path, key]),
  );
}

/**
 * @param root the file's values
 * @returns a sentence that names the keys; none if there is no such key
 */
export function formerAddressRemarks(root: unknown, host: string, address: string): string[] {
  const paths = address === "" ? [] : pathsWith(root, patternOf(address));
  const isOwn = ([top, name]: Path): boolean => top === "hosts" && name === host;
  // A gateway, or an address that another host has got.
  const isTaken = paths.some((path) => !isOwn(path) && path[2] === "ssh_host");
  const keys = (isTaken ? paths.filter(isOwn) : paths).map(formatPath);
  if (keys.length === 0) return [];
  const more = keys.length > MAX_SHOWN ? ` and ${keys.length - MAX_SHOWN} more` : "";
  const shown = keys.slice(0, MAX_SHOWN).join(", ");
  return [`${host}: its former address ${address} is still in ${shown}${more}`];
}
