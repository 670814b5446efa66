/** Parses the options of ssh, from a line of an ssh_config or from a command line. Pure. */

import { shellWord } from "../../../hosts/shellWord";
import { configWords } from "./words";

export interface SshOption {
  /** The keyword in lower case, such as `hostname`. A flag without a keyword is kept as it is, such as `-F`. */
  readonly keyword: string;
  readonly words: readonly string[];
  /** The arguments as they were written. */
  readonly text: string;
}

/** The options that say how a host is reached. */
export interface ImportedLogin {
  hostname?: string;
  port?: string;
  user?: string;
  /** ProxyJump or ProxyCommand: the first one turns the other off. */
  proxy?: SshOption;
  readonly keys: string[];
  identitiesonly?: string;
  identityagent?: string;
}

const FLAGS_WITH_VALUE = "BbcDEeFIiJLlmOoPpQRSWw";
const KEYWORD_OF_FLAG: Readonly<Record<string, string>> = {
  i: "identityfile",
  J: "proxyjump",
  l: "user",
  p: "port",
};

/** Reads `Keyword value` or `Keyword=value`. @returns undefined without a value, or if a quote is not closed */
export function parseOption(line: string): SshOption | undefined {
  const [, keyword, text = ""] = /^(\w+)(?:\s*=\s*|\s+)(.*)$/s.exec(line.trim()) ?? [];
  const words = configWords(text);
  if (keyword === undefined || words === undefined || text === "") return undefined;
  return { keyword: keyword.toLowerCase(), words, text };
}

/** Reads the arguments of ssh. The operands are the destination and the remote command. */
export function parseArguments(args: readonly string[]): {
  options: SshOption[];
  operands: string[];
} {
  const options: SshOption[] = [];
  const operands: string[] = [];
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (!word.startsWith("-") || operands.length > 1) {
      operands.push(word);
      continue;
    }
    for (let index = 1; index < word.length; index += 1) {
      const flag = word.charAt(index);
      const hasValue = FLAGS_WITH_VALUE.includes(flag);
      const text = hasValue ? word.slice(index + 1) || (rest.shift() ?? "") : "";
      const option = flag === "o" ? parseOption(text) : undefined;
      options.push(option ?? { keyword: KEYWORD_OF_FLAG[flag] ?? `-${flag}`, words: [text], text });
      if (hasValue) break;
    }
  }
  return { options, operands };
}

/**
 * Applies an option as ssh does: the first value wins, and key files add up.
 * @returns false if the option is not part of a login
 */
export function applyOption(login: ImportedLogin, option: SshOption): boolean {
  const { keyword, words } = option;
  const [value = ""] = words;
  // The inventory has no key for it, so it is only remembered for `keysLeftOut`.
  if (keyword === "identityagent") login.identityagent ??= value;
  if (keyword === "hostname" || keyword === "port" || keyword === "user") login[keyword] ??= value;
  else if (keyword === "identitiesonly") login.identitiesonly ??= value;
  else if (keyword === "proxyjump" || keyword === "proxycommand") login.proxy ??= option;
  else if (keyword !== "identityfile") return false;
  else if (value !== "none" && !login.keys.includes(value)) login.keys.push(value);
  return true;
}

/** Says how a run gets the keys of the login's IdentityAgent. It is empty if that is the usual agent, or none. */
export function agentAdvice({ identityagent = "none" }: ImportedLogin): string[] {
  if (/^(none|SSH_AUTH_SOCK|\$SSH_AUTH_SOCK|\$\{SSH_AUTH_SOCK\})$/.test(identityagent)) return [];
  // The shell has to expand the home folder and variables, so these stay outside the quotes.
  const parts = identityagent.replace(/^(~|%d)(?=\/)/, "$HOME").split(/(\$\{\w+\}|^\$\w+)/);
  const socket = parts.map((part, at) => (at % 2 === 1 || part === "" ? part : shellWord(part)));
  return [`runs ask only the usual ssh agent, so set it: export SSH_AUTH_SOCK=${socket.join("")}`];
}

/** Describes the keys that ssh would offer beside a login's first one, which alone becomes `ssh_key`. */
export function keysLeftOut(login: ImportedLogin): string[] {
  const { keys, identitiesonly = "no" } = login;
  const remarks = agentAdvice(login).map((advice) => `the keys of IdentityAgent (${advice})`);
  if (new Set(keys).size > 1)
    remarks.push("identityfile (all but the first of a host; if it needs another: change ssh_key)");
  if (keys.length > 0 && !/^(yes|true)$/i.test(identitiesonly))
    remarks.push(
      "the keys of the ssh agent (ssh offers them too but a run offers only ssh_key; if a host needs one: remove its ssh_key or name that key's .pub file)",
    );
  return remarks;
}
