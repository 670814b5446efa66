/** Connects to one host with the system's ssh client, which supports terminals, agents and jump hosts. */

import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { boundToLogin } from "../../../components/host/operatorText";
import { Credentials } from "../../../components/ssh/credentials";
import { foreground } from "../terminal/foreground";
import { UsageError } from "../terminal/usageError";
import { type RemoteOutput } from "./hostOutput";
import { renderSshFiles } from "./sshConfig";
import { type Target } from "./target";

/**
 * Logs in with ssh.
 * @param command for the login shell; undefined for a login
 * @param output takes what the command prints, which then has no terminal
 * @returns the command's exit code; 255 if ssh itself failed
 */
export async function runSsh(
  { name, connection }: Target,
  command: string | undefined,
  output?: RemoteOutput,
): Promise<number> {
  const { jump } = connection;
  using folder = mkdtempDisposableSync(join(tmpdir(), "fleet-ssh-"));
  try {
    const route = {
      ...(await withUsableKey(connection, join(folder.path, "host"))),
      jump: jump && (await withUsableKey(jump, join(folder.path, "jump"))),
    };
    const [configFile, knownHostsFile] = [
      join(folder.path, "config"),
      join(folder.path, "known_hosts"),
    ];
    const { alias, config, knownHosts } = renderSshFiles(name, route, knownHostsFile);
    writeFileSync(configFile, config, { mode: 0o600 });
    writeFileSync(knownHostsFile, knownHosts, { mode: 0o600 });
    const words = wordsFor(alias, command, output !== undefined);
    const print = output?.add.bind(output);
    return await foreground(["ssh", "-F", configFile, ...words], { print });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new UsageError("there is no ssh client here", "install one: apt install openssh-client");
  }
}

/**
 * Drops a key file that does not say which of the agent's keys is meant: with it, ssh would offer none of them. For a
 * key of the agent, it writes the certificates to files, because ssh offers only those that its configuration names.
 * @param prefix of the paths of these files
 */
async function withUsableKey<T extends { readonly keyPath: string | null }>(
  hop: T,
  prefix: string,
): Promise<T & { readonly certificateFiles?: readonly string[] }> {
  if (hop.keyPath === null) return hop;
  const credentials = new Credentials();
  // ssh reports an unusable key itself, and can ask for a passphrase.
  const credential = await credentials.get(hop.keyPath).catch(() => undefined);
  await credentials.close();
  if (credential?.kind !== "agent") return hop;
  if (!credential.isPicked) return { ...hop, keyPath: null };
  const certificateFiles = credential.certified.map(({ certificate: { type, bytes } }, index) => {
    const file = `${prefix}-${index}-cert.pub`;
    writeFileSync(file, `${type} ${bytes.toString("base64")}\n`, { mode: 0o600 });
    return file;
  });
  return { ...hop, certificateFiles };
}

function wordsFor(alias: string, command: string | undefined, isPiped: boolean): string[] {
  if (command === undefined) return [alias];
  // With a terminal, the remote command ends with the session. Without one, it is bound to the session here.
  const hasTerminal = !isPiped && process.stdin.isTTY && process.stdout.isTTY;
  return hasTerminal ? ["-t", alias, command] : ["-T", alias, boundToLogin(command)];
}
