/** Configures the system's ssh client for one host, from the inventory's address, keys and jump host only. Pure. */

import { expandHome } from "../../../components/ssh/keyFile";
import { type Connection, type Jump } from "../../../hosts/plan/types";

type Place = Omit<Connection, "jump"> & {
  /** ssh finds only the certificate beside a private key by itself. */
  readonly certificateFiles?: readonly string[];
};

export interface SshFiles {
  readonly config: string;
  readonly knownHosts: string;
  /** The host has this name in both files. */
  readonly alias: string;
}

/**
 * Renders ssh's configuration and known hosts.
 * @param knownHostsFile the path at which `knownHosts` will be stored
 */
export function renderSshFiles(
  name: string,
  { jump, ...own }: Place & { readonly jump: (Place & Jump) | null },
  knownHostsFile: string,
): SshFiles {
  const alias = aliasOf(name, "host");
  const jumpAlias = jump && `jump-${aliasOf(jump.name ?? jump.host, "host")}`;
  const known = (label: string, { hostKey }: Place) => `${label} ${hostKey ?? ""}\n`;
  return {
    alias,
    knownHosts: known(alias, own) + (jump && jumpAlias ? known(jumpAlias, jump) : ""),
    config: `${section(alias, own)}${jumpAlias ? `  ProxyJump ${jumpAlias}\n` : ""}${
      jump && jumpAlias ? section(jumpAlias, jump) : ""
    }Host *
  UserKnownHostsFile ${quoted(knownHostsFile)}
  GlobalKnownHostsFile none
  StrictHostKeyChecking yes
  UpdateHostKeys no
  PasswordAuthentication no
  KbdInteractiveAuthentication no
  ConnectTimeout 10
  ServerAliveInterval 15
  LogLevel ERROR
`,
  };
}

/** Returns the host's name for ssh's messages, or a fallback, because names in the file may contain any character. */
function aliasOf(name: string, fallback: string): string {
  return /^\w[\w.-]*$/.test(name) ? name : fallback;
}

function section(alias: string, place: Place): string {
  const { host, port, user, keyPath, certificateFiles = [] } = place;
  // Without its own key a host uses the agent's, as in the program.
  const key =
    keyPath === null ? "" : `  IdentityFile ${quoted(expandHome(keyPath))}\n  IdentitiesOnly yes\n`;
  return `Host ${alias}
  HostName ${plain(host)}
  HostKeyAlias ${alias}
  Port ${port}
  User ${quoted(user)}
${key}${certificateFiles.map((file) => `  CertificateFile ${quoted(file)}\n`).join("")}`;
}

/** Escapes `%`, which starts a token in ssh_config. */
const plain = (text: string): string => text.replaceAll("%", "%%");

/** Quotes an argument. OpenSSH reads escapes since 8.7, so a backslash gets one only where it would begin one itself. */
const quoted = (text: string): string => `"${plain(text).replace(/"|\\(?=["'\\]|$)/g, "\\$&")}"`;
