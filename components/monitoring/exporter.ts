import { onePythonFile } from "../host/onePythonFile";

/** Text of the exporter. It uses the agent's modules, so that both report the same about a host. */
export const exporterProgram = onePythonFile("The exporter", "exporter.exporter");
