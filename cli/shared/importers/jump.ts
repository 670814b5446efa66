/** Reads the jump host from ProxyJump or ProxyCommand. Pure. */

import { applyOption, type ImportedLogin, parseArguments, type SshOption } from "./sshOptions";
import { commandWords } from "./words";

export interface JumpHost {
  readonly host: string;
  readonly user?: string;
  readonly port?: string;
  /** The inventory has no key for it, unless the jump host is one of its hosts. */
  readonly key?: string;
}

const DESTINATION = /^(?:ssh:\/\/)?(?:(.+)@)?(?:\[([^\]]+)\]|([^:@\s]+))(?::(\d+))?$/;

/** Returns the jump host, undefined without one, or null if the inventory cannot represent it, as with several. */
export function jumpOf(proxy: SshOption | undefined): JumpHost | null | undefined {
  const [first = "none"] = proxy?.words ?? [];
  if (proxy === undefined || first.toLowerCase() === "none") return undefined;
  if (proxy.keyword === "proxycommand") return jumpOfCommand(proxy.text);
  // In ProxyJump alone, ssh takes a `#` within a word for the start of a comment.
  const [hosts = ""] = first.split("#");
  return hosts.includes(",") ? null : parseDestination(hosts);
}

/** Returns the value for `ssh_jump`. */
export function formatJump({ host, user, port }: JumpHost): string {
  const address = host.includes(":") ? `[${host}]` : host;
  return `${user === undefined ? "" : `${user}@`}${address}${port === undefined ? "" : `:${port}`}`;
}

function parseDestination(text: string): JumpHost | null {
  const [, user, bracketed, plain, port] = DESTINATION.exec(text) ?? [];
  const host = bracketed ?? plain;
  return host === undefined ? null : { host, user, port };
}

/** `ssh -W %h:%p bastion` and `ssh bastion nc %h %p` name a jump host; any other command does not. */
function jumpOfCommand(command: string): JumpHost | null {
  const [program = "", ...args] = commandWords(command.replace(/^exec\s+/, "")) ?? [];
  if (!/(^|\/)ssh$/.test(program)) return null;
  const { options, operands } = parseArguments(args);
  const [destination = "", ...remote] = operands;
  const forwards =
    options.some(({ keyword, text }) => keyword === "-W" && /^(%h|\[%h\]):%p$/.test(text)) ||
    /^(exec )?(nc|ncat|netcat)( -[qw] ?\d+)* %h %p( 2> ?\/dev\/null)?$/.test(remote.join(" "));
  const login: ImportedLogin = { keys: [] };
  for (const option of options) applyOption(login, option);
  const jump = parseDestination(destination);
  const hasOwnConfig = options.some(({ keyword }) => keyword === "-F");
  if (!forwards || jump === null || hasOwnConfig || jumpOf(login.proxy) !== undefined) return null;
  return {
    host: login.hostname ?? jump.host,
    user: login.user ?? jump.user,
    port: login.port ?? jump.port,
    key: login.keys[0],
  };
}
