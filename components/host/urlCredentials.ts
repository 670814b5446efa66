/** Takes the logins out of the settings' addresses, so that specs, previews and the state have none. Pure. */

import { encodeLogin, type UrlLogin, splitLogins } from "../../hosts/logins";
import { type PackageIndex, type Requirements } from "./spec";

export interface SettingLogin extends UrlLogin {
  /** The setting's name below `p2p:`, such as `source.repository`. payload/agent/system/logins.py knows these names. */
  readonly setting: string;
}

/** The settings whose addresses hosts download from. */
interface Addresses {
  readonly source: { readonly repository: string; readonly commit: string } | null;
  readonly packageIndex: PackageIndex;
  readonly aptMirror: string | null;
  readonly mirror: string | null;
  readonly requirements: Requirements | null;
  readonly proxy?: string | null;
}

export const ADDRESS_SETTINGS: readonly string[] = [
  "source",
  "packageIndex",
  "aptMirror",
  "mirror",
  "requirements",
  "proxy",
] satisfies (keyof Addresses)[];

/** Returns the addresses without their logins, and the logins in `logins`, which is left out if there are none. */
export function separateLogins(
  given: Addresses,
): Addresses & { readonly logins?: readonly SettingLogin[] } {
  const logins: SettingLogin[] = [];
  const line = (setting: string, text: string): string => {
    const found = splitLogins(text);
    logins.push(...found.logins.map((login) => ({ ...login, setting })));
    return found.text;
  };
  const address = (setting: string, text: string): string => line(setting, encodeLogin(text));
  const { source, packageIndex: index, aptMirror, mirror, requirements } = given;
  const addresses: Addresses = {
    source: source && { ...source, repository: address("source.repository", source.repository) },
    packageIndex:
      index.kind === "index" ? { ...index, url: address("packageIndex", index.url) } : index,
    aptMirror: aptMirror && address("aptMirror", aptMirror),
    mirror: mirror && address("mirror", mirror),
    ...(given.proxy ? { proxy: address("proxy", given.proxy) } : {}),
    requirements:
      requirements && "list" in requirements
        ? { list: requirements.list.map((text) => line("requirements", text)) }
        : requirements,
  };
  return logins.length === 0 ? addresses : { ...addresses, logins };
}

const ADDRESS = /\b[a-z][a-z\d+.-]*:\/\/[^\s/?"]*([^\s"]*)/gi;
/** A shorter part of an address would match ordinary words, and so would a word in lower case. */
const MAY_BE_TOKEN = /^(?![a-z]{1,15}$).{6,}$/;
const IS_LIKE_TOKEN = /^(?!.*\.(git|whl|gz|zip)$).{16,}$/;

/**
 * Returns the parts of the paths and queries of encrypted addresses that may be tokens, the longest first. If a login
 * explains why a setting is encrypted, only long parts count.
 */
export function addressTokens(
  given: Addresses & { readonly logins?: readonly SettingLogin[] },
  isEncrypted: (name: string) => boolean,
): string[] {
  const { source, packageIndex: index, aptMirror, mirror, requirements, logins = [] } = given;
  const texts = {
    source: source?.repository,
    packageIndex: index.kind === "index" ? index.url : null,
    aptMirror,
    mirror,
    requirements: requirements && "list" in requirements ? requirements.list.join(" ") : null,
  };
  const tokens = Object.entries(texts).flatMap(([name, text]) => {
    const hasLogin = logins.some(({ setting }) => setting.startsWith(name));
    return text && isEncrypted(name) ? tokensIn(text, hasLogin) : [];
  });
  return [...new Set(tokens)].sort((a, b) => b.length - a.length);
}

/** Returns those parts for the addresses in one encrypted text. */
export function tokensIn(text: string, hasLogin: boolean): string[] {
  return [...text.matchAll(ADDRESS)].flatMap(([, target = ""]) => {
    // In a requirement, a revision or a hash may follow.
    const path = target.replace(/\/*([@#].*)?$/, "");
    const parts = path.split(/\/|[?&][^=&]*=|[?&]/);
    if (hasLogin) return parts.filter((part) => IS_LIKE_TOKEN.test(part));
    const whole = parts.length > 2 ? [path.slice(1)] : [];
    return [...whole, ...parts].filter((part) => MAY_BE_TOKEN.test(part));
  });
}

/** Replaces the tokens with `****` in the addresses of a text. Elsewhere the same letters may be a name or a path. */
export const withoutTokens = (text: string, tokens: readonly string[] = []): string =>
  text.replace(ADDRESS, (address) =>
    tokens.reduce((rest, token) => rest.replaceAll(token, "****"), address),
  );

/** Returns a warning for each setting that has a login and is readable in the repository. */
export function loginsInClear(
  logins: readonly SettingLogin[] | undefined,
  isEncrypted: (name: string) => boolean,
): string[] {
  const settings = new Set(logins?.map(({ setting }) => setting));
  return [...settings]
    .filter((setting) => !isEncrypted(setting.replace(/\..*/, "")))
    .map((setting) => {
      const key = setting === "requirements" ? "'p2p:requirements[N]'" : `p2p:${setting}`;
      return `p2p:${setting}: has a login and is not encrypted in the stack's settings; replace it: pulumi config set --secret --path ${key}`;
    });
}
