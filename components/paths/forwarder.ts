import { onePythonFile } from "../host/onePythonFile";

/** Text of the forwarder. */
export const forwarderProgram = onePythonFile("The path forwarder", "forwarder.main");
