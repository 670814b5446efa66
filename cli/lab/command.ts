import { Command } from "commander";
import { withOverrideOptions } from "../shared/options/overrideOptions";
import { downCommand } from "./down";
import { execCommand } from "./exec";
import { breakCommand, healCommand, restartCommand } from "./faults";
import { logsCommand, sshCommand } from "./hosts";
import { previewCommand } from "./preview";
import { rehearseCommand } from "./rehearse";
import { setupCommand } from "./setup";
import { statusCommand } from "./status";
import { upCommand } from "./up";

const EXIT_CODES = `
Exit codes:
  0    done
  1    something that should have worked did not
  2    wrong arguments or files
  3    this machine cannot run a lab (it takes root on Debian 12 or newer)
  4    no such lab, or there is one already
  130  interrupted; nothing is left of a lab that was being made

A lab is one per checkout unless --id names another. See docs/start/lab.md.`;

/** `fleet lab` runs a fleet of real hosts on this machine, in its own network. */
export function labCommand(): Command {
  // Everything after a host or a command belongs to it, including options.
  const lab = new Command("lab")
    .description("Run a fleet of real hosts on this machine.")
    .enablePositionalOptions();
  [
    withOverrideOptions(upCommand()),
    rehearseCommand(),
    withOverrideOptions(previewCommand()),
    statusCommand(),
    sshCommand(),
    logsCommand(),
    breakCommand(),
    healCommand(),
    restartCommand(),
    execCommand(),
    downCommand(),
    setupCommand(),
  ].forEach((command) => lab.addCommand(command));
  return lab.addHelpText("after", EXIT_CODES);
}
