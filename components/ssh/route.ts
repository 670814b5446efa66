/** The connection to a host's sshd: TCP and banner, through a jump host if it has one. */

import { type Duplex } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { type Connection, type Jump } from "../../hosts/plan/types";
import { type Budget } from "./budget";
import { Login, takeIdle } from "./connectionPool";
import { type DialContext } from "./dialContext";
import { DialFailure } from "./failure";
import { gatewayOf } from "./gateways";
import { type HostKey } from "./hostKey";
import { forward } from "./jump";
import { RETRY_PAUSE } from "./limits";
import { Line } from "./line";
import { login } from "./login";
import { pinnedJumpKey } from "./pins";
import { waitingOutLimits } from "./rateLimit";
import { endpointOf, noteAnswer } from "./recentAnswers";
import { leaseJump } from "./sharedJump";
import { awaitBanner, connect } from "./tcp";

export interface Arrival {
  /** The connection, whose banner has been read and put back. */
  readonly stream: Duplex;
  readonly line: Line;
}

/**
 * Connects to the host's sshd, passes the connection to `use`, and closes what is left on the line afterwards. The next
 * host behind the same gateway is dialled after that.
 *
 * @param retryTimeout milliseconds for which a limit on new connections may be waited out
 * @throws DialFailure, Untrusted (the jump host), or what `use` throws
 */
export async function withRoute<T>(
  connection: Connection,
  dialContext: DialContext,
  budget: Budget,
  use: (arrival: Arrival) => Promise<T>,
  retryTimeout?: number,
): Promise<T> {
  const { host, port, jump } = connection;
  const dial = {
    endpoint: endpointOf(connection),
    address: `${host}:${port}`,
    budget,
    retryTimeout,
  };
  return waitingOutLimits(dial, async () => {
    const line = new Line();
    try {
      if (jump)
        return await use({
          stream: await throughJump(connection, jump, dialContext, line, budget),
          line,
        });
      return await dialContext.gateways.enter(gatewayOf(connection), async () => {
        const stream = await dialContext.dials(
          () => reach(connection, dialContext, line, budget),
          budget,
        );
        return use({ stream, line });
      });
    } finally {
      line.hangUp();
    }
  });
}

/** Returns a key that is equal for connections whose logins can replace each other. */
export function loginKey({ host, port, user, keyPath, hostKey, jump }: Connection): string {
  return JSON.stringify([host, port, user, keyPath, hostKey, jump]);
}

/**
 * Makes a new login, which the caller has to release or close.
 * @throws DialFailure, Untrusted
 */
export async function newLogin(
  connection: Connection,
  pinned: HostKey,
  dialContext: DialContext,
  budget: Budget,
  retryTimeout?: number,
): Promise<Login> {
  // Unusable keys are detected before any connection, so that sshd never sees a connection without a login.
  const credential = await dialContext.credentials.get(connection.keyPath);
  const endpoint = endpointOf(connection);
  const logIn = async ({ stream, line }: Arrival): Promise<Login> => {
    const client = await dialContext.handshakes(
      () => login(stream, connection.user, pinned, credential, budget),
      budget,
    );
    line.loggedIn(client);
    noteAnswer(endpoint);
    return new Login(client, line.handOver(), endpoint, loginKey(connection));
  };
  return withRoute(connection, dialContext, budget, logIn, retryTimeout);
}

/** Connects and reads the banner. Retried once if sshd closed the connection at once. */
async function reach(
  { host, port }: Connection,
  dialContext: DialContext,
  line: Line,
  budget: Budget,
): Promise<Duplex> {
  const attempt = async () => {
    const socket = await connect(host, port, dialContext.names, budget);
    line.open(socket);
    await awaitBanner(socket, budget);
    return socket;
  };
  return attempt().catch(async (error: unknown) => {
    if (!(error instanceof DialFailure && error.mayRetry)) throw error;
    line.hangUp();
    await sleep(RETRY_PAUSE);
    return attempt();
  });
}

async function throughJump(
  connection: Connection,
  jump: Jump,
  dialContext: DialContext,
  line: Line,
  budget: Budget,
): Promise<Duplex> {
  const pinned = pinnedJumpKey(jump);
  // A mistake in the key is not one of the jump host.
  await dialContext.credentials.get(jump.keyPath);
  const hop = { ...jump, jump: null };
  const key = loginKey(hop);
  const logIn = async (): Promise<Login> => {
    const kept = await takeIdle(key, false);
    return kept && (await kept.answers) ? kept.login : newLogin(hop, pinned, dialContext, budget);
  };
  const lease = await leaseJump(key, logIn).catch((error: unknown) => {
    throw error instanceof DialFailure ? error.at(nameOf(jump)) : error;
  });
  line.onHangUp(lease.release);
  // The shared connection also carries other hosts' data, which says nothing about this one.
  let received = 0;
  budget.listenTo(() => received);
  return dialContext.dials(async () => {
    const inner = await forward(lease.login.client, connection, nameOf(jump), budget);
    line.open(inner);
    inner.on("data", (chunk: Buffer) => (received += chunk.length));
    await awaitBanner(inner, budget);
    return inner;
  }, budget);
}

function nameOf(jump: Jump): string {
  return `jump host ${jump.name ?? jump.host}`;
}
