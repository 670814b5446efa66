/** Resolves one host name against an ssh_config, as `ssh -G` does, but without running a command. Pure. */

import { type ConfigSection } from "./sshConfigFile";
import { applyOption, type ImportedLogin, type SshOption } from "./sshOptions";

export interface Resolver {
  readonly sections: readonly ConfigSection[];
  readonly localUser: string | undefined;
  /** Some `Match` line says `final`, which makes ssh read the file a second time. */
  readonly hasFinal: boolean;
  /** Gets the criteria of `Match` that cannot be decided here. */
  readonly ignored: Set<string>;
}

export interface Criterion {
  readonly name: string;
  readonly negated: boolean;
  readonly patterns: readonly string[];
}

interface Pass {
  /** The name as it is given to ssh. */
  readonly original: string;
  /** What `Host` lines are compared with: in the final pass, the resolved name. */
  readonly host: string;
  readonly isFinal: boolean;
}

interface State extends ImportedLogin {
  tag?: string;
  canonicalizehostname?: string;
}

export function resolveHost(
  name: string,
  resolver: Resolver,
): ImportedLogin & { hostname: string } {
  const state: State = { keys: [] };
  applySections(resolver.sections, state, { original: name, host: name, isFinal: false }, resolver);
  const hostname = hostnameOf(state, name);
  state.hostname = hostname;
  if (resolver.hasFinal || /^(yes|true|always)$/i.test(state.canonicalizehostname ?? ""))
    applySections(
      resolver.sections,
      state,
      { original: name, host: hostname, isFinal: true },
      resolver,
    );
  return { ...state, hostname };
}

function hostnameOf({ hostname = "%h" }: ImportedLogin, name: string): string {
  const expanded = hostname.replace(/%[h%]/g, (token) => (token === "%h" ? name : "%"));
  // The zone of an IPv6 address is an interface's name, whose case matters.
  return expanded.includes("%") ? expanded : expanded.toLowerCase();
}

function applySections(
  sections: readonly ConfigSection[],
  state: State,
  pass: Pass,
  resolver: Resolver,
): void {
  for (const { header, entries } of sections) {
    if (header && !applies(header, state, pass, resolver)) continue;
    for (const entry of entries) {
      if (Array.isArray(entry)) applySections(entry, state, pass, resolver);
      else if (entry.keyword === "tag" || entry.keyword === "canonicalizehostname")
        state[entry.keyword] ??= entry.words[0];
      else applyOption(state, entry);
    }
  }
}

function applies(header: SshOption, state: State, pass: Pass, resolver: Resolver): boolean {
  if (header.keyword === "host") return matchesList(pass.host, header.words);
  const results = criteriaOf(header).map((criterion) => {
    const result = meets(criterion, state, pass, resolver.localUser);
    return { name: criterion.name, result: result === null ? null : result !== criterion.negated };
  });
  if (results.some(({ result }) => result === false)) return false;
  const undecided = results.filter(({ result }) => result === null);
  for (const { name } of undecided) resolver.ignored.add(`match ${name}`);
  return undecided.length === 0;
}

/** Returns whether a criterion is met, or null if that depends on a command, the network or the session. */
function meets(
  { name, patterns }: Criterion,
  state: State,
  { original, host, isFinal }: Pass,
  localUser = "",
): boolean | null {
  const matchesHost = (text: string): boolean =>
    matchesList(
      text.toLowerCase(),
      patterns.map((pattern) => pattern.toLowerCase()),
    );
  switch (name) {
    case "all":
      return true;
    case "canonical":
    case "final":
      return isFinal;
    case "host":
      return matchesHost(isFinal ? host : hostnameOf(state, original));
    case "originalhost":
      return matchesHost(original);
    case "user":
      return matchesList(state.user ?? localUser, patterns);
    case "localuser":
      return matchesList(localUser, patterns);
    case "tagged":
      return matchesList(state.tag ?? "", patterns);
    default:
      return null;
  }
}

/** Parses the criteria of a `Match` line. */
export function criteriaOf({ words }: SshOption): Criterion[] {
  const criteria: Criterion[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, not, written = "", attached] = /^(!?)([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    const name = written.toLowerCase();
    const value = /^(all|canonical|final)$/.test(name) ? "" : (attached ?? rest.shift() ?? "");
    criteria.push({ name, negated: not === "!", patterns: value.split(",") });
  }
  return criteria;
}

/** Returns whether a pattern matches, and no negated one does. */
export function matchesList(text: string, patterns: readonly string[]): boolean {
  let found = false;
  for (const pattern of patterns) {
    if (!pattern.startsWith("!")) found ||= matches(text, pattern);
    else if (matches(text, pattern.slice(1))) return false;
  }
  return found;
}

function matches(text: string, pattern: string): boolean {
  if (!pattern.includes("*") && !pattern.includes("?")) return text === pattern;
  const source = pattern.replace(/\*+|\W/g, (part) =>
    part.startsWith("*") ? ".*" : part === "?" ? "." : `\\${part}`,
  );
  return new RegExp(`^${source}$`).test(text);
}
