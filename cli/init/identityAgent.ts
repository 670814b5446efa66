/** Warns an operator whose keys are in a password manager, because runs do not read ~/.ssh/config. */

import { readFileSync } from "node:fs";
import { expandHome } from "../../components/ssh/keyFile";
import { allOptions } from "../shared/importers/sshConfig";
import { parseSshConfig } from "../shared/importers/sshConfigFile";
import { agentAdvice } from "../shared/importers/sshOptions";

const CONFIG = "~/.ssh/config";

/** Returns a warning for each IdentityAgent of the operator's that SSH_AUTH_SOCK does not name. */
export function identityAgentWarnings(): string[] {
  return [...new Set(agentsInConfig())]
    .filter((socket) => expandHome(socket) !== process.env["SSH_AUTH_SOCK"])
    .flatMap((identityagent) => agentAdvice({ keys: [], identityagent }))
    .map((advice) => `${CONFIG} has an IdentityAgent, but ${advice}`);
}

function agentsInConfig(): string[] {
  try {
    return allOptions(parseSshConfig(readFileSync(expandHome(CONFIG), "utf8"), new Set()))
      .filter(({ keyword }) => keyword === "identityagent")
      .flatMap(({ words }) => words.slice(0, 1));
  } catch {
    // The file is optional, and ssh itself reports its mistakes.
    return [];
  }
}
