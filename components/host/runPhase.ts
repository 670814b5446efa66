/** Runs a phase of the staged agent over an SSH connection of our own. */

import { setTimeout as sleep } from "node:timers/promises";
import { type Connection } from "../../hosts/plan/types";
import { type DialContext } from "../ssh/dialContext";
import { NOT_TAKEN } from "../ssh/resident";
import { runOnHost, type RunResult } from "../ssh/runOnHost";
import { MAX_COMMAND_MS, type PhaseResult, phaseResultOf } from "./connector";
import { type Phase, phaseText, type RemoteScript, residentRequest } from "./remoteText";

const DIALS = 3;
const REDIAL_PAUSE_MS = 1000;

/** These failures are not retried: the command may have begun, or sshd would refuse again and count it against us. */
const FINAL: readonly string[] = ["no-answer", "untrusted", "login-refused", "host-key-changed"];

/**
 * Runs a phase, and dials again if the command cannot have begun. It never rejects.
 * @param keepsAgent true to ask the connection's resident agent, where that can run
 */
export async function runPhase(
  connection: Connection,
  phase: Phase,
  stdin: string,
  context?: DialContext,
  keepsAgent = false,
): Promise<PhaseResult> {
  if (keepsAgent) {
    const result = await send(connection, residentRequest(phase, stdin), context);
    if (!result.ok || result.code !== NOT_TAKEN) return phaseResultOf(phase, result);
  }
  const script = { command: phaseText(phase), stdin };
  return phaseResultOf(phase, await send(connection, script, context));
}

async function send(
  connection: Connection,
  script: RemoteScript,
  context: DialContext | undefined,
): Promise<RunResult> {
  for (let dial = 1; ; dial++) {
    const result = await runOnHost(connection, { ...script, deadline: MAX_COMMAND_MS }, context);
    if (result.ok || FINAL.includes(result.kind) || dial === DIALS) return result;
    await sleep(REDIAL_PAUSE_MS);
  }
}
