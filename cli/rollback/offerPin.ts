/** After a rollback, puts the old commit back into the stack's file if the user agrees. */

import { commandLine } from "../../components/fleet/next/commandLine";
import { type HostSelection } from "../shared/restarts/hostSelection";
import { type RollbackOptions } from "../shared/restarts/options";
import { readPin, withCommit, writeCommit } from "../shared/stack/sourcePin";
import { canAsk, confirm } from "../shared/terminal/confirm";
import { UsageError } from "../shared/terminal/usageError";

interface WrittenPin {
  readonly commit: string;
  readonly file: string;
  /** The entries of `advice` in JSON. */
  readonly advice: readonly string[];
}

/** Offers to write the commit. Returns undefined if the file stays as it is. */
export async function offerPin(
  { stack, settings }: HostSelection,
  commit: string,
  options: RollbackOptions,
): Promise<WrittenPin | undefined> {
  const asks = !options.yes && !options.json && canAsk();
  if (stack === undefined || settings.source?.commit === commit || !(options.write ?? asks))
    return undefined;
  try {
    const pin = readPin(stack);
    // An edit that is impossible is not offered.
    withCommit(pin, commit);
    const question = `\nPut ${commit.slice(0, 7)} back into ${pin.file}, so that the next up keeps it?`;
    if (!options.write && !(await confirm(question))) return undefined;
    writeCommit(pin, commit);
    const up = commandLine({ stack: options.stack }, "up");
    const advice = [
      `${pin.file} pins ${commit.slice(0, 7)} again. Commit and push it.`,
      ...(settings.repair ? [`fleet repair and failover are suspended until you run: ${up}`] : []),
    ];
    return { commit, file: pin.file, advice };
  } catch (error) {
    // The hosts are rolled back, and the advice says what to set by hand.
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`fleet: ${error.message}\n`);
    return undefined;
  }
}
