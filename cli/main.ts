/** The `fleet` command. Subcommands load their modules only when they run, so that `check` starts fast. */

import { Command, CommanderError } from "commander";
import { whyUnreadable } from "../hosts/unreadable";
import { version } from "../package.json";
import { checkCommand } from "./check";
import { ciCommand } from "./ci/command";
import { completeCommand, completionCommand } from "./completion/command";
import { convergeCommand } from "./converge";
import { doctorCommand } from "./doctor/command";
import { enableCommand } from "./enable/command";
import { execCommand } from "./exec";
import { importCommand } from "./import/command";
import { initCommand } from "./init/command";
import { labCommand } from "./lab/command";
import { leaderCommand } from "./leader/command";
import { logsCommand } from "./logs";
import { drainCommand, restartCommand, rollbackCommand } from "./operate/command";
import { orphansCommand } from "./orphans/command";
import { outputsCommand } from "./outputs";
import { pinCommand } from "./pin/command";
import { planCommand } from "./plan";
import { repairCommand } from "./repair/command";
import { secretsCommand } from "./secrets/command";
import { silenceCommand } from "./silence/command";
import { sshCommand } from "./ssh";
import { statusCommand } from "./status/command";
import { syncCommand } from "./sync/command";
import { trustCommand } from "./trust/command";
import { upgradeCommand } from "./upgrade/command";
import { UsageError } from "./usageError";
import { whyCommand } from "./why/command";

const WRONG_USAGE = 2;

export function fleetCommand(): Command {
  const program = new Command("fleet")
    .description("Deploys a P2P compute fleet and shows its state.")
    .version(version, "-V, --version")
    .enablePositionalOptions()
    .addCommand(initCommand())
    .addCommand(secretsCommand())
    .addCommand(checkCommand())
    .addCommand(doctorCommand())
    .addCommand(planCommand())
    .addCommand(convergeCommand("preview"))
    .addCommand(convergeCommand("up"))
    .addCommand(statusCommand())
    .addCommand(whyCommand())
    .addCommand(rollbackCommand())
    .addCommand(restartCommand())
    .addCommand(drainCommand())
    .addCommand(leaderCommand())
    .addCommand(repairCommand())
    .addCommand(silenceCommand())
    .addCommand(sshCommand())
    .addCommand(logsCommand())
    .addCommand(execCommand())
    .addCommand(outputsCommand())
    .addCommand(enableCommand())
    .addCommand(trustCommand())
    .addCommand(pinCommand())
    .addCommand(syncCommand())
    .addCommand(orphansCommand())
    .addCommand(importCommand())
    .addCommand(upgradeCommand())
    .addCommand(completionCommand())
    .addCommand(completeCommand(), { hidden: true })
    .addCommand(ciCommand())
    .addCommand(labCommand());
  prepare(program);
  return program;
}

/** Settings that commander does not pass to subcommands added later. */
function prepare(command: Command): void {
  command.exitOverride().showHelpAfterError("(--help shows the usage)");
  command.commands.forEach(prepare);
}

async function main(): Promise<void> {
  try {
    await fleetCommand().parseAsync();
  } catch (error) {
    if (error instanceof CommanderError) {
      // commander has printed its message. Help and version are not errors.
      process.exitCode = error.exitCode === 0 ? 0 : WRONG_USAGE;
    } else if (error instanceof UsageError) {
      process.stderr.write(`fleet: ${error.message}${error.hint ? `\n  ${error.hint}` : ""}\n`);
      process.exitCode = WRONG_USAGE;
    } else if (isSystemError(error)) {
      const place = error.path === undefined ? "" : `${error.path}: `;
      process.stderr.write(`fleet: ${place}${whyUnreadable(error)}\n`);
      process.exitCode = 1;
    } else throw error;
  }
}

/** An error of the system, such as a full disk, not of the program. */
function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && "syscall" in error && "code" in error;
}

/** Runs the command line of this process. */
export function start(): void {
  // A reader that stops early (`fleet plan | head`) is not an error.
  for (const stream of [process.stdout, process.stderr])
    stream.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EPIPE") process.exit();
      if (stream === process.stdout)
        process.stderr.write(`fleet: cannot write the output: ${whyUnreadable(error)}\n`);
      process.exit(1);
    });
  void main();
}

// The docs generator imports this file too; bin/fleet.js calls start().
if (require.main === module) start();
