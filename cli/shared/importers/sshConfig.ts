/** Imports the hosts of an ssh_config, with the values that `ssh -F FILE -G HOST` resolves. No command is run. */

import {
  type Imported,
  type ImportedHost,
  importedHost,
  isPortNumber,
  MAX_HOSTS,
  tooManyHosts,
} from "./importedHost";
import { formatJump, type JumpHost, jumpOf } from "./jump";
import { parseSshConfig, type ConfigSection } from "./sshConfigFile";
import { applyOption, keysLeftOut, type ImportedLogin, type SshOption } from "./sshOptions";
import { criteriaOf, matchesList, resolveHost, type Resolver } from "./sshResolve";

type Tokens = Readonly<Record<string, string | undefined>>;

/**
 * Imports every host that the file names.
 * @param localUser the login of a host without `User`
 * @throws Error naming the first invalid line
 */
export function importSshConfig(text: string, localUser?: string): Imported {
  const ignored = new Set<string>();
  const sections = parseSshConfig(text, ignored);
  const all = flatten(sections);
  const hasFinal = all.some(
    ({ header }) =>
      header?.keyword === "match" && criteriaOf(header).some(({ name }) => name === "final"),
  );
  const resolver: Resolver = { sections, localUser, hasFinal, ignored };
  const names = new Set(all.flatMap(patternsOf).filter((pattern) => !/[*?!]/.test(pattern)));
  if (names.size > MAX_HOSTS) throw tooManyHosts();
  const hosts = [...names].map((name) => hostOf(name, names, resolver));
  for (const entry of shadowedEntries(all, hosts)) ignored.add(entry);

  for (const option of allOptions(sections))
    if (!applyOption({ keys: [] }, option)) ignored.add(option.keyword);
  for (const pattern of new Set(all.flatMap(patternsOf))) {
    if (pattern === "*" || pattern.startsWith("!") || names.has(pattern)) continue;
    if (![...names].some((name) => matchesList(name, [pattern])))
      ignored.add(`host ${pattern} (a pattern that matches no named host)`);
  }
  return { hosts, ignored: [...ignored].sort() };
}

/** Names each later `Host` block that gives a host another address or port. ssh takes the first value that it finds. */
function shadowedEntries(all: readonly ConfigSection[], hosts: readonly ImportedHost[]): string[] {
  const byName = new Map(hosts.map((host) => [host.name, host]));
  return all.flatMap(({ header, entries }) => {
    const valueOf = (keyword: string): string | undefined =>
      entries.flatMap((one) =>
        !Array.isArray(one) && one.keyword === keyword ? one.words : [],
      )[0];
    const [address, port] = [valueOf("hostname"), valueOf("port")];
    // A block for several names, without an address, has their defaults.
    const isEntry =
      header?.keyword === "host" && (address !== undefined || header.words.length === 1);
    return (isEntry ? header.words : []).flatMap((name) => {
      const host = byName.get(name);
      if (!host) return [];
      const isOtherAddress =
        address?.includes("%") === false && address.toLowerCase() !== host.ssh_host.toLowerCase();
      const isOtherPort = isPortNumber(Number(port)) && Number(port) !== (host.ssh_port ?? 22);
      if (!isOtherAddress && !isOtherPort) return [];
      const place = `${address ?? name}${port === undefined ? "" : ` port ${port}`}`;
      return [`${place} (an earlier block decides for ${name})`];
    });
  });
}

/** Returns the options of all sections, whichever hosts they are for. */
export function allOptions(sections: readonly ConfigSection[]): SshOption[] {
  return flatten(sections).flatMap(({ entries }) =>
    entries.flatMap((entry) => (Array.isArray(entry) ? [] : entry)),
  );
}

function flatten(sections: readonly ConfigSection[]): ConfigSection[] {
  return sections.flatMap((section) => [
    section,
    ...section.entries.flatMap((entry) => (Array.isArray(entry) ? flatten(entry) : [])),
  ]);
}

