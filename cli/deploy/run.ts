/** Runs `fleet deploy`: finds the commit, previews it, asks, pins it, runs `up`, and goes back if no host runs it. */

import {
  readRefusal,
  refusalText,
  withShownInputs,
} from "../../components/confirmation/shownInputs";
import { SECRET_SETTINGS } from "../../components/repair/programDigest";
import { matchesLimit, splitPatterns, uselessPatterns } from "../../components/fleet/limit";
import { noticeLines, outlookLines } from "../../components/fleet/plan/outlook";
import { planLines } from "../../components/fleet/plan/text";
import { type RunRecap } from "../../components/fleet/report/commits";
import { suggestFrom } from "../../hosts/suggestions";
import { hostNames } from "../completion/hostNames";
import { canAsk, confirm } from "../confirm";
import { applyLimit, type LimitOptions } from "../limitOption";
import { deployToMacs } from "../mac/deploy";
import { interruptibly } from "../operate/approval";
import { INTERRUPTED } from "../operate/results";
import { type ProgramRun } from "../recapLast";
import { stackForPulumi } from "../stack/choice";
import { loadStackContext } from "../stack/settings";
import { tableWidth } from "../terminal";
import { UsageError } from "../usageError";
import { type Deployment, type Ending, hostsOn, unaskedChanges, withMembers } from "./deployment";
import { type Edits, watchFiles, watchPreviews } from "./edits";
import { preview, up } from "./engine";
import { historyLines, mayTakeBack, type Replaced, runningCommits } from "./history";
import { renderEnding } from "./recapText";
import { type Compare, withTarget } from "./repository";
import { readPin, repositoryOf, type SourcePin, withCommit, writeCommit } from "./sourcePin";
import { wantsDetails, DETAILS_VARIABLE } from "../../components/fleet/report/recapFile";

export interface DeployOptions extends LimitOptions {
  readonly stack?: string;
  readonly dryRun?: boolean;
  readonly details?: boolean;
  readonly yes?: boolean;
}

const tell = (text: string): void => void process.stderr.write(`${text}\n`);

/** Deploys the ref, and returns the exit code. */
export function deploy(ref: string | undefined, options: DeployOptions): Promise<number> {
  return withShownInputs(() => planAndShip(ref, options));
}

async function planAndShip(ref: string | undefined, options: DeployOptions): Promise<number> {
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
    stackFlag: options.stack === undefined ? "" : ` --stack ${options.stack}`,
    limit: limit === undefined ? null : splitPatterns(limit),
    hasRepair: settings.repair !== null,
    hasOtherStacks: settings.shard !== null,
  };
  const address = await repositoryOf(stack);
  const deployment = await withTarget(address, ref, (target, compare) =>
    showPlan({ stack, pin, compare, isNamed: ref !== undefined }, { ...given, target }),
  );
  if (typeof deployment === "number") return deployment;
  if (options.dryRun) return 0;
  const { commit } = deployment.target;
  const asks = !options.yes && canAsk();
  if (!options.yes && !(asks && (await confirm(`Deploy ${commit.slice(0, 7)}?`)))) {
    tell(`fleet: nothing was changed${asks ? "" : "; --yes carries out the plan"}`);
    return 1;
  }

  const edited = editedFiles();
  if (edited.length > 0) return refuse(edited);
  const editedInputs = watchPreviews();
  const edits: Edits = () => [...new Set([...editedFiles(), ...editedInputs()])];
  const ship = async (signal: AbortSignal): Promise<number> => {
    // The file may have a new comment by now.
    writeCommit(readPin(stack), commit);
    tell(`Deploying ${commit.slice(0, 7)}...`);
    const run = await up(stack, `fleet deploy ${commit.slice(0, 7)}`);
    const changed = readRefusal();
    if (changed) {
      const written = readPin(stack);
      if (written.commit === commit) writeCommit(written, pin.commit);
      return refuse(changed);
    }
    const macs = run.result
      ? await deployToMacs(run.result, given.limit ?? settings.limit, options, signal)
      : [];
    const result = run.result && withMembers(run.result, macs);
    // A Mac that is not held may run the commit now, or will after its command.
    const ending: Ending =
      result && macs.some(({ outcome }) => outcome !== "held")
        ? { pin: "new", result }
        : await settle(stack, deployment, { ...run, result }, signal, edits);
    process.stdout.write(`\n${renderEnding(deployment, ending, tableWidth(), macs)}`);
    if (signal.aborted || macs.some(({ interrupted }) => interrupted)) return INTERRUPTED;
    if (run.code !== 0 || macs.some(({ outcome }) => outcome === "failed")) return 1;
    return ending.pin === "new" && hostsOn(commit, result).length > 0 ? 0 : 1;
  };
  // The second Ctrl-C ends Pulumi at once, and the verdict has to follow that.
  return interruptibly("hosts that have begun finish, and no other begins", ship, 3);
}

function refuse(changed: readonly string[]): number {
  tell(`fleet: ${refusalText(changed)}`);
  if (changed.includes(SECRET_SETTINGS))
    tell(
      "If ESC issues a secret anew for each run, set p2p:source.commit yourself, and run fleet up.",
    );
  return 1;
}

interface PlanRequest {
  readonly stack: string;
  readonly pin: SourcePin;
  readonly compare: Compare;
  /** This is true if the user has named a ref. */
  readonly isNamed: boolean;
}

/**
 * Previews the deployment, and prints its plan.
 * @returns the deployment with what the plan adds, or an exit code if there is no plan
 * @throws UsageError if it would take commits back although the user has named no ref
 */
