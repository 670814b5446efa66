/** Runs `fleet deploy`: finds the commit, previews it, asks, pins it, runs `up`, and goes back if that fails. */

import {
  readRefusal,
  refusalText,
  withShownInputs,
} from "../../components/features/confirmation/shownInputs";
import { splitPatterns } from "../../components/fleet/limit";
import { DETAILS_VARIABLE } from "../../components/fleet/report/recapFile";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { SECRET_SETTINGS } from "../../components/features/repair/programDigest";
import { canAsk, confirm } from "../confirm";
import { applyLimit, type LimitOptions } from "../limitOption";
import { deployToMacs } from "../mac/deploy";
import { interruptibly } from "../operate/approval";
import { INTERRUPTED } from "../operate/results";
import { stackForPulumi } from "../stack/choice";
import { stackFlagOf } from "../stack/flag";
import { loadStackContext } from "../stack/settings";
import { tableWidth } from "../terminal";
import { UsageError } from "../usageError";
import {
  busyCanaries,
  type Deployment,
  type Ending,
  hasArrived,
  hostsOn,
  withMembers,
} from "./deployment";
import { type Edits, watchFiles, watchPreviews } from "./edits";
import { up } from "./engine";
import { short, tell } from "./lines";
import { showPlan } from "./plan";
import { renderEnding } from "./recapText";
import { withTarget } from "./repository";
import { settle } from "./settle";
import { readPin, repositoryOf, writeCommit } from "./sourcePin";
import { afterWaitForCanary } from "./waitForCanary";
import { waitCommands } from "./waitText";

export interface DeployOptions extends LimitOptions {
  readonly stack?: string;
  readonly dryRun?: boolean;
  readonly details?: boolean;
  readonly yes?: boolean;
  readonly waitForCanary?: boolean;
  /** Leaves the question out like `yes`, but still asks for a Mac's password. */
  readonly isConfirmed?: boolean;
  /** Makes no run if the stack's settings are not those to which the fleet has just been rolled back. */
  readonly keepsSettings?: boolean;
}

export interface Deployed {
  readonly code: number;
  /** The hosts that run the commit in the end. It is undefined if there was no run. */
  readonly updated?: readonly string[];
  /** Set if no host has got the commit, because those that seemed free have failed, and these were busy. */
  readonly stillBusy?: { readonly commit: string; readonly hosts: readonly string[] };
  /** True if `keepsSettings` has prevented the run. */
  readonly hasOtherSettings?: boolean;
}

/** Deploys the ref, and returns the exit code. */
export async function deploy(ref: string | undefined, options: DeployOptions): Promise<number> {
  return (await deployWithResult(ref, options)).code;
}

export async function deployWithResult(
  ref: string | undefined,
  options: DeployOptions,
): Promise<Deployed> {
  const limit = process.env["P2P_LIMIT"];
  const first = await withShownInputs(() => planAndShip(ref, options));
  if (!first.stillBusy || !options.waitForCanary) return first;
  const { commit, hosts } = first.stillBusy;
  tell("\nNo free host could try it. Planning again, with a wait for a busy one.");
  // The run that has confirmed the old pin had no limit.
  if (limit !== undefined) process.env["P2P_LIMIT"] = limit;
  return withShownInputs(() => planAndShip(commit, options, hosts));
}

/** @param busy the hosts to wait for, whatever the preview finds */
async function planAndShip(
  ref: string | undefined,
  options: DeployOptions,
  busy?: readonly string[],
): Promise<Deployed> {
  applyLimit(options);
  if (options.details) process.env[DETAILS_VARIABLE] = "1";
  const stack = options.stack ?? stackForPulumi().name;
  if (stack === undefined)
    throw new UsageError("no stack is chosen", "run this in your project's folder, with --stack");
  const pin = readPin(stack);
  const { settings, file: inventory } = loadStackContext(undefined, { stack }, "all");
  const editedFiles = watchFiles(pin.file, inventory);
  const limit = process.env["P2P_LIMIT"];
  const given = {
    pinned: pin.commit,
    file: pin.file,
    stackFlag: stackFlagOf(options),
    limit: limit === undefined ? null : splitPatterns(limit),
    hasYes: options.yes,
    hasRepair: settings.repair !== null,
    hasOtherStacks: settings.shard !== null,
  };
  const mayWait = options.waitForCanary === true || settings.rollout.drainSeconds === 0;
  const address = await repositoryOf(stack);
  const deployment = await withTarget(address, ref, (target, compare) =>
    showPlan(
      { stack, pin, compare, isNamed: ref !== undefined, mayWait, busy },
      { ...given, target },
    ),
  );
  if (typeof deployment === "number") return { code: deployment };
  const { awaited = [] } = deployment;
  if (options.dryRun) return { code: 0 };
  if (options.keepsSettings && deployment.hasOtherSettings) {
    tell("fleet: no run was made, because the stack still has settings that were rolled back");
    return { code: 1, hasOtherSettings: true };
  }
  if (!(await isApproved(deployment, awaited.length > 0, options))) return { code: 1 };

  const editedInputs = watchPreviews();
  const edits: Edits = () => [...new Set([...editedFiles(), ...editedInputs()])];
  const unlessEdited = (next: () => Promise<Deployed>): Promise<Deployed> => {
    const edited = editedFiles();
    return edited.length > 0 ? Promise.resolve(refuse(edited)) : next();
  };
  const run = () => unlessEdited(() => ship({ stack, deployment, settings, edits }, options));
  if (awaited.length === 0) return run();
  const runOrAdvise = async (): Promise<Deployed> => {
    const ended = await run();
    if (!ended.updated) process.stdout.write(`${waitCommands(deployment)[0]}\n`);
    return ended;
  };
  return unlessEdited(() => afterWaitForCanary(awaited, stack, deployment, runOrAdvise));
}

