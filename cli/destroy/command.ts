/** `fleet destroy` uninstalls every host, and then deletes the stack's resources. */

import { Command } from "commander";
import { DESTROY_OVERRIDES } from "../../components/fleet/common/overrides";
import { notes } from "../shared/options/helpText";
import { withOverrideOptions } from "../shared/options/overrideOptions";
import { type DestroyOptions } from "./run";

export function destroyCommand(): Command {
  const command = new Command("destroy")
    .description("Uninstall every host, and delete the stack's resources.")
    .option("-s, --stack <name>", "the stack (default: the selected one, or the only one)")
    .option("-n, --dry-run", "only show what goes and what stays")
    .option("-y, --yes", "do not ask")
    .option("--json", "print JSON (docs/reference/json.md); destroys only with --yes")
    .addHelpText(
      "after",
      notes(
        "Sets p2p:state to absent, runs up, and then pulumi destroy. Checkouts, games and models stay on the hosts, and it ends with all that stays. After an interruption, run it again. To remove only one host, see fleet --help.",
        "While a host trains or cannot be reached, or an API refuses the credentials, nothing is changed. For training, add --wait-for-jobs or --end-jobs. For a machine that is gone, set status: terminated.",
        "Exit codes: 0 done, 1 not confirmed, refused or not finished, 2 wrong usage.",
      ),
    )
    .action(async (options: DestroyOptions) => {
      const { destroy } = await import("./run");
      process.exitCode = await destroy(options);
    });
  return withOverrideOptions(command, DESTROY_OVERRIDES);
}
