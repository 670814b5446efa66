import { type Duplex } from "node:stream";
import { Client } from "ssh2";
import { createLogin, findLoginMethods, type LoginMethod } from "./auth";
import { type HostKey, parseHostKey } from "./hostKey";
import { type Endpoint } from "./inputs";
import { watchProgress } from "./progress";

/** Milliseconds between keepalives, and how many may stay unanswered. */
const KEEPALIVE_INTERVAL = 15_000;
const KEEPALIVE_MISSES = 4;

/** An endpoint with its keys parsed and its agent found, so that their errors show before the first dial. */
export interface Prepared extends Endpoint {
  readonly pinned: HostKey | undefined;
  readonly loginMethods: readonly LoginMethod[];
}

/** @throws Error for a key that cannot be read, and for an agent that does not respond */
export async function prepare(endpoint: Endpoint): Promise<Prepared> {
  const pinned = endpoint.hostKey === undefined ? undefined : parseHostKey(endpoint.hostKey);
  return { ...endpoint, pinned, loginMethods: await findLoginMethods(endpoint) };
}

/**
 * Performs the SSH handshake and login over a connected stream. Fails on another host key than the pinned one, a
 * refused login, a closed connection, or more than `patience` milliseconds of silence.
 */
export async function handshake(
  stream: Duplex,
  { user, pinned, loginMethods }: Prepared,
  patience: number,
  signal: AbortSignal,
): Promise<Client> {
  const login = createLogin(loginMethods);
  const client = new Client();
  let shown: Buffer | undefined;
  let phase = "its version";
  const stalled = watchProgress(stream, patience, () => phase);
  try {
    await new Promise<void>((resolve, reject) => {
      // Never removed: an error without a listener would end the process.
      client.on("error", reject);
      client.once("ready", resolve);
      client.once("close", () => reject(new Error("EOF")));
      // A jump host's channel may stay half open, and ssh2 no longer reads a stream that has ended.
      stream.once("end", () => stream.destroy());
      client.once("handshake", () => (phase = "the login"));
      signal.addEventListener("abort", () => reject(signal.reason), { once: true });
      signal.throwIfAborted();
      stalled.promise.catch(reject);
      client.connect({
        sock: stream,
        username: user,
        authHandler: login.handler as never,
        hostVerifier: (key: Buffer) => {
          shown = key;
          return !pinned || key.equals(pinned.bytes);
        },
        // Like the official plugin, only the pinned key's own type; for ssh-rsa that means SHA-1 signatures.
        algorithms: pinned && { serverHostKey: [pinned.type] as never },
        // ssh2's own timeout is off. The limits here depend on the phase, and tolerate a busy machine.
        readyTimeout: 0,
        keepaliveInterval: KEEPALIVE_INTERVAL,
        keepaliveCountMax: KEEPALIVE_MISSES,
      });
      stream.once("data", () => (phase = "the key exchange"));
      stalled.start();
    });
    return client;
  } catch (error) {
    closeClient(client, stream);
    if (signal.aborted) throw signal.reason;
    const isOther = pinned && shown && !shown.equals(pinned.bytes);
    const why = isOther
      ? "ssh: host key mismatch"
      : explain(error as Error, pinned, login.attempted);
    throw new Error(`ssh: handshake failed: ${why}`);
  } finally {
    stalled.stop();
  }
}

/** Closes a session, and in any case the stream below it. */
export function closeClient(client: Client, stream: Duplex): void {
  client.on("error", () => undefined);
  client.end();
  setTimeout(() => stream.destroy(), 1000).unref();
}

function explain(
  error: Error & { level?: string },
  pinned: HostKey | undefined,
  attempted: readonly string[],
): string {
  if (pinned && error.message.includes("no matching host key format")) {
    return `ssh: no common algorithm for host key; we offered: [${pinned.type}]`;
  }
  if (error.level !== "client-authentication") return error.message;
  return `ssh: unable to authenticate, attempted methods [${["none", ...attempted].join(" ")}], no supported methods remain`;
}
