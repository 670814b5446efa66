/** `fleet secrets` makes the random secrets that a stack needs. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import { type SecretsOptions } from "./run";

export function secretsCommand(): Command {
  return new Command("secrets")
    .description("Make the random secrets that the stack needs and does not have yet.")
    .option("-s, --stack <name>", "the stack (default: the selected one, or the only one)")
    .option("--create-stack", "create the stack if the backend does not have it, and select it")
    .option("-n, --dry-run", "show what would be set")
    .option("--json", "print JSON (docs/reference/json.md)")
    .addHelpText(
      "after",
      notes(
        "The forwarders need p2p:identitySecret, unless p2p:paths.enabled is false. If the hosts have certificates from one that has gone, you are told to restore it. For a stack that has never run, a terminal also asks for the credentials of Tailscale and Cloudflare that it needs and lacks.",
        "A secret is never replaced or printed, and reaches Pulumi on standard input.",
        "Exit codes: 0 the stack has its random secrets, 2 wrong usage, or an error of Pulumi.",
        "Example: fleet secrets --create-stack",
      ),
    )
    .action(async (options: SecretsOptions) => {
      const { runSecrets } = await import("./run");
      await runSecrets(options);
    });
}