/** @param needsWait true if every host that could be the canary is busy */
async function isApproved(
  deployment: Deployment,
  needsWait: boolean,
  { yes, isConfirmed, waitForCanary }: DeployOptions,
): Promise<boolean> {
  const commit = short(deployment.target.commit);
  const hasYes = yes === true || isConfirmed === true;
  const asks = !hasYes && canAsk();
  const question = needsWait
    ? `Wait for the first free one, and deploy ${commit}?`
    : `Deploy ${commit}?`;
  const lacksWait = needsWait && !waitForCanary;
  if (asks ? await confirm(question) : hasYes && !lacksWait) return true;
  tell(`fleet: nothing was changed${asks || lacksWait ? "" : "; --yes carries out the plan"}`);
  if (lacksWait) process.stdout.write(`${waitCommands(deployment).join("\n")}\n`);
  return false;
}

interface Shipment {
  readonly stack: string;
  readonly deployment: Deployment;
  readonly settings: FleetSettings;
  readonly edits: Edits;
}

function ship(shipment: Shipment, options: DeployOptions): Promise<Deployed> {
  const { stack, deployment, settings } = shipment;
  const { commit } = deployment.target;
  const work = async (signal: AbortSignal): Promise<Deployed> => {
    // The file may have a new comment by now.
    writeCommit(readPin(stack), commit);
    tell(`Deploying ${short(commit)}...`);
    const run = await up(stack, `fleet deploy ${short(commit)}`);
    const changed = readRefusal();
    if (changed) {
      const written = readPin(stack);
      if (written.commit === commit) writeCommit(written, deployment.pinned);
      return refuse(changed);
    }
    const macs = run.result
      ? await deployToMacs(run.result, deployment.limit ?? settings.limit, options, signal)
      : [];
    const result = run.result && withMembers(run.result, macs);
    // A Mac that is not held may run the commit now, or will after its command.
    const ending: Ending =
      result && macs.some(({ outcome }) => outcome !== "held")
        ? { pin: "new", result }
        : await settle({ ...shipment, signal }, { ...run, result });
    process.stdout.write(`\n${renderEnding(deployment, ending, tableWidth(), macs)}`);
    const updated = hostsOn(commit, result);
    if (signal.aborted || macs.some(({ interrupted }) => interrupted))
      return { code: INTERRUPTED, updated };
    const hasFailed = run.code !== 0 || macs.some(({ outcome }) => outcome === "failed");
    const isShipped = ending.pin === "new" && hasArrived(commit, result);
    const hosts = isShipped ? [] : busyCanaries(result?.commits);
    const stillBusy = hosts.length > 0 ? { commit, hosts } : undefined;
    return { code: isShipped && !hasFailed ? 0 : 1, updated, stillBusy };
  };
  // The second Ctrl-C ends Pulumi at once, and the verdict has to follow that.
  const notice =
    "hosts that are switching finish, those that wait for a job stop waiting, and no other begins";
  return interruptibly(notice, work, 3);
}

function refuse(changed: readonly string[]): Deployed {
  tell(`fleet: ${refusalText(changed)}`);
  if (changed.includes(SECRET_SETTINGS))
    tell(
      "If ESC issues a secret anew for each run, set p2p:source.commit yourself, and run fleet up.",
    );
  return { code: 1 };
}
