import { PARALLELISM } from "../../components/fleet/run/stepNotes";
import { type Lab } from "../../lab/fleet/lab";
import { run, runChecked } from "../../lab/fleet/run";
import { withFleetTarget } from "../shared/pulumiRuns/fleetTarget";
import { clearPendingCreates } from "../shared/pulumiRuns/pendingCreates";
import { type ProgramRun, recapLast } from "../shared/pulumiRuns/recapLast";
import { foreground } from "../shared/terminal/foreground";

/**
 * Runs the Pulumi program on a lab, on this process's terminal.
 * @param stdout file descriptor for its output; standard error (2) if standard output contains other data
 */
export async function converge(
  lab: Lab,
  args: readonly string[],
  stdout: "inherit" | 2,
): Promise<ProgramRun> {
  const given = await withFleetTarget(args, (...words) => quietly(lab, words));
  const ended = await recapLast(given, { by: "lab", id: lab.id }, (words, environment) =>
    start(lab, words, environment, stdout),
  );
  if (args[0] === "up" && ended.recap !== "")
    await clearPendingCreates((...words) => quietly(lab, words));
  return ended;
}

/**
 * Runs a Pulumi command on the lab, and returns its output instead of showing it.
 * @throws LabError if it fails
 */
async function quietly(lab: Lab, args: readonly string[]): Promise<string> {
  const { programCommands } = await import("../../lab/fleet/program");
  let printed = "";
  for (const { argv, env, cwd } of programCommands(lab, args))
    printed = await runChecked(`pulumi ${args[0]}`, argv, { env, cwd });
  return printed;
}

async function start(
  lab: Lab,
  args: readonly string[],
  environment: Record<string, string>,
  stdout: "inherit" | 2,
): Promise<number> {
  const { programCommands } = await import("../../lab/fleet/program");
  const commands = programCommands(lab, args);
  for (const { argv, env, cwd } of commands.slice(0, -1)) {
    const result = await run(argv, { env, cwd });
    if (result.code !== 0) {
      process.stderr.write(result.stdout + result.stderr);
      return result.code ?? 1;
    }
  }
  const last = commands[commands.length - 1];
  if (last === undefined) return 0;
  return foreground(last.argv, {
    env: { ...PARALLELISM, ...last.env, ...environment },
    cwd: last.cwd,
    isPulumi: true,
    stdout,
  });
}
