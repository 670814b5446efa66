/** The package's function and component, with the simulated hosts of the tour or the test that has started the engine. */

import { Fleet } from "../../components/program/component";
import { runProgram } from "../../components/program/program";
import { remoteConnector, SOCKET_VARIABLE } from "./bridge";

const connector = () => remoteConnector(process.env[SOCKET_VARIABLE] ?? "");

class SimulatedFleet extends Fleet {
  constructor(...[name, args, opts]: ConstructorParameters<typeof Fleet>) {
    super(name, args, opts, connector());
  }
}

export = Object.assign(() => runProgram(connector()), { Fleet: SimulatedFleet });
