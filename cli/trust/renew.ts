/**
 * Creates new SSH host keys on a machine that has another one's, for example because its disk was copied. The
 * connection is authenticated with the old key, and the machine restores it unless a login with the new one succeeds.
 */

import { setTimeout } from "node:timers/promises";
import { type Stream } from "../../components/host/connector";
import { keepHostKeysText, renewHostKeysText } from "../../components/host/operatorText";
import { sshConnector } from "../../components/host/sshConnector";
import { singleLine } from "../../components/shared/untrusted";
import { fingerprint, parseHostKey } from "../../components/ssh/hostKey";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { recordHostKeys } from "../shared/hostKeys/record";
import { readInventory } from "../shared/inventory/inventoryFile";
import { findTarget, type InventoryOptions, type Target } from "../shared/remote/target";
import { loadStackContext } from "../shared/stack/settings";
import { UsageError } from "../shared/terminal/usageError";

/** A command may take this many milliseconds. The host waits for two minutes. */
const TIMEOUT_MS = 60_000;
const TRIES = 10;

export async function renewHostKeys(name: string, options: InventoryOptions): Promise<void> {
  const target = findTarget(name, options);
  if (!target) return;
  const { file } = loadStackContext(options.file, options);
  const text = readInventory(file);
  const withKey = (key: string): string => {
    const { text: after, refused } = recordHostKeys(
      text,
      new Map([[name, { key, replace: true }]]),
    );
    const reason = refused.get(name);
    if (reason !== undefined) throw new UsageError(`${file}: ${name}: ${reason}`);
    return after;
  };
  // Checks first that the new key could be recorded; otherwise the host is not changed.
  withKey("ssh-ed25519 AAAA");
  const printed = await ask(target, renewHostKeysText());
  for (const [, kept = ""] of printed.matchAll(/^not renewed: (.*)/gm))
    process.stderr.write(
      `warning: ${name}: sshd may still offer the old key ${singleLine(kept)}; replace or delete that file, and reload sshd\n`,
    );
  const key = bestOf(printed, name);
  const after = withKey(key);
  replaceFile(file, text, after);
  try {
    await ask(
      { ...target, connection: { ...target.connection, hostKey: key } },
      keepHostKeysText(),
    );
  } catch (error) {
    replaceFile(file, after, text);
    throw new Error(
      `${(error as Error).message}; ${file} is unchanged, and the host restores its old keys within two minutes`,
    );
  }
  const parsed = parseHostKey(key);
  const shown = parsed ? `${parsed.type} ${fingerprint(parsed)}` : key;
  process.stdout.write(
    `${name}: has new host keys, recorded in ${file}: ${shown}\n` +
      "Commit the file: other checkouts still pin the old key, and refuse the host until they get this change.\n",
  );
}

/**
 * Runs a command on the host, and returns its output.
 * @throws Error if it fails
 */
async function ask(target: Target, command: string): Promise<string> {
  const connector = sshConnector(1);
  try {
    for (let triesLeft = TRIES; ; triesLeft -= 1) {
      const chunks: Record<Stream, Buffer[]> = { stdout: [], stderr: [] };
      const said = (stream: Stream): string => Buffer.concat(chunks[stream]).toString();
      const onData = (stream: Stream, chunk: Buffer) => chunks[stream].push(chunk);
      const exit = await connector.stream(target.connection, {
        command,
        timeout: TIMEOUT_MS,
        onData,
      });
      if (exit.outcome === "ok") return said("stdout");
      // sshd restarts to read its keys.
      if (exit.outcome !== "unreachable" || triesLeft === 0)
        throw new Error(
          `${target.name}: ${exit.reason ?? ""} ${singleLine(said("stderr")).slice(0, 1000)}`.trim(),
        );
      await setTimeout(1000);
    }
  } finally {
    await connector.close();
  }
}

/** Picks the Ed25519 key, or else the ECDSA one. It never picks RSA, which the official plugin cannot use. */
function bestOf(printed: string, name: string): string {
  for (const kind of [/^ssh-ed25519 [\w+/=]+/m, /^ecdsa-sha2-\w+ [\w+/=]+/m]) {
    const key = kind.exec(printed)?.[0];
    if (key !== undefined) return key;
  }
  throw new Error(`${name}: has neither an Ed25519 nor an ECDSA host key; it restores its keys`);
}
