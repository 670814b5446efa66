/** Chooses the hosts, edits the inventory, and continues as `fleet trust` does. */

import { matchesLimit, uselessPatterns, splitPatterns } from "../../components/fleet/common/limit";
import { type CheckedInventory } from "../../hosts/checkedInventory";
import { escapeControls, formatFinding } from "../../hosts/finding";
import { loadInventory } from "../../hosts/inventory";
import { suggestFrom } from "../../hosts/suggestions";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { nextCommand, pinMissing, withoutKey } from "../shared/hostKeys/pinMissing";
import { enableHosts, FORGE_USER } from "../shared/inventory/enableHosts";
import { planOrErrors, readInventory } from "../shared/inventory/inventoryFile";
import { type InventoryOptions } from "../shared/remote/target";
import { NETWORK } from "../shared/stack/mistakes";
import { loadStackContext } from "../shared/stack/settings";
import { printJson } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";

export interface EnableOptions extends InventoryOptions {
  readonly path?: string;
  readonly dryRun?: boolean;
  readonly trust: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
}

export async function runEnable(words: readonly string[], options: EnableOptions): Promise<void> {
  const { file, planOptions, reportFaults } = loadStackContext(options.file, options, NETWORK);
  if (file === "-")
    throw new UsageError(
      "--file: the inventory is edited, so a file is needed instead of standard input",
    );
  if (options.path?.trim() === "") throw new UsageError("--path: expected a folder on the hosts");
  const before = readInventory(file);
  const planned = planOrErrors(before, file, planOptions);
  if (!planned) return;
  reportFaults(planned.plan);
  const names = select(words, planned.fleet, file);
  const { text, changes, refused } = enableHosts(before, names, { ...options, planOptions });
  const isWritten = text !== before && !options.dryRun;
  if (isWritten) replaceFile(file, before, text);

  const say = (line: string): void => void (options.json || process.stdout.write(`${line}\n`));
  const warn = (line: string): void => void process.stderr.write(`${escapeControls(line)}\n`);
  const enabled = names.filter((name) => !refused.has(name));
  for (const { key, value } of changes) say(escapeControls(`${key}: ${value}`));
  for (const [name, reason] of refused) warn(`fleet: ${name} stays as it is: ${reason}`);
  if (changes.length > 0) say(isWritten ? `${file}: written` : "nothing is written with --dry-run");
  else if (enabled.length > 0) say(`already switched on: ${enabled.join(", ")}`);

  const inventory = loadInventory(text, file, planOptions);
  const errors = inventory.findings.filter(({ severity }) => severity === "error");
  for (const finding of errors) warn(formatFinding(finding));
  const missing = inventory.plan ? withoutKey(enabled, inventory.plan) : [];
  const trust =
    options.trust && !options.dryRun
      ? await pinMissing(missing, inventory, { file, text }, options)
      : undefined;
  const isDone = refused.size === 0 && trust?.isComplete !== false;
  if (options.json)
    printJson({
      file,
      enabled,
      changes,
      refused: Object.fromEntries(refused),
      written: isWritten,
      trust: trust?.json ?? null,
    });
  if (!options.dryRun && missing.length > 0 && !trust?.isComplete)
    say(nextCommand(missing, options, trust));
  else if ((isWritten || trust) && errors.length === 0) say(nextCommand([], options));
  process.exitCode = isDone ? 0 : 1;
}

/**
 * Selects the hosts. A pattern matches only those that could run the daemon, and a full name matches in any case.
 * @throws UsageError for a pattern that matches none
 */
function select(words: readonly string[], fleet: CheckedInventory, file: string): string[] {
  const patterns = words.flatMap(splitPatterns);
  if (patterns.length === 0) throw new UsageError("no host is named");
  const candidates = fleet.names.filter((name) => {
    const host = fleet.hosts.get(name);
    const isUnfit =
      host?.status.kind === "inactive" || host?.role === "proxy" || host?.ssh.user === FORGE_USER;
    return patterns.includes(name) || !isUnfit;
  });
  const [useless] = uselessPatterns(patterns, candidates);
  if (useless !== undefined)
    throw new UsageError(
      `${JSON.stringify(useless)} matches no host of ${file} that can be switched on`,
      suggestFrom(fleet.names)(useless).hint,
    );
  return candidates.filter((name) => matchesLimit(name, patterns));
}
