import { onePythonFile } from "../../host/onePythonFile";

/** Returns the path forwarder's source as one file. */
export const forwarderProgram = onePythonFile("The path forwarder", "forwarder.main");
