/** Defines the command `fleet repair`, which makes one unattended run, called a pass. */

import { Command, Option } from "commander";
import { notes } from "../shared/options/helpText";
import { type RepairOptions } from "../shared/restarts/repairOptions";
import { stackOption } from "../shared/stack/settings";

export function repairCommand(): Command {
  return new Command("repair")
    .description("Restore what the last confirmed `up` left, without asking. Meant for a timer.")
    .option("-n, --dry-run", "show what a pass would do; change nothing and send no message")
    .addOption(
      new Option(
        "--fetch",
        "first take the confirmed stack file and inventory from the project's branch",
      ).conflicts(["pause", "resume"]),
    )
    .addOption(
      new Option("--pause", "stop all passes, on any machine").conflicts(["resume", "dryRun"]),
    )
    .addOption(new Option("--resume", "end a pause").conflicts("dryRun"))
    .addOption(
      new Option("--print-units", "print a systemd service and timer for this machine").conflicts([
        "dryRun",
        "pause",
        "resume",
        "json",
      ]),
    )
    .option("--json", "print JSON (docs/operate/repair.md#json)")
    .addOption(stackOption())
    .addHelpText(
      "after",
      notes(
        "Needs p2p:repair, and an `up` after setting it. Starts stopped daemons, reverts drift, and updates hosts that missed that `up`. It refuses a program, settings or an inventory that have changed since.",
        "--fetch takes no other file, runs nothing that it has fetched, and overwrites no local edit.",
        "It never undoes a rollback or a drain, retries a failed release, trusts a key, removes a host, changes voters, ends training or breaks a lock. See docs/operate/repair.md.",
        "Exit codes: 0 done, or nothing to do, 1 refused, failed, or something needs a person, 2 wrong usage, or p2p:repair is off, 3 paused, or another run has the lock, 130 interrupted.",
        "Example: fleet repair --stack prod",
      ),
    )
    .action(async (options: RepairOptions) => {
      if (options.printUnits) return (await import("./printUnits")).printUnits(options);
      const { withConnectionPool } = await import("../../components/host/sshConnector");
      const run =
        options.pause || options.resume
          ? (await import("../shared/restarts/repairPause")).setPause
          : (await import("./pass")).runPass;
      await withConnectionPool(() => run(options));
    });
}
