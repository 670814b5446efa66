/** Compares the working tree with a commit, by what each declares. */

import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { comparePlans } from "../../../components/features/declared/compare";
import { programFiles } from "../../../components/features/repair/programDigest";
import { counted } from "../../../components/fleet/common/amounts";
import { findingRemarks } from "../../../components/fleet/common/findings";
import { type ChangePlan } from "../../../components/fleet/common/planTypes";
import { commandLine } from "../../../components/fleet/next/commandLine";
import { type NextStep } from "../../../components/fleet/next/nextStep";
import { asText, renderNext } from "../../../components/fleet/next/render";
import { errorSteps, hasChanges } from "../../../components/fleet/plan/next";
import { planLines } from "../../../components/fleet/plan/text";
import { hostList } from "../../../components/shared/hostList";
import { readInventory } from "../inventory/inventoryFile";
import { readSealedFiles } from "../stack/files";
import { safeLine, tableWidth } from "../terminal/terminal";
import { Commit, projectFolder } from "./commit";
import { placeholderFor, withoutPlaceholders } from "./secrets";
import { settingEntries } from "./settings";
import { Sides } from "./sides";

interface Difference {
  readonly commit: Commit;
  readonly plan: ChangePlan;
  readonly stack: string;
  /** These come before the plan's own, because they change how it has to be read. */
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
}

export function differenceText(
  { commit, stack, plan, warnings, notes }: Difference,
  details = false,
): string {
  const width = tableWidth();
  const shown = {
    ...plan,
    errors: plan.errors?.map(safeLine),
    warnings: [...warnings, ...(plan.warnings ?? [])].map(safeLine),
  };
  const preview: NextStep = {
    advice: "See what the hosts would really do, with their drift and their jobs",
    command: commandLine({ stack }, "preview"),
    effect: "looks",
    urgency: "later",
  };
  const steps = errorSteps(plan, stack);
  const lines = [
    ...planLines(shown, width, details),
    `This assumes that the fleet is converged at ${commit.title}; no host was asked.`,
    ...notes.map((note) => `Note: ${safeLine(note)}`),
    ...renderNext(steps.length === 0 && hasChanges(plan) ? [preview] : steps, asText(width)),
  ];
  return `${lines.join("\n")}\n`;
}

/**
 * Compares the working tree with a commit.
 * @throws UnplannedError, or UsageError for an unknown commit or stack
 */
export async function compareWith(
  ref: string,
  stack: string,
  sides = new Sides(stack),
  neverDeployed = false,
): Promise<Difference> {
  const commit = new Commit(ref);
  const base = commit.title;
  const { file } = readSealedFiles(stack, readInventory, placeholderFor);
  const lacksStack = (): boolean => commit.read(file)[0] === undefined;
  const formerFolders = lacksStack() ? commit.followMove(file) : [];
  const isNew = lacksStack();
  const before = isNew || neverDeployed ? undefined : await sides.committed(commit);
  const after = await sides.workingTree(before?.declared ?? null);
  const { uncommitted } = sides;
  const plan = comparePlans(before?.declared, after.declared);
  const entries = [...plan.entries, ...(before ? settingEntries(before, after) : [])].map(
    (entry) => ({
      ...entry,
      text: withoutPlaceholders(entry.text),
      lines: entry.lines?.map(withoutPlaceholders),
    }),
  );
  const program = isNew ? [] : changedProgramFiles(commit);
  const notes = [
    formerFolders.length > 0 &&
      `the project has moved here from ${formerFolders.map((one) => (one === "." ? "the repository's root" : one)).join(" or ")}; check the paths in your workflow.`,
    neverDeployed && "with --never-deployed, everything is new.",
    isNew && `${base} does not have ${file}, so everything is new.`,
    uncommitted.size > 0 &&
      `${base} does not have ${[...uncommitted].join(", ")}, so changes there are not shown.`,
    program.length > 0 &&
      `the program or the version of its packages differs in ${hostList(program, 4)}. Both sides are read with the installed p2p-fleet, so only a preview shows what that changes.`,
    after.declared.settings.limit.length > 0 &&
      "hosts outside p2p:limit are shown too, although up leaves them out.",
    after.sources.hasEnvironment && "settings from ESC environments are not read.",
    after.declared.settings.shard !== null &&
      "the hosts of the fleet's other stacks are shown with their --stack.",
  ];
  const { inventory, settings } = after.declared;
  const findings = findingRemarks(inventory.findings, settings.inventory, {
    keys: before?.declared.inputs.warnings ?? [],
    since: base,
    command: commandLine({ stack }, "check"),
  });
  return {
    commit,
    stack,
    warnings: warningsIfBehind(commit),
    plan: { ...plan, ...findings, entries },
    notes: notes.filter((note) => note !== false),
  };
}

function warningsIfBehind(commit: Commit): string[] {
  const lead = commit.lead();
  if (!lead) return [];
  return [
    `this branch is ${counted(lead.count, "commit")} behind ${commit.title}, whose newer changes appear here as undone. Merge or rebase before up. To see only this branch's changes, compare with ${lead.fork.slice(0, 12)}.`,
  ];
}

function changedProgramFiles(commit: Commit): string[] {
  const files = programFiles(projectFolder());
  const committed = commit.read(...files);
  const plain = (text: string | undefined) => text?.replace(/^\uFEFF|\r/g, "");
  return files
    .filter((file, index) => plain(committed[index]) !== plain(readFileSync(file, "utf8")))
    .map((file) => relative(".", file));
}
