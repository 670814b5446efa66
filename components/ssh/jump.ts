/** A connection through a jump host. */

import { type Duplex } from "node:stream";
import { type Client } from "ssh2";
import { type Connection } from "../../hosts/plan/types";
import { type Budget } from "./budget";
import { DialFailure, seconds } from "./failure";
import { CONNECT } from "./limits";

/**
 * @param where the jump host in messages
 * @throws DialFailure
 */
export function forward(
  client: Client,
  { host, port }: Connection,
  where: string,
  budget: Budget,
): Promise<Duplex> {
  return budget.phase<Duplex>(
    CONNECT,
    ({ resolve, reject }) => {
      let isOver = false;
      const onClose = () => reject(new DialFailure("closed", `${where} closed the connection`));
      // All hosts behind it wait on the same client.
      client.setMaxListeners(0).once("close", onClose);
      client.forwardOut("127.0.0.1", 0, host, port, (error, channel) => {
        if (isOver) channel?.destroy();
        else if (error) reject(notForwarded(error as Error & { reason?: unknown }, where));
        else {
          channel.on("error", () => undefined);
          // Unlike a socket, a channel stays half open when the host closes, and ssh2 then stops its keepalives.
          channel.once("end", () => channel.destroy());
          resolve(channel);
        }
      });
      return () => {
        isOver = true;
        client.off("close", onClose);
      };
    },
    (given) =>
      DialFailure.rejected("timed-out", `no answer through ${where} within ${seconds(given)}`),
  );
}

/**
 * Explains why a jump host did not forward. OpenSSH only gives the reason as text: `Connection refused`, `Connection
 * timed out`, `Name or service not known`.
 */
function notForwarded(error: Error & { reason?: unknown }, where: string): DialFailure {
  // RFC 4254, 5.1: 1 is "administratively prohibited".
  if (error.reason === 1) return new DialFailure("refused", `${where} does not allow forwarding`);
  if (/timed? ?out|no route|unreachable/i.test(error.message))
    return DialFailure.rejected("timed-out", `no answer through ${where}`);
  if (/name|resol/i.test(error.message))
    return new DialFailure("unresolved", `its name is unknown on ${where}`);
  return DialFailure.rejected("refused", `connection refused through ${where}`);
}
