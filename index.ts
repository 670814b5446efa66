/** Entry point of the package: the Pulumi program, and the component that it wraps. */

import { Fleet } from "./components/program/component";
import { runProgram } from "./components/program/program";

export = Object.assign(() => runProgram(), { Fleet });
