/** `fleet doctor` checks the operator's machine, the stack and its credentials. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import { type DoctorOptions } from "./run";

export function doctorCommand(): Command {
  return new Command("doctor")
    .description("Check this machine, the stack and its credentials, and say what to do.")
    .option("-s, --stack <name>", "the stack (default: the selected one, or the only one)")
    .option("--offline", "do not ask hosts, or the APIs of Tailscale, Cloudflare and the providers")
    .option("--production", "also fail for what the stack lacks of docs/start/production.md")
    .option("--json", "print JSON (docs/reference/json.md)")
    .addHelpText(
      "after",
      notes(
        "Checks Node, the Pulumi CLI, plugins, login, stack and lock, settings, pins, secrets, SSH keys and API credentials, and names the known faults that the last up has found in your code. It changes nothing and prints no secret. Only --production contacts hosts, to ask when fleet repair last ran. See docs/troubleshoot/messages.md#your-own-machine.",
        "Exit codes: 0 nothing failed (there may be warnings), 1 a check failed, 2 wrong usage.",
      ),
    )
    .action(async (options: DoctorOptions) => {
      const { runDoctor } = await import("./run");
      await runDoctor(options);
    });
}
