/** Runs in a lab's network, and lends its hosts to a test. Usage: serveSsh.ts SOCKET. It ends with its standard input. */

import { sshConnector } from "../../components/host/sshConnector";
import { serveConnector } from "./bridge";

void serveConnector(sshConnector(), process.argv[2] ?? "");
process.stdin.resume().on("end", () => process.exit());
