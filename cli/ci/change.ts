/** Shows a pull request's change for `fleet ci check`, and decides whether `up` would refuse it. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { programFiles } from "../../components/features/repair/programDigest";
import { projectRoot } from "../../components/shared/projectRoot";
import { projectFolder } from "../shared/comparison/commit";
import { compareWith, differenceText } from "../shared/comparison/compare";
import { withoutPlaceholders } from "../shared/comparison/secrets";
import { Sides, UnplannedError, WORKING_TREE } from "../shared/comparison/sides";
import { sourcesOf } from "../shared/comparison/sources";
import { readInventory } from "../shared/inventory/inventoryFile";
import { UsageError } from "../shared/terminal/usageError";

export interface CheckedChange {
  readonly text: string;
  readonly isRefused: boolean;
}

const NO_BASE =
  'The changes are not shown, because the job has not fetched the base of the pull request; see "Writing the workflow again" in docs/operate/pull-requests.md.';

const IF_NEVER_DEPLOYED =
  "This assumes that the base is deployed. If it was never deployed, up accepts the change: add --never-deployed to fleet ci check in this pull request, and remove that after the next up.";

/** Matches code that creates the component, also under another name. */
const COMPONENT = /\b(new|extends)\s+Fleet\b|\.Fleet\b|[{,]\s*Fleet\s*([,:}]|as\b)/;

/** @param base is null if the clone lacks it */
export async function checkChange(
  stack: string,
  base: string | null,
  neverDeployed = false,
): Promise<CheckedChange> {
  const sides = new Sides(stack);
  const compared =
    base === null ? null : await orError(compareWith(base, stack, sides, neverDeployed));
  if (compared && !(compared instanceof Error))
    return { text: differenceText(compared), isRefused: false };

  const said = compared?.message ?? NO_BASE;
  const unplanned = compared instanceof UnplannedError ? compared : undefined;
  const alone = await orError(sides.workingTree(null));
  if (unplanned?.side === WORKING_TREE)
    return verdict(stack, unplanned, alone instanceof Error ? [said] : [said, IF_NEVER_DEPLOYED]);
  // A fault that the base has too is not this pull request's.
  return alone instanceof UnplannedError && alone.reason !== unplanned?.reason
    ? verdict(stack, alone, [said, alone.message])
    : { text: `${said}\n`, isRefused: false };
}

function orError<T>(work: Promise<T>): Promise<T | Error> {
  return work.catch((error: unknown) => {
    if (error instanceof UnplannedError || error instanceof UsageError) return error;
    throw error;
  });
}

function verdict(
  stack: string,
  { reason }: UnplannedError,
  lines: readonly string[],
): CheckedChange {
  const unread = unreadSource(stack, reason);
  const end = unread
    ? `This does not fail the check, which cannot read ${unread}.`
    : "This fails the check.";
  return { text: [...lines, end, ""].join("\n"), isRefused: !unread };
}

/** Names a source of settings with which `up` may plan what the files alone do not allow. */
function unreadSource(stack: string, reason: string): string | undefined {
  if (withoutPlaceholders(reason) !== reason) return "encrypted values";
  const own = join(projectRoot(), "bin");
  const code = programFiles(projectFolder()).filter((file) => !file.startsWith(own));
  if (code.some((file) => COMPONENT.test(readFileSync(file, "utf8"))))
    return "the arguments of new Fleet";
  try {
    return sourcesOf(stack, readInventory, readInventory).hasEnvironment
      ? "ESC environments"
      : undefined;
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}
