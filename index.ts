/**
 * Entry point of the package: the Pulumi program, and the component `Fleet` that it wraps.
 *
 * README.md has a map of what the program declares, and ARCHITECTURE.md follows a run from here to a host.
 */

import { Fleet } from "./components/program/component";
import { runProgram } from "./components/program/program";

export = Object.assign(() => runProgram(), { Fleet });
