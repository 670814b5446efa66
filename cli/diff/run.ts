/** Compares what a commit and the working tree declare, and prints the difference. */

import { differenceText, compareWith } from "../shared/comparison/compare";
import { UnplannedError } from "../shared/comparison/sides";
import { stackForPulumi } from "../shared/stack/choice";
import { printJson } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";

export interface DiffOptions {
  readonly stack?: string;
  readonly details?: boolean;
  readonly json?: boolean;
}

/** Prints the difference, and returns the exit code. */
export async function runDiff(ref: string, options: DiffOptions): Promise<number> {
  const stack = options.stack ?? stackForPulumi().name;
  if (stack === undefined)
    throw new UsageError("no stack is selected", "run this in the project, with --stack NAME");
  try {
    const difference = await compareWith(ref, stack);
    const { commit, plan, warnings, notes } = difference;
    const { hosts, leaving, entries } = plan;
    if (options.json)
      printJson({
        stack,
        base: commit.id,
        hosts,
        leaving,
        entries,
        errors: plan.errors,
        warnings: plan.warnings,
        notes: [...warnings, ...notes],
      });
    else process.stdout.write(differenceText(difference, options.details));
    return 0;
  } catch (error) {
    if (!(error instanceof UnplannedError)) throw error;
    process.stderr.write(`fleet: ${error.message}\n`);
    return 1;
  }
}
