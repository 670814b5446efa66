/** Shows which entries can be deleted, asks, and edits the inventory. */

import { type PlainOutputs } from "../../components/fleet/state/outputs";
import { readState } from "../../components/fleet/state/read";
import { textDiff } from "../../components/shared/diff";
import { groupBy } from "../../components/shared/groupBy";
import { hostList } from "../../components/shared/hostList";
import { escapeControls } from "../../hosts/finding";
import { isGone } from "../../hosts/plan/action";
import { type FleetPlan } from "../../hosts/plan/types";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { nextCommand } from "../shared/hostKeys/pinMissing";
import { planOrErrors, readInventory } from "../shared/inventory/inventoryFile";
import { type InventoryOptions } from "../shared/remote/target";
import { stackForDeleting } from "../shared/stack/choice";
import { chooseFleet } from "../shared/stack/fleetOutputs";
import { siblingOf } from "../shared/stack/name";
import { loadStackContext, type StackContext } from "../shared/stack/settings";
import { exportState } from "../shared/stack/state";
import { canAsk, confirm } from "../shared/terminal/confirm";
import { printJson } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { whyNeeded } from "./choose";
import { deleteEntries } from "./edit";

export interface PruneOptions extends InventoryOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
}

const REFERRED_TO = "another part of the file uses the entry's name or anchor";
const SHOWN_HOSTS = 12;

export async function runPrune(options: PruneOptions): Promise<void> {
  if (options.file === "-")
    throw new UsageError("--file: the inventory is edited, so a file is needed");
  const stack = options.stack ?? stackForDeleting(options.file);
  const context = loadStackContext(options.file, { stack }, ["shard"]);
  const { file } = context;
  const before = readInventory(file);
  const plan = planOrErrors(before, file, context.planOptions)?.plan;
  if (!plan) return;
  const { text, deleted, kept } = planPruning(before, plan, context);

  const say = (line: string): void =>
    void (options.json || process.stdout.write(`${escapeControls(line)}\n`));
  if (options.dryRun && !options.json) process.stdout.write(textDiff(file, before, text));
  describeKept(kept).forEach(say);
  say(deleted.length > 0 ? `to delete: ${deleted.join(", ")}` : `${file}: nothing to delete`);

  const entries = deleted.length === 1 ? "1 entry" : `${deleted.length} entries`;
  const isWanted = deleted.length > 0 && !options.dryRun;
  const written = isWanted && (await isConfirmed(`Delete ${entries} from ${file}?`, options));
  if (written) {
    replaceFile(file, before, text);
    [`${file}: ${entries} deleted`, ...nextCommand([], options).split("\n")].forEach(say);
  } else if (isWanted) {
    process.stderr.write("fleet: nothing was deleted; confirm on a terminal, or add --yes\n");
    process.exitCode = 1;
  }
  if (options.json) printJson({ file, deleted, kept: Object.fromEntries(kept), written });
}

/** Returns the edit, and the reason for each host that has left and keeps its entry. */
function planPruning(text: string, plan: FleetPlan, context: StackContext) {
  const gone = [...plan.hosts.values()].filter(isGone);
  const states = gone.length > 0 ? readStates(plan, context) : [];
  const unneeded = gone.flatMap((host) => (whyNeeded(host, states) ? [] : host.name));
  const deletion = deleteEntries(text, unneeded);
  if (!deletion)
    throw new UsageError(
      `${context.file} cannot be edited safely`,
      `delete these entries by hand: ${escapeControls(unneeded.join(", "))}`,
    );
  const kept = gone
    .filter(({ name }) => !deletion.deleted.includes(name))
    .map((host) => [host.name, whyNeeded(host, states) ?? REFERRED_TO] as const);
  return { ...deletion, kept: new Map(kept) };
}

/** Reads the last outputs of every stack that shares the inventory. */
function readStates(plan: FleetPlan, { stack, divide }: StackContext): Partial<PlainOutputs>[] {
  if (stack === undefined) return [];
  const shards = divide && Object.keys(divide(plan).stacks).map((name) => siblingOf(stack, name));
  return (shards ?? [stack]).map((name) => readState(chooseFleet(exportState(name)) ?? {}));
}

function describeKept(kept: ReadonlyMap<string, string>): string[] {
  return groupBy(
    [...kept.keys()],
    (name) => kept.get(name) ?? "",
    ([first], names) => `keeping ${hostList(names, SHOWN_HOSTS)}: ${kept.get(first)}`,
  );
}

async function isConfirmed(question: string, { yes, json }: PruneOptions): Promise<boolean> {
  return yes === true || (!json && canAsk() && (await confirm(question)));
}