async function showPlan(
  { stack, pin, compare, isNamed }: PlanRequest,
  deployment: Deployment,
): Promise<Deployment | number> {
  const { target, stackFlag, limit } = deployment;
  tell(`Previewing ${target.commit.slice(0, 7)} on the hosts...`);
  const previewed = await interruptibly("interrupted; nothing was changed", async (signal) => {
    const result = await preview(stack, pin.file, withCommit(pin, target.commit));
    return signal.aborted ? INTERRUPTED : result;
  });
  if (typeof previewed === "number") return previewed;
  if (previewed === undefined) {
    checkLimit(stack, limit ?? []);
    tell("fleet: the preview has failed; nothing was changed");
    return 1;
  }
  if (previewed.wanted !== target.commit)
    throw new UsageError(
      `the program does not take its commit from p2p:source in ${pin.file}; nothing was changed`,
      "pass Fleet.stackSettings() to the fleet: docs/reference/component.md",
    );
  const replaced: Replaced[] = [];
  for (const running of runningCommits(deployment, previewed))
    replaced.push({ ...running, between: await compare(running.commit) });
  process.stderr.write(previewed.warnings);
  process.stdout.write(planText(deployment, previewed, replaced));
  // Somebody may have shipped a branch on purpose.
  if (!isNamed && replaced.some(mayTakeBack)) {
    const name = target.name ?? target.commit;
    const limitFlag = limit ? ` --limit '${limit.join()}'` : "";
    throw new UsageError(
      `the head of ${name} does not descend from every commit that the hosts run, so it would take changes back; nothing was changed`,
      `to ship it all the same: npx fleet deploy ${name}${limitFlag}${stackFlag}`,
    );
  }
  return { ...deployment, leaving: previewed.plan?.leaving, shown: previewed.plan?.entries };
}

function planText(
  { target, hasRepair, limit, stackFlag }: Deployment,
  recap: RunRecap,
  replaced: readonly Replaced[],
): string {
  const width = tableWidth();
  const lines = [
    ...(recap.plan ? planLines(recap.plan, width, wantsDetails()) : []),
    ...historyLines(target, replaced, width),
    ...Object.entries(recap.members ?? {}).flatMap(([name, { needsPassword, advice }]) =>
      needsPassword && advice && matchesLimit(name, limit ?? [])
        ? `${name} is installed last, which needs the password of its sudo.`
        : [],
    ),
    ...outlookLines(recap, width),
    ...noticeLines(recap, width, `npx fleet outputs${stackFlag}`),
    ...(hasRepair && limit
      ? ["With a limit, a new pin suspends fleet repair and failover until a run on all hosts."]
      : []),
  ];
  return `${lines.join("\n")}\n`;
}

/**
 * Explains a failed preview by a limit that matches no host. It is not checked earlier, because a team's program may
 * have another inventory than the stack's file names.
 * @throws UsageError
 */
function checkLimit(stack: string, limit: readonly string[]): void {
  const [first] = limit;
  const names = first === undefined ? [] : hostNames(["--stack", stack]);
  if (names.length === 0 || uselessPatterns(limit, names).length < limit.length) return;
  throw new UsageError(
    "--limit matches no host; nothing was changed",
    suggestFrom(names)(first ?? "").hint,
  );
}

/**
 * Puts the old pin back if no host runs the new commit. The run has confirmed the new pin for `fleet repair`, so
 * another `up` has to confirm the old one.
 */
async function settle(
  stack: string,
  deployment: Deployment,
  { result: recap, interrupted = [] }: ProgramRun,
  signal: AbortSignal,
  edits: Edits,
): Promise<Ending> {
  const { target, pinned } = deployment;
  const isAborted = (): boolean => signal.aborted;
  const activating = interrupted.filter(({ phase }) => phase === "activate");
  if (isAborted()) return { pin: "undecided", switching: activating.map(({ host }) => host) };
  if (recap && (target.commit === pinned || hostsOn(target.commit, recap).length > 0))
    return { pin: "new", result: recap };
  if (target.commit === pinned) return { pin: "undecided" };

  tell(`Checking whether a host runs ${target.commit.slice(0, 7)}...`);
  // Only a run on all hosts confirms.
  delete process.env["P2P_LIMIT"];
  // Pulumi may have written the file too.
  const pin = readPin(stack);
  const now = await preview(stack, pin.file, withCommit(pin, pinned));
  if (isAborted() || !(now ?? recap)) return { pin: "undecided" };
  // A host whose session was lost finishes by itself.
  const switching = (now?.commits ?? []).flatMap((one) =>
    one.isSwitching && (!recap || one.checkout === target.commit) ? one.host : [],
  );
  if (switching.length > 0) return { pin: "undecided", switching };
  if (hostsOn(target.commit, now).length > 0)
    return recap
      ? {
          pin: "new",
          result: {
            ...recap,
            commits: [
              ...(now?.commits ?? []),
              ...(recap.commits ?? []).filter(({ host }) => recap.members?.[host]),
            ],
          },
        }
      : { pin: "undecided" };
  writeCommit(pin, pinned);
  // A run that has not finished has confirmed nothing.
  if (!recap) return { pin: "old", result: recap, unconfirmed: null };

  const changed = now && unaskedChanges(deployment, now);
  if (!changed) return { pin: "old", result: recap, unconfirmed: "its preview has failed" };
  if (changed.length > 0) return { pin: "old", result: recap, unconfirmed: changed };
  const edited = edits();
  if (edited.length > 0)
    return { pin: "old", result: recap, unconfirmed: `${edited.join(", ")} changed meanwhile` };
  tell(`Confirming ${pinned.slice(0, 7)} again...`);
  const { result } = await up(stack, `fleet deploy: back to ${pinned.slice(0, 7)}`);
  const isConfirmed = result !== undefined && !isAborted();
  return { pin: "old", result: recap, unconfirmed: isConfirmed ? null : "its up has not finished" };
}
