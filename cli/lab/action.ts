import { Command } from "commander";
import { LabError } from "../../lab/fleet/labError";

/** Creates a subcommand of `fleet lab` that works on one lab. */
export function labSubcommand(name: string, description: string): Command {
  return new Command(name)
    .description(description)
    .option("--id <id>", "which lab (default: this checkout's own)");
}

/**
 * Parses an option's number.
 * @throws LabError "input" if it is not a number of at least 1
 */
export function positive(option: string, text: string): number {
  const number = Number(text);
  if (!Number.isInteger(number) || number < 1)
    throw new LabError("input", `${option}: expected a positive integer, got ${text}`);
  return number;
}

/** Runs an action. A LabError prints its message and sets the exit code that the help documents. */
export function guarded<A extends unknown[]>(
  action: (...args: A) => Promise<void>,
): (...args: A) => Promise<void> {
  return async (...args) => {
    try {
      await action(...args);
    } catch (error) {
      if (!(error instanceof LabError)) throw error;
      process.stderr.write(`${error.message}\n`);
      // After an interruption, unfinished work must not keep the process running.
      if (error.kind === "interrupted") process.exit(error.exitCode);
      process.exitCode = error.exitCode;
    }
  };
}
