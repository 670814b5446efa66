/**
 * The operator has approved the plan of `fleet deploy`. This pins the commit, runs `up`, installs the Macs, and reports.
 * Example: the inventory was edited after the plan was shown. Nobody has approved that, so nothing is pinned or run.
 * Rules: components/fleet/deploys/README.md#the-pin
 */

import { readRefusal, refusalText } from "../../components/features/confirmation/shownInputs";
import { SECRET_SETTINGS } from "../../components/features/repair/programDigest";
import { look } from "../../components/fleet/conditions/step";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { endsTurns, installMacs } from "../shared/mac/afterRun";
import { describeLeftBehind, LEADER_LEFT_BEHIND, withMembers } from "../shared/mac/recap";
import { up } from "../shared/pulumiRuns/recordedRun";
import { interruptibly } from "../shared/restarts/approval";
import { type OperateOptions } from "../shared/restarts/options";
import { INTERRUPTED } from "../shared/restarts/results";
import { readPin, writeCommit } from "../shared/stack/sourcePin";
import { tableWidth } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { type Edits, watchFiles } from "../shared/up/edits";
import { stepsAfter } from "./advice";
import {
  busyCanaries,
  type Deployed,
  type Deployment,
  type Ending,
  hasArrived,
  hostsOn,
} from "./deployment";
import { short, tell } from "./lines";
import { renderEnding } from "./recapText";
import { settle } from "./settle";
import { waitForVoters } from "./waitForVoters";

export interface Shipment {
  readonly stack: string;
  readonly deployment: Deployment;
  readonly settings: FleetSettings;
  /** The inventory's path. */
  readonly inventory: string;
  /** Names what has changed in the stack's file and the inventory since the plan. */
  readonly editedFiles: Edits;
  /** Does the same for the other inputs of the program. */
  readonly editedInputs: Edits;
}

export async function ship(shipment: Shipment, options: OperateOptions): Promise<Deployed> {
  const edited = shipment.editedFiles();
  if (edited.length > 0) return refuseOutdatedPlan(edited);
  const notice =
    "hosts that are switching finish, those that wait for a job stop waiting, and no other begins";
  // The second Ctrl-C ends Pulumi at once, and the verdict has to follow that.
  return interruptibly(notice, (signal) => pinAndRun(shipment, options, signal), 3);
}

async function pinAndRun(
  { stack, deployment, settings, inventory, editedFiles, editedInputs }: Shipment,
  options: OperateOptions,
  signal: AbortSignal,
): Promise<Deployed> {
  const { commit } = deployment.target;
  // The file is read again, so that a comment which was added since the plan is not overwritten.
  const before = readPin(stack);
  writeCommit(before, commit);
  tell(`Deploying ${short(commit)}...`);
  const editedSincePin = watchFiles(before.file, inventory);
  const first = await up(stack, `fleet deploy ${short(commit)}`);
  const changed = readRefusal();
  if (changed) {
    const written = readPin(stack);
    if (written.commit === commit) writeCommit(written, before.commit);
    return refuseOutdatedPlan(changed);
  }

  const limit = deployment.limit ?? settings.limit;
  const early = first.result ? await installMacs(first.result, limit, options, signal) : [];
  const waits = deployment.waitsForJobs && first.result && !early.some(endsTurns);
  const waited = waits
    ? await waitForVoters(
        { ...first, result: first.result },
        { stack, deployment, edits: editedSincePin, signal },
      )
    : undefined;
  if (waited?.stop?.kind === "stopped") return overtaken(deployment, waited.stop.why);
  const run = waited ?? first;
  const hasRunAgain = waited && waited.result !== first.result;
  const macs = hasRunAgain
    ? await installMacs(waited.result, limit, options, signal, early)
    : early;
  const result = run.result && withMembers(run.result, macs);
  const edits: Edits = () => [...new Set([...editedFiles(), ...editedInputs()])];
  // Somebody who has moved the pin meanwhile, as a rollback does, no longer wants a second attempt.
  const isStillPinned = latestPin(stack) === commit;
  // A Mac that is not held may run the commit now, or will after its command.
  const ending: Ending =
    result && macs.some(({ outcome, keepsRelease }) => outcome !== "held" && !keepsRelease)
      ? { pin: "new", result }
      : await settle({ stack, deployment, signal, edits }, { ...run, result });
  const waitsNext = deployment.waitsNext && isStillPinned && !signal.aborted;
  const shown = { ...withLatestPin(deployment, ending, stack), waitsNext };
  process.stdout.write(`\n${renderEnding(shown, ending, tableWidth(), macs)}`);

  if (waited?.stop) tell(`fleet: the wait has ended, because ${waited.stop.why}`);

  const [updated, steps] = [hostsOn(commit, result), stepsAfter(shown, ending, macs)];
  if (signal.aborted || macs.some(({ interrupted }) => interrupted))
    return { code: INTERRUPTED, updated, steps };
  const hasFailed =
    run.code !== 0 ||
    waited?.stop?.kind === "late" ||
    macs.some(({ outcome }) => outcome === "failed");
  const isShipped = ending.pin === "new" && hasArrived(commit, result);
  const hosts = result?.isRolledBack || !isStillPinned ? [] : busyCanaries(result?.commits);
  const stillBusy = hosts.length > 0 ? { commit, hosts, pinned: shown.pinned } : undefined;
  const leftBehind = isShipped && result ? describeLeftBehind(result) : undefined;
  if (leftBehind) tell(`fleet: ${leftBehind}`);
  const code = !isShipped || hasFailed ? 1 : leftBehind ? LEADER_LEFT_BEHIND : 0;
  return { code, updated, steps, stillBusy };
}

/** Ends a deploy whose wait something else has overtaken. Its recap would describe a fleet that no longer exists. */
function overtaken(deployment: Deployment, why: string): Deployed {
  tell(
    `fleet: ${short(deployment.target.commit)} is not brought to the hosts that train, because ${why}`,
  );
  const status = commandLine({ stack: deployment.stack }, "status");
  return { code: 1, steps: [look("To see what the hosts run now", status, "code")] };
}

/** Adds what the stack's file pins in the end, because a rollback or an editor may have changed it during the run. */
function withLatestPin(deployment: Deployment, ending: Ending, stack: string): Deployment {
  const commit = latestPin(stack);
  if (commit === undefined) return deployment;
  if (ending.pin === "old") return { ...deployment, pinned: commit };
  return commit === deployment.target.commit
    ? deployment
    : { ...deployment, pinnedMeanwhile: commit };
}

/** Returns undefined for a file that is half edited, which must not hide the run's result. */
function latestPin(stack: string): string | undefined {
  try {
    return readPin(stack).commit;
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

/** @param changed names the inputs that are no longer those of the plan */
export function refuseOutdatedPlan(changed: readonly string[]): Deployed {
  tell(`fleet: ${refusalText(changed)}`);
  if (changed.includes(SECRET_SETTINGS))
    tell(
      "If ESC issues a secret anew for each run, set p2p:source.commit yourself, and run fleet up.",
    );
  return { code: 1 };
}