/** Returns the names that a section defines. `Match` defines one only by giving it an address. */
function patternsOf({ header, entries }: ConfigSection): readonly string[] {
  if (header?.keyword !== "match") return header?.words ?? [];
  if (!entries.some((entry) => !Array.isArray(entry) && entry.keyword === "hostname")) return [];
  return criteriaOf(header)
    .filter(({ name, negated }) => !negated && (name === "host" || name === "originalhost"))
    .flatMap(({ patterns }) => patterns);
}

function hostOf(name: string, names: ReadonlySet<string>, resolver: Resolver): ImportedHost {
  const { localUser, ignored } = resolver;
  const login = resolveHost(name, resolver);
  const tokens = tokensOf(name, login, localUser);
  const expanded = (what: string, value: string | undefined): string | undefined => {
    const result = value === undefined ? undefined : expandTokens(value, tokens);
    if (result === null) ignored.add(`the ${what} of ${name} (an unknown token or variable)`);
    return result ?? undefined;
  };
  const key = expanded("key", login.keys[0]);
  for (const remark of keysLeftOut(login)) ignored.add(remark);

  const written = jumpOf(login.proxy);
  const jump = written && jumpAddress(written, { name, key, tokens }, names, resolver);
  if (jump === null) ignored.add(`the jump host of ${name} (proxyjump, proxycommand)`);
  return importedHost(
    name,
    {
      host: login.hostname,
      port: login.port,
      user: expanded("user", login.user) ?? localUser,
      key,
      jump: jump ?? undefined,
    },
    ignored,
  );
}

/**
 * Returns the value for `ssh_jump`. ssh looks the jump host up in the same file. The inventory does so only for a bare
 * name, so any other is resolved here.
 * @returns null if the inventory cannot represent it
 */
function jumpAddress(
  written: JumpHost,
  target: { readonly name: string; readonly key: string | undefined; readonly tokens: Tokens },
  names: ReadonlySet<string>,
  resolver: Resolver,
): string | null {
  const host = expandTokens(written.host, target.tokens);
  const user = written.user && expandTokens(written.user, target.tokens);
  if (host === null || user === null || host === target.name) return null;
  const own = resolveHost(host, resolver);
  const ownUser = own.user ?? resolver.localUser;
  const isListed =
    names.has(host) &&
    (user ?? ownUser) === ownUser &&
    (written.port === undefined || written.port === (own.port ?? "22"));
  const ownJump = jumpOf(own.proxy);
  if (ownJump !== undefined && ownJump?.host !== host) {
    if (!isListed) return null;
    resolver.ignored.add(`the second jump host of ${target.name} (${host} has one itself)`);
  }
  // A listed jump host is reached with its own key, any other with that of the target.
  const key = written.key ?? own.keys[0];
  if (key !== undefined && key !== (isListed ? own.keys[0] : target.key))
    resolver.ignored.add(`the key for the jump host of ${target.name}`);
  if (isListed) return host;
  return formatJump({ host: own.hostname, user: user ?? ownUser, port: written.port ?? own.port });
}

function tokensOf(name: string, login: ImportedLogin, localUser: string | undefined): Tokens {
  return {
    "%%": "%",
    // The inventory is shared, so the home folder is not spelled out.
    "%d": "~",
    "${HOME}": "~",
    "%h": login.hostname,
    "%n": name,
    "%p": login.port ?? "22",
    "%r": login.user ?? localUser,
    "%u": localUser,
  };
}

/** Replaces tokens such as `%h`, and environment variables. @returns null if one is unknown */
function expandTokens(text: string, tokens: Tokens): string | null {
  const parts = text
    .split(/(%.|\$\{\w+\})/)
    .map((part, index) =>
      index % 2 === 0 ? part : (tokens[part] ?? process.env[part.slice(2, -1)]),
    );
  return parts.includes(undefined) ? null : parts.join("");
}
