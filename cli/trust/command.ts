/** `fleet trust` records the hosts' keys in the inventory, for review with the change that adds them. */

import { Command } from "commander";
import { type TrustOptions } from "../shared/hostKeys/pinKeys";
import { notes } from "../shared/options/helpText";
import { inventoryOption, stackOption } from "../shared/stack/settings";
import { UsageError } from "../shared/terminal/usageError";

const collect = (name: string, names: readonly string[]): string[] => [...names, name];

export function trustCommand(): Command {
  return new Command("trust")
    .description(
      "Read host keys by a key exchange, show their fingerprints and record them in the inventory.",
    )
    .argument("[host...]", "hosts of the inventory")
    .option("--all", "every host that is deployed, and the jump hosts on the way to them")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .option("-y, --yes", "record without asking")
    .option(
      "--replace <host>",
      "accept a key that differs from the inventory's or known_hosts'; repeatable",
      collect,
      [],
    )
    .option("--renew <host>", "create new host keys on a host with a copied disk, and record them")
    .option("--json", "print JSON (docs/reference/json.md); records only with --yes")
    .addHelpText(
      "after",
      notes(
        "Compare a fingerprint with what the host's console or provider shows before you record it.",
        "A key that ~/.ssh/known_hosts contradicts needs --replace. One that it revokes is never recorded.",
        "Exit codes: 0 every host asked for is recorded, 1 some are not, 2 wrong usage.",
      ),
    )
    .action(async (hosts: string[], options: TrustOptions) => {
      if (options.all && hosts.length > 0)
        throw new UsageError(
          `--all means every host: leave it out to trust only ${hosts.join(", ")}`,
        );
      if (options.renew !== undefined) {
        if (options.all || options.json || hosts.length + options.replace.length > 0)
          throw new UsageError(
            "--renew goes with one host, and accepts no other option except --file or --stack",
          );
        const { renewHostKeys } = await import("./renew");
        return renewHostKeys(options.renew, options);
      }
      // ssh2 is loaded only if needed.
      const { runTrust } = await import("./run");
      await runTrust(hosts, options);
    });
}
