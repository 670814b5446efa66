import { type Command } from "commander";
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
  readonly keep?: boolean;
  readonly json?: boolean;
}

const MAX_ROUNDS = 10;

const AFTER = `
It prints one line for each link: games, export, queued training, candidate,
evaluation, promotion, model on the workers, and no call to a provider. Your
checkout is only read.

Examples:
  fleet lab rehearse --checkout ../RingRift --python ../ringrift-env
  fleet lab rehearse --checkout ../RingRift --python ../ringrift-env --edit
  fleet lab rehearse --checkout ../RingRift --patch > edits.patch

Exit codes: 0 every link works, 1 a link or the deployment has failed; others as
for fleet lab.`;

export function rehearseCommand(): Command {
  return labSubcommand("rehearse", "run the daemon and the training loop round on a small lab")
    .option("--checkout <folder>", "your own ai-service (default: the stand-in)")
    .option("--python <folder>", "a venv or conda environment with torch and your packages")
    .option("--edit", "mend the checkout's known faults in the lab's copy")
    .option("--patch", "only print these edits as a patch for git apply; needs no lab")
    .option("--rounds <count>", "how many models are trained and promoted", "1")
    .option("--long-training", "let the first training take over five minutes")
    .option("--lose-leader", "destroy the leader at the end, and let the standby take over")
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
  const { planEdits, renderPatch } = await import("../../lab/rehearsal/edits");
  const folder = findAiService(checkout);
  const edits = planEdits(folder);
  const patch = renderPatch(edits, folder);
  const faults = edits.found.map(({ id }) => id);
  const unfit = edits.unfit.map(({ id }) => id);
  process.stdout.write(json ? `${JSON.stringify({ faults, unfit, patch }, null, 2)}\n` : patch);
  if (faults.length === 0) process.stderr.write("The checkout has none of the known faults.\n");
  for (const { id, file, edit } of edits.unfit)
    process.stderr.write(`The patch lacks ${id}, because ${file} has changed around it. ${edit}\n`);
  if (unfit.length > 0) process.exitCode = 1;
}

async function rehearseOnLab(options: RehearseOptions): Promise<void> {
  const rounds = positive("--rounds", options.rounds);
  if (rounds > MAX_ROUNDS) throw new LabError("input", `--rounds: expected at most ${MAX_ROUNDS}`);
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
    ...{ id: options.id, checkout, python, rounds, progress: shown },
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
  else if (!result.ok) process.stderr.write("To read the hosts' logs, run it again with --keep.\n");
  if (!result.ok) process.exitCode = 1;
}

async function deploy(lab: Lab, shown: Progress): Promise<void> {
  const { converge } = await import("./converge");
  shown.step(`lab ${lab.id}: deploying`);
  const { code, recap } = await converge(lab, ["up", "--yes", "--skip-preview"], 2);
  process.stderr.write(recap);
  if (code !== 0) throw new LabError("failed", "The deployment has failed, so no round began.");
}
