/** Shows what goes, asks, and takes the three steps: the setting, the uninstall, and `pulumi destroy`. */

import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { readRefusal, withShownInputs } from "../../components/features/confirmation/shownInputs";
import {
  DESTROY_OVERRIDES,
  END_JOBS,
  flagOf,
  isSet,
  WAIT_FOR_JOBS,
} from "../../components/fleet/overrides";
import { type RunRecap } from "../../components/fleet/report/commits";
import { type Division } from "../../components/fleet/shard/parts";
import { readState } from "../../components/fleet/state/read";
import { projectRoot } from "../../components/shared/projectRoot";
import { escapeControls } from "../../hosts/finding";
import { canAsk, confirm } from "../confirm";
import { preview, up } from "../deploy/engine";
import { foreground } from "../foreground";
import { planOrErrors, readInventory } from "../inventoryFile";
import { writeSetting } from "../pin/edit";
import { stackForDeleting } from "../stack/choice";
import { requireEnvironment } from "../stack/files";
import { stackFlagOf } from "../stack/flag";
import { recordedOutputs } from "../stack/fleetOutputs";
import { shortName, siblingOf } from "../stack/name";
import { choosePulumi } from "../stack/pulumi";
import { loadStackContext, type StackContext } from "../stack/settings";
import { exportState, type StackState } from "../stack/state";
import { printJson } from "../terminal";
import { replaceFile } from "../trust/replaceFile";
import { UsageError } from "../usageError";
import { type DestroyPlan, installedMacs, obstaclesIn, planDestroy, wasLeftClean } from "./plan";
import { obstacleLines, planLines, waitLines } from "./text";

export interface DestroyOptions {
  readonly stack?: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
}

interface Ending {
  readonly code: number;
  readonly destroyed?: boolean;
}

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
    const last = readState(outputs, "recap").recap;
    const skipsUp = this.before === this.after && last !== undefined && wasLeftClean(last, recap);
    const macs = installedMacs(inventory.plan, last);
    const plan = planDestroy(skipsUp ? last : recap, state.resources, macs);
    const leadingMac = macs.find((name) => name === inventory.plan.coordinator);
    const { code, destroyed = false } = await this.carryOut(
      plan,
      recap,
      state,
      skipsUp,
      leadingMac,
    );
    if (options.json) printJson({ stack, ...plan, destroyed });
    return code;
  }

  private async carryOut(
    plan: DestroyPlan,
    recap: RunRecap,
    state: StackState,
    skipsUp: boolean,
    leadingMac: string | undefined,
  ): Promise<Ending> {
    const mayWait = isSet(WAIT_FOR_JOBS);
    const obstacles = plan.obstacles.filter(({ kind }) => kind !== "deferred" || !mayWait);
    const trainers = plan.obstacles.flatMap(({ kind, hosts }) =>
      kind === "deferred" ? hosts : [],
    );
    if (plan.obstacles.length + plan.uninstall.length + state.resources.length === 0) {
      this.say("Nothing to destroy: the stack is empty, and no host has our software.");
      return { code: 0, destroyed: true };
    }
    const hasTailnet = this.context.settings.tailnet !== null;
    this.say(...planLines(plan, recap.plan?.entries ?? [], hasTailnet));
    if (obstacles.length > 0) {
      this.say(...obstacleLines(obstacles, this.again));
      return this.stop("nothing was changed");
    }
    if (trainers.length > 0)
      this.say(...waitLines(trainers, leadingMac, stackFlagOf(this.options)));
    if (this.options.dryRun) return { code: 0 };
    const { yes, json } = this.options;
    const asks = !yes && !json && canAsk();
    if (!(asks ? await confirm(`Destroy the stack ${shortName(this.stack)}?`) : yes))
      return this.stop(`nothing was changed${asks ? "" : "; --yes carries out the plan"}`);

    // The next step drops the installers' folders from the stack.
    for (const name of plan.macs)
      if ((await this.uninstallMac(name)) !== 0)
        return this.stop(`${name} is not uninstalled; ${this.again()} tries again`);
    if (this.after !== this.before) replaceFile(this.file, this.before, this.after);
    if (!skipsUp && !(await this.uninstall())) return this.unfinished();
    if ((await this.deleteResources()) !== 0) return this.unfinished();
    this.say(
      `Destroyed. ${this.file} now has p2p:state: absent, so up installs nothing. To begin anew:`,
      `  ${this.restore}`,
    );
    return { code: 0, destroyed: true };
  }

  private uninstallMac(name: string): Promise<number> {
    const fleet = [process.execPath, join(projectRoot(), "bin", "fleet.js")];
    const flags = [
      "--uninstall",
      "--stack",
      this.stack,
      ...(isSet(END_JOBS) ? ["--end-jobs"] : []),
    ];
    return foreground([...fleet, "install", name, ...flags], { stdout: 2 });
  }

  /** Returns whether every host is clean. Otherwise the others still need their tunnels and the state. */
  private async uninstall(): Promise<boolean> {
    process.stderr.write("Uninstalling the hosts...\n");
    const { code, result } = await up(this.stack, "fleet destroy");
    if (readRefusal()) process.stderr.write("fleet: the fleet has changed since the plan\n");
    if (!result || result.plan) return false;
    const obstacles = obstaclesIn(result);
    if (obstacles.length > 0) this.say(...obstacleLines(obstacles, this.again));
    else this.say(...(result.notices ?? []).flatMap((note) => `Note: ${note}`.split("\n")));
    return code === 0 && obstacles.length === 0;
  }

  private deleteResources(): Promise<number> {
    process.stderr.write("Deleting the stack's resources...\n");
    const { command, env } = choosePulumi();
    const words = ["destroy", "--stack", this.stack, "--yes", "--skip-preview"];
    return foreground([command, ...words, "--suppress-outputs"], { env, stdout: 2 });
  }

  /** Returns this command with its overrides, and with one more if that is given. */
  private readonly again = (more?: string): string => {
    const flags = DESTROY_OVERRIDES.filter((name) => name === more || isSet(name)).map(flagOf);
    return ["npx fleet destroy", ...flags].join(" ") + stackFlagOf(this.options);
  };

  private get restore(): string {
    return `pulumi config set p2p:state present --stack ${shortName(this.stack)} && npx fleet up${stackFlagOf(this.options)}`;
  }

  private unfinished(): Ending {
    return this.stop(
      `not finished; ${this.again()} goes on from here. To keep the fleet instead:\n  ${this.restore}`,
    );
  }

  private stop(why: string): Ending {
    process.stderr.write(`fleet: ${why}\n`);
    return { code: 1 };
  }

  private say(...lines: string[]): void {
    const stream = this.options.json ? process.stderr : process.stdout;
    for (const line of lines) stream.write(`${escapeControls(line)}\n`);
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
      `npx fleet destroy --stack ${running}`,
    );
}
