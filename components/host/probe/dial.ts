/** One login over SSH: TCP, banner, key exchange, login; through a jump host, twice. */

import { type Client } from "ssh2";
import { type Connection } from "../../../hosts/plan/types";
import { type Budget } from "./budget";
import { login } from "./login";
import { pinnedKey } from "./pins";
import { withRoute } from "./route";
import { type DialContext } from "./dialContext";

export { makeDialContext, type DialContext } from "./dialContext";

/**
 * Logs in, passes the client to `use`, and closes everything afterwards. The next host behind the same gateway can be
 * dialled after the login.
 *
 * @throws DialFailure, Untrusted, or what `use` throws
 */
export async function withLogin<T>(
  connection: Connection,
  board: DialContext,
  budget: Budget,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const key = pinnedKey(connection);
  // Unusable keys are detected before any connection, so that sshd never sees a connection without a login.
  const credential = await board.credentials.get(connection.keyPath);
  return withRoute(connection, board, budget, async ({ stream, line, endTurn }) => {
    const client = await board.handshakes(
      () => login(stream, connection.user, key, credential, budget),
      budget,
    );
    line.loggedIn(client);
    endTurn();
    return use(client);
  });
}
