/** Shows what goes, asks, uninstalls the Macs and the other hosts, runs `pulumi destroy`, and says what stays. */

import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { readRefusal, withShownInputs } from "../../components/features/confirmation/shownInputs";
import { HANDLES_MACS } from "../../components/fleet/common/destroyGuard";
import {
  DESTROY_OVERRIDES,
  END_JOBS,
  isSet,
  WAIT_FOR_JOBS,
} from "../../components/fleet/common/overrides";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type NextStep } from "../../components/fleet/next/nextStep";
import { wasDeployed } from "../../components/fleet/run/dropped";
import { type Division } from "../../components/fleet/run/shard/parts";
import { MAX_DRAIN } from "../../components/fleet/settings/rollout";
import { readState } from "../../components/fleet/state/read";
import { projectRoot } from "../../components/shared/projectRoot";
import { escapeControls } from "../../hosts/finding";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { planOrErrors, readInventory } from "../shared/inventory/inventoryFile";
import { preview, up } from "../shared/pulumiRuns/recordedRun";
import { stackForDeleting } from "../shared/stack/choice";
import { writeSetting } from "../shared/stack/editSetting";
import { requireEnvironment } from "../shared/stack/files";
import { recordedOutputs } from "../shared/stack/fleetOutputs";
import { shortName, siblingOf } from "../shared/stack/name";
import { choosePulumi } from "../shared/stack/pulumi";
import { loadStackContext, type StackContext } from "../shared/stack/settings";
import { exportState, type StackState } from "../shared/stack/state";
import { canAsk, confirm } from "../shared/terminal/confirm";
import { foreground } from "../shared/terminal/foreground";
import { printNext } from "../shared/terminal/printNext";
import { printJson } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { type DestroyPlan, installedMacs, isNothingLeft, planDestroy, trainersIn } from "./plan";
import { cleanMacs, describeOrphans, type SearchScope } from "./search";
import {
  forLeftovers,
  type DestroyCall,
  keepFleet,
  pastObstacles,
  pushAbsent,
  waitAgain,
} from "./steps";
import { goingLines, obstacleLines, stayingLines, waitLine } from "./text";

export interface DestroyOptions {
  readonly stack?: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
}

interface Ending {
  readonly code: number;
  readonly destroyed?: boolean;
  /** Has what is left at the end. @default what the plan has found */
  readonly left?: DestroyPlan;
}

interface Work {
  readonly plan: DestroyPlan;
  readonly scope: SearchScope;
  /** The Macs that are uninstalled already. */
  readonly clean: readonly string[];
  /** These hosts finish their jobs before the Macs are uninstalled. */
  readonly drained: readonly string[];
  /** This attempt or an earlier one may have drained these hosts. */
  readonly mayBeDrained: readonly string[];
}

/** `fleet drain` ends with this exit code at its time limit. */
const JOBS_STILL_RUN = 3;

const BY_HAND = "take the steps by hand: docs/operate/runs.md#uninstalling-everything";

/** Returns the exit code. */
export function destroy(options: DestroyOptions): Promise<number> {
  const stack = options.stack ?? stackForDeleting();
  if (stack === undefined)
    throw new UsageError("no stack is chosen", "run this in your project's folder, with --stack");
  return withShownInputs(() => new Destruction(stack, options).run());
}

class Destruction {
  private readonly context: StackContext;
  private readonly file: string;
  /** The text of the stack's file, as it is and with `p2p:state: absent`. */
  private readonly before: string;
  private readonly after: string;

  constructor(
    private readonly stack: string,
    private readonly options: DestroyOptions,
  ) {
    this.context = loadStackContext(undefined, { stack }, "all");
    this.file = requireEnvironment(stack).file;
    this.before = readFileSync(this.file, "utf8");
    const after = writeSetting(this.before, "state", [[[], "absent"]]);
    if (after === undefined) throw new UsageError(`${this.file} cannot be edited safely`, BY_HAND);
    this.after = after;
  }

