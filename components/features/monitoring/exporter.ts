import { onePythonFile } from "../../host/onePythonFile";

/** Returns the exporter's source. It uses the agent's modules, so that both report the same about a host. */
export const exporterProgram = onePythonFile("The exporter", "exporter.exporter");
