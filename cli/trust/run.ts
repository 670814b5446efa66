/** Scans the hosts, compares their keys, asks for confirmation and records them. */

import { type TrustOptions, pinKeys } from "../shared/hostKeys/pinKeys";
import { nextCommand } from "../shared/hostKeys/pinMissing";
import { planOrErrors, readInventory } from "../shared/inventory/inventoryFile";
import { chooseHosts } from "../shared/remote/choose";
import { loadStackContext } from "../shared/stack/settings";
import { printJson } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";

export async function runTrust(names: readonly string[], options: TrustOptions): Promise<void> {
  const { file, planOptions, reportFaults } = loadStackContext(options.file, options);
  if (file === "-")
    throw new UsageError(
      "--file: the keys are recorded in the inventory, so a file is needed instead of standard input",
    );
  const text = readInventory(file);
  const planned = planOrErrors(text, file, planOptions);
  if (!planned) return;
  const { fleet, plan } = planned;
  reportFaults(plan);
  const chosen = chooseHosts([...names, ...options.replace], options.all ?? false, fleet, plan);
  const pinned = await pinKeys(chosen, file, text, options);
  if (options.json) printJson(pinned.json);
  else if (pinned.disputed.length > 0)
    process.stdout.write(`${nextCommand(pinned.disputed, options, pinned)}\n`);
  process.exitCode = pinned.isComplete ? 0 : 1;
}
