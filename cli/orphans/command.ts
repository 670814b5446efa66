/** `fleet orphans` lists objects at Cloudflare and Tailscale that no host uses. */

import { Command } from "commander";
import { MIN_AGE } from "../shared/leftovers/orphan";
import { notes } from "../shared/options/helpText";
import { stackForDeleting, stackForPulumi } from "../shared/stack/choice";
import { type OrphansOptions } from "./run";

export function orphansCommand(): Command {
  return new Command("orphans")
    .description(
      "List devices, auth keys, tunnels, DNS records and Access objects that belong to no host.",
    )
    .option("--file <file>", "inventory (default: the stack's)")
    .option("-s, --stack <name>", "the stack (default: the selected one, or the only one)")
    .option("--remove", "remove those that this stack has made")
    .option("--json", "print JSON (docs/reference/json.md)")
    .addHelpText(
      "after",
      notes(
        `What is the stack's is recognized by marks that only its secret can make, and by its state. Anything else is at most listed, never removed. Nor is anything younger than ${MIN_AGE.text}, because a run may be creating it.`,
        "The stack's settings and state are read with Pulumi, so it needs the passphrase that fleet up needs.",
        "Exit codes: 0 there is none (any more), 1 there are some, or a service could not be checked, 2 wrong usage.",
      ),
    )
    .action(async (options: OrphansOptions) => {
      const { runOrphans } = await import("./run");
      const chosen = () =>
        options.remove ? stackForDeleting(options.file) : stackForPulumi().option;
      await runOrphans({ ...options, stack: options.stack ?? chosen() });
    });
}
