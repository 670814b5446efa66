/** Has the command with which a new project creates its stack. */

import { commandLine } from "../../../components/fleet/next/commandLine";

/** Returns the command that creates the stack with its random secrets. */
export function secretsCommandLine(stack: string): string {
  return commandLine({ stack }, "secrets", "--create-stack");
}
