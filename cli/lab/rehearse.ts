import { type Command, Option } from "commander";
import { adviceFor, idsOf } from "../../components/ringrift/advice";
import { CLEAN_UP_PERCENT } from "../../components/ringrift/cleanUp";
import { type Lab } from "../../lab/fleet/lab";
import { LabError } from "../../lab/fleet/labError";
import { type Progress } from "../../lab/fleet/progress";
import { guarded, labSubcommand, positive } from "./action";
import { progress } from "./progress";

interface RehearseOptions {
  readonly id?: string;
  readonly checkout?: string;
  readonly python?: string;
  readonly edit?: boolean;
  readonly patch?: boolean;
  readonly rounds: string;
  readonly longTraining?: boolean;
  readonly loseLeader?: boolean;
  readonly fillDisk?: string;
  readonly keep?: boolean;
  readonly json?: boolean;
}

const MAX_ROUNDS = 10;
const [MIN_FILL, MAX_FILL] = [CLEAN_UP_PERCENT + 1, 99];

const AFTER = `
It prints one line for each link: games, export, queued training, candidate,
evaluation, promotion, model on the workers, no file for strangers, and no call
to a provider. Your checkout is only read.

It shows that jobs run and files move, not that the better model wins. Where
known faults of your code stop evaluation or promotion, the link is bridged:
the rehearsal puts the candidate in place itself.

Examples:
  fleet lab rehearse --checkout ../RingRift --python ../ringrift-env
  fleet lab rehearse --checkout ../RingRift --python ../ringrift-env --edit
  fleet lab rehearse --checkout ../RingRift --patch > edits.patch

Exit codes: 0 every link works, or is bridged with --edit; 1 a link or the
deployment has failed, a link is bridged without --edit, or an edit of --patch
does not fit; others as for fleet lab.`;

export function rehearseCommand(): Command {
  return labSubcommand("rehearse", "run the daemon and the training loop round on a small lab")
    .option("--checkout <folder>", "your own ai-service (default: the stand-in)")
    .option("--python <folder>", "a venv or conda environment with the packages for jobs")
    .option("--edit", "make the edits for the clean-up and for long trainings in the lab's copy")
    .option("--patch", "only print the advised edits as a patch for git apply; needs no lab")
    .option("--rounds <count>", "how many models are trained", "1")
    .option("--long-training", "let the first training take over five minutes")
    .addOption(
      new Option(
        "--fill-disk [percent]",
        "fill the disks of leader and standby, and check their data after the daemon's clean-up",
      ).preset(String(MIN_FILL)),
    )
    .option("--lose-leader", "destroy the leader at the end, and play and train with the standby")
    .option("--keep", "leave the lab up afterwards, to read its logs")
    .option("--json", "print the result as JSON")
    .addHelpText("after", AFTER)
    .action(
      guarded((options: RehearseOptions) => (options.patch ? printPatch : rehearseOnLab)(options)),
    );
}

async function printPatch({ checkout, json }: RehearseOptions): Promise<void> {
  if (checkout === undefined) throw new LabError("input", "--patch needs --checkout");
  const { findAiService } = await import("../../lab/fleet/checkout");
  const { findFaults, planEdits, renderPatch } = await import("../../lab/rehearsal/edits");
  const { renderCautions } = await import("../../lab/rehearsal/report");
  const folder = findAiService(checkout);
  const faults = findFaults(folder);
  const advice = adviceFor(faults);
  const edits = planEdits(folder, advice.edits);
  const unfit = idsOf(edits.unfit);
  const patch = unfit.length === 0 ? renderPatch(edits, folder) : "";
  const result = { faults, unfit, withheld: idsOf(advice.withheld), patch };
  process.stdout.write(json ? `${JSON.stringify(result, null, 2)}\n` : patch);
  const say = (line: string) => process.stderr.write(`${line}\n`);
  if (faults.length === 0) say("The checkout has none of the known faults.");
  else if (advice.edits.length === 0) say("No edit is advised for this checkout.");
  for (const { id, file, edit } of edits.unfit)
    say(`No patch is printed, because ${file} has changed around ${id}. ${edit.text}`);
  renderCautions(advice).forEach(say);
  if (unfit.length > 0) process.exitCode = 1;
}

function fillPercent(text: string): number {
  const percent = positive("--fill-disk", text);
  if (percent < MIN_FILL || percent > MAX_FILL)
    throw new LabError("input", `--fill-disk: expected ${MIN_FILL} to ${MAX_FILL}, got ${text}`);
  return percent;
}

async function rehearseOnLab(options: RehearseOptions): Promise<void> {
  const rounds = positive("--rounds", options.rounds);
  if (rounds > MAX_ROUNDS) throw new LabError("input", `--rounds: expected at most ${MAX_ROUNDS}`);
  const diskPercent = options.fillDisk === undefined ? undefined : fillPercent(options.fillDisk);
  const { findAiService } = await import("../../lab/fleet/checkout");
  const { readPython } = await import("../../lab/fleet/python");
  const { rehearse } = await import("../../lab/rehearsal/rehearse");
  const { renderRehearsal } = await import("../../lab/rehearsal/report");
  const checkout = options.checkout === undefined ? undefined : findAiService(options.checkout);
  const python = options.python === undefined ? undefined : readPython(options.python);
  const shown = progress();
  // The lab's guard removes the lab when this process ends.
  process.once("SIGINT", () => {
    shown.stop();
    process.stderr.write(`interrupted${options.keep ? "" : ": the lab is being removed"}\n`);
    process.exit(130);
  });
  const result = await rehearse({
    id: options.id,
    checkout,
    python,
    rounds,
    diskPercent,
    progress: shown,
    edits: options.edit === true,
    longTraining: options.longTraining === true,
    losesLeader: options.loseLeader === true,
    keepsLab: options.keep === true,
    deploy: (lab) => deploy(lab, shown),
  }).finally(() => shown.stop());
  process.stdout.write(
    options.json ? `${JSON.stringify(result, null, 2)}\n` : renderRehearsal(result),
  );
  if (options.keep) process.stderr.write("The lab is still up. End it with: npx fleet lab down\n");
  else if (result.links.some(({ state }) => state === "failed"))
    process.stderr.write("To read the hosts' logs, run it again with --keep.\n");
  if (!result.ok) process.exitCode = 1;
}

async function deploy(lab: Lab, shown: Progress): Promise<void> {
  const { converge } = await import("./converge");
  shown.step(`lab ${lab.id}: deploying`);
  const { code, recap } = await converge(lab, ["up", "--yes", "--skip-preview"], 2);
  process.stderr.write(recap);
  if (code !== 0) throw new LabError("failed", "The deployment has failed, so no round began.");
}
