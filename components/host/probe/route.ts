/** The connection to a host's sshd: TCP and banner, through a jump host if it has one. */

import { setTimeout as sleep } from "node:timers/promises";
import { type Duplex } from "node:stream";
import { type Client } from "ssh2";
import { type Connection, type Jump } from "../../../hosts/plan/types";
import { type Budget } from "./budget";
import { DialFailure } from "./failure";
import { gatewayOf } from "./gateways";
import { forward } from "./jump";
import { RETRY_PAUSE } from "./limits";
import { login } from "./login";
import { pinnedJumpKey } from "./pins";
import { type DialContext } from "./dialContext";
import { awaitBanner, connect } from "./tcp";

/** Streams and clients of one host, which are closed together. */
export class Line {
  readonly #parts: { readonly stream: Duplex; client?: Client }[] = [];

  open(stream: Duplex): void {
    this.#parts.push({ stream });
  }

  /** `client` uses the stream that was opened last. */
  loggedIn(client: Client): void {
    const last = this.#parts.at(-1);
    if (last) last.client = client;
  }

  /** Ends the SSH session if there is one, and closes everything. */
  hangUp(): void {
    for (const { stream, client } of this.#parts.splice(0).reverse()) {
      client?.end();
      stream.destroy();
    }
  }
}

export interface Arrival {
  /** The banner has been read and put back. */
  readonly stream: Duplex;
  readonly line: Line;
  /** Allows the next host behind the same gateway to be dialled. */
  readonly endTurn: () => void;
}

/**
 * Connects to the host's sshd, passes the connection to `use`, and closes everything afterwards.
 *
 * @throws DialFailure, Untrusted (the jump host), or what `use` throws
 */
export async function withRoute<T>(
  connection: Connection,
  board: DialContext,
  budget: Budget,
  use: (arrival: Arrival) => Promise<T>,
): Promise<T> {
  const { jump } = connection;
  // Mistakes in the inventory or the key are reported before any connection.
  if (jump) {
    pinnedJumpKey(jump);
    await board.credentials.get(jump.keyPath);
  }
  const line = new Line();
  const travel = async (first: Duplex, endTurn: () => void) => {
    const stream = jump ? await throughJump(connection, jump, first, board, line, budget) : first;
    return use({ stream, line, endTurn });
  };
  try {
    return await new Promise<T>((resolve, reject) => {
      void board.gateways.enter(gatewayOf(connection), () => {
        // The gateway is free after the login, while the session continues.
        return new Promise<void>((endTurn) => {
          board
            .dials(() => reach(connection, board, line, budget), budget)
            .then((first) => travel(first, endTurn))
            .then(resolve, reject)
            .finally(endTurn);
        });
      });
    });
  } finally {
    line.hangUp();
  }
}

/** Connects and reads the banner. Retried once if sshd closed the connection at once. */
async function reach(
  { jump, ...own }: Connection,
  board: DialContext,
  line: Line,
  budget: Budget,
): Promise<Duplex> {
  const { host, port } = jump ?? own;
  const attempt = async () => {
    const socket = await connect(host, port, board.names, budget);
    line.open(socket);
    await awaitBanner(socket, budget);
    return socket;
  };
  try {
    return await attempt().catch(async (error: unknown) => {
      if (!(error instanceof DialFailure && error.mayRetry)) throw error;
      line.hangUp();
      await sleep(RETRY_PAUSE);
      return attempt();
    });
  } catch (error) {
    throw jump ? placed(error, jump) : error;
  }
}

async function throughJump(
  connection: Connection,
  jump: Jump,
  first: Duplex,
  board: DialContext,
  line: Line,
  budget: Budget,
): Promise<Duplex> {
  const credential = await board.credentials.get(jump.keyPath);
  const key = pinnedJumpKey(jump);
  const client = await board
    .handshakes(() => login(first, jump.user, key, credential, budget), budget)
    .catch((error: unknown) => {
      throw placed(error, jump);
    });
  line.loggedIn(client);
  const inner = await forward(client, connection, nameOf(jump), budget);
  line.open(inner);
  await awaitBanner(inner, budget);
  return inner;
}

function nameOf(jump: Jump): string {
  return `jump host ${jump.name ?? jump.host}`;
}

function placed(error: unknown, jump: Jump): unknown {
  return error instanceof DialFailure ? error.at(nameOf(jump)) : error;
}
