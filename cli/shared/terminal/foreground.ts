import { spawn } from "node:child_process";
import { constants } from "node:os";
import { WAITING_FOR_PULUMI } from "../../../components/fleet/run/stepNotes";

export const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Runs a command on this process's terminal, and returns its exit code, or 128 plus the number of the signal that ended
 * it. Signals to this process are passed to the command.
 */
export function foreground(
  argv: readonly string[],
  options: {
    env?: NodeJS.ProcessEnv;
    cwd?: string;
    stdout?: "inherit" | 2;
    /** The command is a run of Pulumi, so the first signal is answered with what this process now waits for. */
    isPulumi?: true;
    /** Prints the command's output in its place. The command then has no terminal. */
    print?: (stream: "stdout" | "stderr", text: Buffer) => void;
  } = {},
): Promise<number> {
  const [command = "", ...args] = argv;
  const { env, cwd, stdout = "inherit", print } = options;
  const child = spawn(command, args, {
    stdio: print ? ["inherit", "pipe", "pipe"] : ["inherit", stdout, "inherit"],
    env,
    cwd,
  });
  for (const stream of ["stdout", "stderr"] as const)
    child[stream]?.on("data", (text: Buffer) => print?.(stream, text));
  // A terminal sends Ctrl-C to the command as well, and a second signal would end it at once.
  const isOnTerminal = [process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY);
  let signals = 0;
  const passOn = (signal: NodeJS.Signals): void => {
    if (options.isPulumi && ++signals === 1)
      process.stderr.write(`\nfleet: ${WAITING_FOR_PULUMI}\n`);
    if (signal !== "SIGINT" || !isOnTerminal) child.kill(signal);
  };
  for (const signal of SIGNALS) process.on(signal, passOn);
  return new Promise<number>((resolve, reject) => {
    child.on("error", reject);
    // "exit" may come before the last output.
    child.on("close", (code, signal) =>
      resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])),
    );
  }).finally(() => {
    for (const signal of SIGNALS) process.off(signal, passOn);
  });
}
