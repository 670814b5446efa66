import { type Command } from "commander";
import { type Lab } from "../../lab/fleet/lab";
import { LabError } from "../../lab/fleet/labError";
import { DISK_SIZE } from "../../lab/fleet/options";
import { type Round } from "../../lab/fleet/round";
import { applyLimit, limitOption, type LimitOptions } from "../shared/options/limitOption";
import { guarded, labSubcommand } from "./action";
import { converge } from "./converge";
import { progress, type VisibleProgress } from "./progress";
import { statusReport } from "./status";
import { type UpOptions } from "./upOptions";

const INTRODUCTION = [
  "This boots eight hosts on this machine, and deploys to them. `npx fleet lab down` removes them.",
  "It takes a few minutes, and longer the first time, when it downloads and builds the hosts' image.",
  "A ninth host, d1, is dead on purpose, so expect warnings about it and a yellow result.",
];

export function upCommand(): Command {
  return labSubcommand("up", "boot the lab and converge it with the Pulumi program")
    .option("--inventory <file>", "another fleet (default: lab/lab.yaml)")
    .option("--machines <file>", "the machine at each address (default: lab/machines.yaml)")
    .option("--checkout <folder>", "run your own ai-service in place of the stand-in daemon")
    .option(
      "--python <folder>",
      "a venv or conda environment of this machine for all hosts, read-only",
    )
    .option("--requirements <file>", "further Python packages to download and install on the hosts")
    .option(
      "--paths",
      "add an open relay, and end with a round of training (default without --inventory)",
    )
    .option("--no-paths", "do without forwarders: the daemons dial each other directly")
    .option(
      "--disk <MiB>",
      `size of each host's disk (default: ${DISK_SIZE}, or enough for your packages)`,
    )
    .option("--with <services>", "stand-ins beside the hosts: tailnet, cloudflare, or both")
    .option(
      "--engine <engine>",
      "pulumi (the real CLI, built if there is none: minutes, once) or embedded; this lab keeps using it",
    )
    .addOption(limitOption())
    .option("--in-use", "start daemons under old units, cron jobs and scripts, and do not converge")
    .option("--no-converge", "only boot")
    .option("--json", "print the hosts as JSON")
    .action(guarded(up));
}

async function up(options: UpOptions & LimitOptions): Promise<void> {
  applyLimit(options);
  const shown = progress();
  const started = performance.now();
  let recap = "";
  try {
    const pulumi = await chosenEngine(options.engine, shown);
    const { lab, isNew } = await bootOrAttach(options, shown);
    if (pulumi !== undefined) {
      const { chooseLabEngine } = await import("../../lab/fleet/labEngine");
      chooseLabEngine(lab.directory, pulumi);
    }
    if (options.inUse) {
      const { startOldFleet } = await import("../../lab/inUse/start");
      await startOldFleet(lab, shown);
      recap = `To take it over, open a shell in its network with \`npx fleet lab exec --id ${lab.id} -- bash\`, and follow docs/start/takeover.md with the inventory ${lab.inventory}\n`;
    }
    if (options.inUse || !options.converge) {
      const { servicesHint } = await import("./servicesHint");
      recap += servicesHint(lab.directory);
    }
    const booted = performance.now();
    shown.step(`lab ${lab.id}: booted in ${((booted - started) / 1000).toFixed(1)} s`);
    if (options.converge && !options.inUse) {
      shown.stop();
      const ended = await converge(lab, ["up", "--yes", "--skip-preview"], 2);
      process.exitCode = ended.code;
      recap = ended.recap;
      shown.step(`converged in ${((performance.now() - booted) / 1000).toFixed(1)} s`);
    }
    // Only the run that boots a lab trains: later ones may meet injected faults or other settings.
    const training =
      isNew && options.converge && !process.exitCode ? await train(lab, shown) : null;
    shown.stop();
    const model = training instanceof LabError ? null : training;
    process.stdout.write(await statusReport(lab, options.json === true, model));
    process.stderr.write(recap);
    if (training instanceof LabError) throw training;
    if (model !== null && options.json !== true) process.stdout.write(trainingReport(model));
  } finally {
    shown.stop();
  }
}

/** Runs the round if the lab was booted for it. Returns a failure, so that the recap comes first. */
async function train(lab: Lab, shown: VisibleProgress): Promise<Round | LabError | null> {
  if (lab.record.trainer === undefined) return null;
  const { goRound } = await import("../../lab/fleet/round");
  try {
    return await goRound(lab, lab.record.trainer, shown);
  } catch (error) {
    if (error instanceof LabError) return error;
    throw error;
  }
}

function trainingReport(round: Round): string {
  const { leader, worker, game, model, sha256, promoted, receivers } = round;
  return `
Leader: ${leader}, and every other daemon follows it.
Game: the container ${worker} played one, and ${leader} has it in ${game}.
Model: the container ${worker} trained ${model}, and ${leader} fetched it.
SHA-256 on both: ${sha256}
Promoted: ${promoted} is that model, on every worker: ${receivers.join(", ")}.
`;
}

/**
 * Converts `--engine`: the path of a real CLI, or null for the embedded engine.
 * @throws LabError "input" for other values
 */
async function chosenEngine(
  engine: string | undefined,
  shown: VisibleProgress,
): Promise<string | null | undefined> {
  if (engine === undefined) return undefined;
  if (engine === "embedded") return null;
  if (engine !== "pulumi")
    throw new LabError("input", `--engine: expected pulumi or embedded, got "${engine}"`);
  const { ensurePulumi } = await import("../../lab/fleet/pulumiCli");
  return ensurePulumi(shown);
}

/** Boots a new lab, or attaches to the running one if it fits the options. */
async function bootOrAttach(
  options: UpOptions,
  shown: VisibleProgress,
): Promise<{ lab: Lab; isNew: boolean }> {
  const { Lab } = await import("../../lab/fleet/lab");
  const { labOptions, mismatch } = await import("./upOptions");
  const running = Lab.find(options.id);
  if (running) {
    const difference = mismatch(options, running.record);
    if (difference !== null) {
      const text = `lab ${running.id} is up ${difference}; end it first: npx fleet lab down`;
      throw new LabError("state", text);
    }
    shown.step(`lab ${running.id}: is up`);
    if (options.checkout !== undefined)
      shown.step(
        "checkout: the hosts keep their copy; to copy it again, run npx fleet lab down first",
      );
    return { lab: running, isNew: false };
  }
  const args = { ...labOptions(options), progress: shown };
  if (options.inventory === undefined && options.converge && !options.inUse)
    for (const line of INTRODUCTION) shown.step(line);
  const interrupted = new AbortController();
  const onSignal = (): void => interrupted.abort();
  process.on("SIGINT", onSignal).on("SIGTERM", onSignal).on("SIGHUP", onSignal);
  try {
    const lab = await Lab.up({ ...args, signal: interrupted.signal });
    lab.keep();
    return { lab, isNew: true };
  } finally {
    process.off("SIGINT", onSignal).off("SIGTERM", onSignal).off("SIGHUP", onSignal);
  }
}