  async run(): Promise<number> {
    const { stack, context, options } = this;
    const state = exportState(stack);
    if (recordedOutputs(state).size > 1)
      throw new UsageError("the stack has several fleets", BY_HAND);
    const inventory = planOrErrors(readInventory(context.file), context.file, context.planOptions);
    if (!inventory) return 1;
    refuseWhileShardsRun(stack, context.divide?.(inventory.plan));
    // The setting is meant for restarts. Here, only the flag ends training.
    if (context.settings.rollout.endJobs && !isSet(END_JOBS)) process.env[END_JOBS] = "false";
    process.stderr.write("Checking the hosts...\n");
    const recap = await preview(stack, this.file, this.after);
    if (!recap) return 1;
    if (!recap.isUninstall)
      throw new UsageError(
        "the program does not take p2p:state from the stack's settings",
        'pass state: "absent" to new Fleet, and run this again',
      );
    const [outputs = {}] = recordedOutputs(state).values();
    const { recap: last, hosts = {} } = readState(outputs, "recap", "hosts");
    const scope = { ...inventory, settings: context.settings };
    const macs = installedMacs(inventory.plan, last);
    // Without folders, an earlier attempt may have uninstalled the Macs.
    const clean = macs.length === 0 ? await cleanMacs(scope) : [];
    const plan = planDestroy(recap, state.resources, macs, clean);
    // A leading Mac receives the jobs' results. Without a drain, it would hand out new jobs all the while.
    const hasToWait = macs.includes(scope.plan.coordinator ?? "") && trainersIn(plan).length > 0;
    const leaving = [...plan.uninstall, ...trainersIn(plan)].filter((name) => !macs.includes(name));
    const drained = hasToWait ? leaving.filter((name) => wasDeployed(hosts[name])) : [];
    // An earlier attempt has uninstalled that Mac only after its wait.
    const mayBeDrained = clean.includes(scope.plan.coordinator ?? "") ? leaving : drained;
    const ending = await this.carryOut({ plan, scope, drained, mayBeDrained, clean }, state);
    const { code, destroyed = false, left: { stays, failures } = plan } = ending;
    if (options.json) printJson({ stack, ...plan, stays, failures, destroyed });
    return code;
  }

  private async carryOut(work: Work, state: StackState): Promise<Ending> {
    const { plan, scope } = work;
    const { invocation } = this;
    if (state.resources.length === 0 && isNothingLeft(plan, this.before === this.after)) {
      const left = { ...plan, untouched: [...plan.untouched, ...plan.obstacles] };
      const verdict =
        "Nothing to destroy: the stack is empty, and the hosts that were checked are clean.";
      return this.end(verdict, left, scope);
    }
    const blocking = this.showPlan(work);
    if (blocking.obstacles.length + blocking.failures.length > 0)
      return this.stop("nothing was changed", pastObstacles(plan, invocation, []), blocking);
    if (this.options.dryRun) {
      printNext(forLeftovers({ ...plan, stays: [] }, invocation), this.stream);
      return { code: 0 };
    }
    const { yes, json } = this.options;
    const asks = !yes && !json && canAsk();
    if (!(asks ? await confirm(`Destroy the stack ${shortName(this.stack)}?`) : yes))
      return this.stop(`nothing was changed${asks ? "" : "; --yes carries out the plan"}`);

    // The Macs go first, because the run with p2p:state: absent drops their installers' folders from the stack.
    const stopped = await this.uninstallMacs(work);
    if (stopped) return stopped;
    if (this.after !== this.before) replaceFile(this.file, this.before, this.after);
    // While a host or a device is left, a repeat needs the stack's records, and the host its tunnel.
    const { isComplete, left, hasResult } = await this.uninstallHosts(work);
    if (!isComplete || (await this.deleteResources()) !== 0) {
      const open = hasResult ? left : { ...left, obstacles: [], failures: [] };
      const step = pastObstacles(open, invocation, keepFleet(invocation, work.mayBeDrained, true));
      return { ...this.stop("the stack is only partly destroyed", step, open), left };
    }
    const verdict = `Destroyed. ${this.file} now has p2p:state: absent, so up installs nothing.`;
    return this.end(verdict, left, scope, pushAbsent(this.file, invocation));
  }

  /** Prints the plan, and returns it with only the obstacles that the command does not wait for. */
  private showPlan({ plan, scope: { settings }, drained }: Work): DestroyPlan {
    this.say(...goingLines(plan, settings), ...stayingLines(plan, settings));
    const trainers = trainersIn(plan);
    if (trainers.length === 0 || !isSet(WAIT_FOR_JOBS)) return plan;
    this.say(waitLine(trainers, drained.length > 0));
    return { ...plan, obstacles: plan.obstacles.filter(({ kind }) => kind !== "deferred") };
  }

