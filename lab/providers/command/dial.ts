import { connect, type Socket } from "node:net";
import { type Duplex } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client } from "ssh2";
import { type Logger } from "../kit";
import { dialError } from "./goText";
import { closeClient, handshake, prepare, type Prepared } from "./handshake";
import { type Connection, type Endpoint, withDefaults } from "./inputs";

/** Pauses between dials in milliseconds, as in the official plugin. */
const BACKOFF = { first: 100, factor: 1.5, longest: 5000 };

/** Shortest limit of silence during the handshake, in milliseconds: name lookups and a busy machine take time. */
const MIN_PATIENCE = 5000;
/** Limit of silence where perDialTimeout is 0 ("no maximum"), so that a dial always ends. */
const DEFAULT_PATIENCE = 60_000;

/** A logged-in connection. */
export interface Session {
  readonly client: Client;
  /** Closes everything that was opened for it. May be called twice. */
  close(): void;
}

/**
 * Dials a host, through its proxy if it has one, until the login succeeds or too many dials have failed. A limit of n
 * allows n + 1 dials. A refused login and a wrong host key count as failures too.
 */
export async function dial(
  connection: Connection,
  signal: AbortSignal,
  log: Logger,
): Promise<Session> {
  const target = await prepare(withDefaults(connection));
  if (!connection.proxy) {
    return retrying("Dial", target, signal, log, async () =>
      login(await openSocket(target, signal), target, signal),
    );
  }
  try {
    return await dialThrough(withDefaults(connection.proxy), target, signal, log);
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    throw new Error(`proxy: ${(error as Error).message}`);
  }
}

async function dialThrough(
  endpoint: Endpoint,
  target: Prepared,
  signal: AbortSignal,
  log: Logger,
): Promise<Session> {
  const proxy = await prepare(endpoint);
  const outer = await retrying("Dial proxy", proxy, signal, log, async () =>
    login(await openSocket(proxy, signal), proxy, signal),
  );
  try {
    const channel = await retrying("Dial from proxy", target, signal, log, () =>
      forward(outer.client, target, signal),
    );
    let isUsed = false;
    const inner = await retrying("Dial", target, signal, log, async () => {
      // Like the official plugin, which opens no second channel: after one failed handshake all others fail.
      if (isUsed) throw new Error("ssh: handshake failed: EOF");
      isUsed = true;
      return login(channel, target, signal);
    });
    return {
      client: inner.client,
      close() {
        inner.close();
        outer.close();
      },
    };
  } catch (error) {
    outer.close();
    throw error;
  }
}

async function retrying<T>(
  what: string,
  { dialErrorLimit: limit }: Endpoint,
  signal: AbortSignal,
  log: Logger,
  attempt: () => Promise<T>,
): Promise<T> {
  let pause = BACKOFF.first;
  for (let dials = 1; ; dials++) {
    signal.throwIfAborted();
    try {
      return await attempt();
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      if (limit >= 0 && dials > limit) {
        throw new Error(`after ${dials - 1} failed attempts: ${(error as Error).message}`);
      }
      log.status("info", `${what} ${dials}/${limit < 0 ? "inf" : limit} failed: retrying`);
    }
    await sleep(pause, undefined, { signal });
    pause = Math.min(pause * BACKOFF.factor, BACKOFF.longest);
  }
}

async function login(stream: Duplex, endpoint: Prepared, signal: AbortSignal): Promise<Session> {
  try {
    const client = await handshake(stream, endpoint, patienceOf(endpoint), signal);
    return { client, close: () => closeClient(client, stream) };
  } catch (error) {
    stream.destroy();
    throw error;
  }
}

/** Milliseconds of silence that end a handshake. */
function patienceOf({ perDialTimeout }: Endpoint): number {
  return perDialTimeout > 0 ? Math.max(perDialTimeout * 1000, MIN_PATIENCE) : DEFAULT_PATIENCE;
}

function openSocket(endpoint: Endpoint, signal: AbortSignal): Promise<Socket> {
  const { host, port, perDialTimeout } = endpoint;
  const address = addressOf(endpoint);
  return settle<Socket>(
    signal,
    perDialTimeout,
    `dial tcp ${address}: i/o timeout`,
    (done, fail) => {
      const socket = connect({ host, port, noDelay: true, autoSelectFamilyAttemptTimeout: 1000 });
      socket.on("error", (error) => fail(dialError(address, error)));
      socket.once("connect", () => done(socket));
      return () => socket.destroy();
    },
  );
}

function forward(proxy: Client, endpoint: Endpoint, signal: AbortSignal): Promise<Duplex> {
  const { host, port, perDialTimeout } = endpoint;
  const late = `dial tcp ${addressOf(endpoint)}: i/o timeout`;
  return settle<Duplex>(signal, perDialTimeout, late, (done, fail) => {
    let dropped = false;
    const closed = () => fail(new Error("the connection to the proxy was lost"));
    proxy.once("close", closed);
    try {
      proxy.forwardOut("127.0.0.1", 0, host, port, (error, channel) => {
        proxy.off("close", closed);
        if (error) fail(new Error(`ssh: rejected: connect failed (${error.message})`));
        else if (dropped) channel.destroy();
        else done(channel);
      });
    } catch {
      closed();
    }
    return () => {
      dropped = true;
    };
  });
}

/**
 * Opens a stream, limited by a signal and a deadline (seconds, 0 for none). `start` returns a function that cancels it.
 */
async function settle<T>(
  signal: AbortSignal,
  timeout: number,
  late: string,
  start: (done: (result: T) => void, fail: (error: Error) => void) => () => void,
): Promise<T> {
  signal.throwIfAborted();
  let undo: () => void = () => undefined;
  let timer: NodeJS.Timeout | undefined;
  let onAbort: () => void = () => undefined;
  try {
    return await new Promise<T>((resolve, reject) => {
      undo = start(resolve, reject);
      onAbort = () => reject(signal.reason as Error);
      signal.addEventListener("abort", onAbort, { once: true });
      // Handles pending network events before the timeout: this process itself may have been delayed.
      const onTime = () => setImmediate(() => reject(new Error(late)));
      if (timeout > 0) timer = setTimeout(onTime, timeout * 1000);
    });
  } catch (error) {
    undo();
    throw error;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", onAbort);
  }
}

function addressOf({ host, port }: Endpoint): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
