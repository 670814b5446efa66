/** `fleet init` creates a team's own project, which needs only the installed package, or sets up a clone. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import { type InitOptions } from "./options";

export function initCommand(): Command {
  return new Command("init")
    .description("Write a project of your own: program, settings, inventory and CI workflow.")
    .argument("[folder]", "folder; created if it is missing", ".")
    .option("--from <file>", "hosts to start with: an Ansible inventory or an ssh_config")
    .option(
      "--hosts <patterns>",
      "the imported hosts that run the daemon, such as 'hub-*' (default: one)",
    )
    .option("--path <folder>", "their ringrift_path (default: ~/ringrift/ai-service)")
    .option("--repository <url>", "Git repository from which hosts get the daemon's code")
    .option("--commit <name>", "its commit ID, branch or tag (default: HEAD)")
    .option("--tailnet", "join the hosts to your tailnet")
    .option("--zone <name>", "give each host a Cloudflare tunnel, and a DNS name in this zone")
    .option("--account <id>", "the Cloudflare account that has the zone")
    .option("--mirror <url>", "get tailscale and cloudflared from this mirror (p2p:mirror)")
    .option("--takeover", "write the settings for taking over daemons that run already")
    .option("--no-takeover", "the hosts of your inventory run no daemon yet")
    .option("--no-install", "do not add the Pulumi SDK where the project lacks it")
    .option(
      "--stack <name>",
      "name of the stack; in a Pulumi Cloud organization: ORGANIZATION/NAME",
      "prod",
    )
    .option("-y, --yes", "do not ask")
    .option("--json", "print JSON (docs/reference/json.md)")
    .addHelpText(
      "after",
      notes(
        "No host is contacted. With --tailnet or --zone, the programs' newest versions are pinned, as by fleet pin. Existing files are never changed, except that --takeover sets its settings in the stack's file, and .npmrc gets the line that npm 12 needs to install p2p-fleet from Git. Only if p2p-fleet is installed without the Pulumi SDK beside it, as with pnpm, the package manager is run to add that.",
        "In a clone of p2p-fleet's repository, Pulumi.prod.yaml gets the settings that it lacks, but only if Pulumi's backend has no such stack yet.",
        "Beside an existing stack, a new one is a fleet of its own, with its own inventory.",
        "Three of the hosts become voters, or one if there are fewer.",
        "Exit codes: 0 written, 2 wrong usage, or the hosts cannot be imported.",
        "Example: fleet init --from ~/.ssh/config --hosts 'hub-*'",
      ),
    )
    .action(async (folder: string, options: InitOptions) => {
      const { runInit } = await import("./run");
      await runInit(folder, options);
    });
}
