/** Works out from a host's variables how Ansible's ssh connection reaches it. Pure. */

import { type Variables } from "./ansibleInventory";
import { resolveValue } from "./ansibleValues";
import { type ImportedHost, importedHost } from "./importedHost";
import { formatJump, jumpOf } from "./jump";
import { applyOption, keysLeftOut, type ImportedLogin, parseArguments } from "./sshOptions";
import { shellWords } from "./words";

/** Each part of a login has two variables. If both are set, the first wins. */
const KEYS = {
  host: ["ansible_ssh_host", "ansible_host"],
  port: ["ansible_ssh_port", "ansible_port"],
  user: ["ansible_ssh_user", "ansible_user"],
  key: ["ansible_ssh_private_key_file", "ansible_private_key_file"],
} as const;
const KNOWN: ReadonlySet<string> = new Set([
  ...Object.values(KEYS).flat(),
  "ansible_ssh_args",
  "ansible_ssh_common_args",
  "ansible_ssh_extra_args",
  "ansible_connection",
]);
const SSH_CONNECTION = /^(\w+\.\w+\.)?(ssh|smart|paramiko|paramiko_ssh|libssh)$/;

export interface Context {
  /** The variables of every host. */
  readonly hosts: ReadonlyMap<string, Variables>;
  /** The login at a jump host without a user. */
  readonly localUser: string | undefined;
  readonly ignored: Set<string>;
}

export function importAnsibleHost(name: string, context: Context): ImportedHost {
  const { hosts, ignored } = context;
  const variables = hosts.get(name) ?? {};
  for (const key of Object.keys(variables)) if (!KNOWN.has(key)) ignored.add(key);
  const textOf = (keys: readonly string[]): string | undefined => {
    const key = keys.find((each) => variables[each] !== undefined && variables[each] !== null);
    if (key === undefined) return undefined;
    const value = resolveValue(variables[key], name, hosts);
    if ("text" in value) return value.text || undefined;
    ignored.add(`${key} (${value.problem})`);
    return undefined;
  };

  const { login, proxySource } = readLogin(textOf, ignored);
  const connection = textOf(["ansible_connection"]) ?? "ssh";
  const isLocal = /^(ansible\.builtin\.)?local$/.test(connection);
  if (!isLocal && !SSH_CONNECTION.test(connection))
    ignored.add(`the connection of ${name} (${connection})`);
  const address = textOf(KEYS.host) ?? (isLocal ? "localhost" : name);
  const jump = jumpFor(name, login, proxySource, context);
  return importedHost(
    name,
    {
      host: login.hostname?.replaceAll("%h", address) ?? address,
      port: login.port,
      user: login.user,
      key: login.keys[0],
      jump,
    },
    ignored,
  );
}

/** Collects the login from variables and SSH arguments. `proxySource` is the variable that names the jump host. */
function readLogin(
  textOf: (keys: readonly string[]) => string | undefined,
  ignored: Set<string>,
): { login: ImportedLogin; proxySource: string } {
  const login: ImportedLogin = { keys: [] };
  let proxySource = "";
  const applyArguments = (variable: string): void => {
    const words = shellWords(textOf([variable]) ?? "");
    const { options, operands } = parseArguments(words ?? []);
    if (words === undefined || operands.length > 0) ignored.add(`${variable} (invalid arguments)`);
    for (const option of options) {
      if (!applyOption(login, option)) ignored.add(`${option.keyword} (${variable})`);
      if (login.proxy === option) proxySource = variable;
    }
  };
  // This is the order on Ansible's command line, where the first value wins.
  applyArguments("ansible_ssh_args");
  login.port ??= textOf(KEYS.port);
  login.user ??= textOf(KEYS.user);
  const keyFile = textOf(KEYS.key);
  if (keyFile !== undefined) login.keys.push(keyFile);
  applyArguments("ansible_ssh_common_args");
  applyArguments("ansible_ssh_extra_args");
  for (const remark of keysLeftOut(login)) ignored.add(remark);
  return { login, proxySource };
}

/** Returns the host's `ssh_jump`, or undefined if it has none that an inventory can express. */
function jumpFor(
  name: string,
  login: ImportedLogin,
  proxySource: string,
  { hosts, localUser, ignored }: Context,
): string | undefined {
  const jump = jumpOf(login.proxy);
  if (jump === undefined) return undefined;
  // The arguments of a group also reach the jump host itself, which would be a loop in the inventory.
  if (jump === null || formatJump(jump) === name || formatJump(jump).includes("%")) {
    ignored.add(`the jump host of ${name} (${proxySource})`);
    return undefined;
  }
  if (jump.key !== undefined && jump.key !== login.keys[0])
    ignored.add(`the key for the jump host of ${name}`);
  const isListed = hosts.has(jump.host) && jump.port === undefined;
  return formatJump({ ...jump, user: jump.user ?? (isListed ? undefined : localUser) });
}
