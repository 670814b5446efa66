/** Runs in a lab's network, and lends its hosts to a test. Usage: serveSsh.ts SOCKET. It ends with its standard input. */

import { once } from "node:events";
import { sshConnector, withConnectionPool } from "../../components/host/sshConnector";
import { serveConnector } from "../../lab/simulation/bridge";

// As in `up`, connections and their agents stay.
void withConnectionPool(async () =>
  once(await serveConnector(sshConnector(undefined, true), process.argv[2] ?? ""), "close"),
);
process.stdin.resume().on("end", () => process.exit());
