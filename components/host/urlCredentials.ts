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
