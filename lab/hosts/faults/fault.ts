import { LabError } from "../../fleet/labError";
import { run, type RunResult } from "../../fleet/run";
import { insideHost, type LabHandle } from "../boot";
import { type Machine } from "../machine";

/** A fault of a host, and how to revert it. */
export interface Fault {
  /** Whether logins fail while it lasts. */
  readonly cutsOff: boolean;
  /** Whether a restart ends it, so that it has to be caused again. */
  readonly endsWithRestart: boolean;
  /** Causes the fault. The result is stored for undo(). */
  make(lab: LabHandle, machine: Machine): Promise<unknown>;
  /** Reverts what make() changed, unless it was repaired since. */
  undo(lab: LabHandle, machine: Machine, made: unknown): Promise<void>;
}

/**
 * Runs a shell script on a host as root without network and sshd.
 * @param args the script's $1, $2…
 * @throws LabError "failed" on an exit code other than 0
 */
export async function onHost(
  lab: LabHandle,
  machine: Machine,
  what: string,
  script: string,
  args: readonly string[] = [],
): Promise<string> {
  const argv = insideHost(lab, machine.name, ["sh", "-eu", "-s", "--", ...args]);
  const result: RunResult = await run(argv, { input: script, timeout: 300_000 });
  if (result.code === 0) return result.stdout;
  throw new LabError("failed", `${machine.name}: ${what}: ${result.stderr.trim()}`);
}

/**
 * Shell function `owner PORT`: process ID of the listener on a TCP port, empty if there is none. Takes the lowest ID,
 * because a child shares the socket until it executes another program. Ignores a path forwarder, which listens on the
 * same port at its peers' loopback addresses. The lab's Mac keeps Linux's programs and /proc under /private.
 */
export const PORT_OWNER = `owner() (
  [ -d /proc ] || export PATH="$PATH:/private/linux" PROC_ROOT=/private/proc
  ss -Hltnp "sport = :$1 and ( src 127.0.0.1 or not src 127.0.0.0/8 )" | grep -o 'pid=[0-9]*' | cut -d= -f2 | sort -n | head -n 1
)
`;