  /** Returns the ending if the command has to stop, or undefined if every Mac is clean. */
  private async uninstallMacs({ plan, drained }: Work): Promise<Ending | undefined> {
    const { invocation } = this;
    const keep = keepFleet(invocation, drained, false);
    const limit = ["--timeout", String(MAX_DRAIN)];
    const code =
      drained.length > 0 ? await this.runFleet("drain", ...drained, "--yes", ...limit) : 0;
    if (code !== 0) {
      const why =
        code === JOBS_STILL_RUN
          ? "jobs still run after a day"
          : "the wait for the jobs has not finished";
      const verdict = `nothing is uninstalled, because ${why}; no job was ended, and the hosts stay drained`;
      return this.stop(verdict, waitAgain(invocation, keep));
    }
    const flags = isSet(END_JOBS) ? ["--end-jobs"] : [];
    for (const name of plan.macs)
      if ((await this.runFleet("install", name, "--uninstall", ...flags)) !== 0)
        return this.stop(
          `${name} is not uninstalled`,
          pastObstacles({ ...plan, obstacles: [] }, invocation, keep),
        );
    return undefined;
  }

  private runFleet(...words: string[]): Promise<number> {
    const fleet = [process.execPath, join(projectRoot(), "bin", "fleet.js")];
    return foreground([...fleet, ...words, "--stack", this.stack], { stdout: 2 });
  }

  /** Runs `up`, and returns what the hosts and the APIs have left after it. */
  private async uninstallHosts({ plan, clean }: Work) {
    process.stderr.write("Uninstalling the hosts...\n");
    process.env[HANDLES_MACS] = "true";
    const { code, result } = await up(this.stack, "fleet destroy");
    if (readRefusal()) process.stderr.write("fleet: the fleet has changed since the plan\n");
    if (!result || result.plan) return { isComplete: false, left: plan, hasResult: false };
    const left = planDestroy(result, [], plan.macs, clean);
    for (const note of result.notices ?? [])
      if (!result.leftovers?.some(({ reason }) => reason === note))
        this.say(...`Note: ${note}`.split("\n"));
    const isComplete = code === 0 && left.obstacles.length + left.failures.length === 0;
    return { isComplete, left, hasResult: true };
  }

  /** Asks the APIs for what no state had, and prints everything that stays. */
  private async end(
    verdict: string,
    known: DestroyPlan,
    scope: SearchScope,
    ...steps: NextStep[]
  ): Promise<Ending> {
    const orphans = await describeOrphans(this.stack, scope);
    const left = { ...known, stays: [...known.stays, ...orphans] };
    this.say(verdict, ...stayingLines(left, scope.settings));
    printNext([...steps, ...forLeftovers(left, this.invocation)], this.stream);
    return { code: 0, destroyed: true, left };
  }

  private deleteResources(): Promise<number> {
    process.stderr.write("Deleting the stack's resources...\n");
    const { command, env } = choosePulumi();
    const words = ["destroy", "--stack", this.stack, "--yes", "--skip-preview"];
    return foreground([command, ...words, "--suppress-outputs"], { env, stdout: 2 });
  }

  private get invocation(): DestroyCall {
    const overrides = DESTROY_OVERRIDES.filter(isSet);
    return { stack: this.options.stack, pulumiStack: shortName(this.stack), overrides };
  }

  /** Ends with the verdict, what is in the way, and the step past that. */
  private stop(verdict: string, step?: NextStep, inTheWay?: DestroyPlan): Ending {
    process.stderr.write(`fleet: ${verdict}\n`);
    if (inTheWay) this.say(...obstacleLines(inTheWay));
    printNext(step ? [step] : [], this.stream);
    return { code: 1 };
  }

  private get stream(): NodeJS.WriteStream {
    return this.options.json ? process.stderr : process.stdout;
  }

  private say(...lines: string[]): void {
    for (const line of lines) this.stream.write(`${escapeControls(line)}\n`);
  }
}

/** The other stacks of a divided fleet take their settings from the one with the voters, so that one goes last. */
function refuseWhileShardsRun(stack: string, division: Division | undefined): void {
  if (division?.voters !== basename(stack)) return;
  const running = Object.keys(division.stacks)
    .filter((name) => name !== division.voters)
    .map((name) => siblingOf(stack, name))
    .find((name) => exportState(name).resources.length > 0);
  if (running !== undefined)
    throw new UsageError(
      `the stack ${running} takes its settings from this one, and has to go first`,
      commandLine({ stack: running }, "destroy"),
    );
}
