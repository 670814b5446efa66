/**
 * Describes a rented machine from its provider's list, and has the helpers that read one. The list's other data is
 * dropped, because it may contain secrets.
 */

import { isHostAddress, isUserName } from "../fields";

/**
 * `up`: it runs. `coming`: it is starting. `stopped`: it can be started again, by a user or when the price allows it.
 * `paused`: it does not run, but is billed as if it did. `lost`: the provider cannot reach or repair it now. `gone`: it no longer exists.
 */
export type InstanceState = "up" | "coming" | "stopped" | "paused" | "lost" | "gone";

export interface SshEndpoint {
  readonly host: string;
  /** This is null for the machine's own sshd, whose port the provider does not know. */
  readonly port: number | null;
  /** Is set if the list leaves it open which of two ports leads to sshd. An entry may then have either. */
  readonly otherPort?: number;
}

export interface Instance {
  readonly id: string;
  /** Its label at the provider, or its own host name: some inventories have that instead of the ID. */
  readonly name?: string;
  /** This is undefined if the provider uses a word that we do not know. */
  readonly state: InstanceState | undefined;
  /** The provider's own word. */
  readonly word: string;
  /** SSH addresses, preferred first; empty if there are none yet. */
  readonly endpoints: readonly SshEndpoint[];
  /** Login name if it is not root. */
  readonly user: string | undefined;
  /** Its region or project, at providers whose lists cover only one. */
  readonly scope?: string;
  /** Its hourly price, in the provider's currency; left out if the list has none. */
  readonly perHour?: number;
  /** Its GPUs as the inventory writes them, such as `2x RTX 4090`; left out if the list names none. */
  readonly gpu?: string;
}

/** Returns the value below the keys, or undefined. */
export function at(value: unknown, ...path: readonly (string | number)[]): unknown {
  return path.reduce<unknown>(
    (found, key) =>
      typeof found === "object" && found !== null && Object.hasOwn(found, key)
        ? (found as Record<string | number, unknown>)[key]
        : undefined,
    value,
  );
}

/** Returns the text or number below the keys as text, and an empty text for anything else. */
export function textAt(value: unknown, ...path: readonly (string | number)[]): string {
  const found = at(value, ...path);
  return typeof found === "string" ? found.trim() : typeof found === "number" ? `${found}` : "";
}

/** Returns the endpoint, or none if its address or port is missing or invalid, such as `0.0.0.0` during creation. */
export function endpoint(host: string, port: string | null): SshEndpoint[] {
  if (!isHostAddress(host) || host === "0.0.0.0" || host === "::") return [];
  if (port === null) return [{ host, port: null }];
  const number = /^\d{1,5}$/.test(port) ? Number(port) : 0;
  return number >= 1 && number <= 65_535 ? [{ host, port: number }] : [];
}

/** Returns the address in a host name such as `203-0-113-7`, or null if the name has another form. */
export const addressInName = (name: string): string | null =>
  /^\d+(-\d+){3}$/.test(name) ? name.replaceAll("-", ".") : null;

/** Returns whether an ID is safe in the file and on the terminal. */
export const isId = (text: string): boolean => /^[\w.-]{1,100}$/.test(text);
const plainWord = (text: string): string => (/^[\w -]{1,40}$/.test(text) ? text : "unknown");
const userOf = (name: string): string | undefined =>
  isUserName(name) && name !== "root" ? name : undefined;

export const asList = (value: unknown): readonly unknown[] | undefined =>
  Array.isArray(value) ? value : undefined;

/** Returns the page itself if it is a list, or else the first of these keys that has a list. */
export const itemsBelow = (page: unknown, ...keys: readonly string[]) =>
  asList(page) ?? keys.map((key) => asList(at(page, key))).find((items) => items !== undefined);

/** Holds a provider's words for each state, in lower case and separated by blanks. */
export type States = Readonly<Partial<Record<InstanceState, string>>>;

/** Translates a provider's word into a state. */
export function stateOf(word: string, words: States): InstanceState | undefined {
  const found = Object.entries(words).find(([, known]) =>
    known.split(" ").includes(word.toLowerCase()),
  );
  return found?.[0] as InstanceState | undefined;
}

export function instance(
  id: string,
  word: string,
  words: States,
  endpoints: readonly SshEndpoint[],
  user = "",
): Instance {
  return { id, state: stateOf(word, words), word: plainWord(word), endpoints, user: userOf(user) };
}
