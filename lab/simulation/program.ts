/** The package's function, with the simulated hosts of the tour or the test that has started the engine. */

import { runProgram } from "../../components/program/program";
import { remoteConnector, SOCKET_VARIABLE } from "./bridge";

export = () => runProgram(remoteConnector(process.env[SOCKET_VARIABLE] ?? ""));
