/**
 * Runs Pulumi for a pass of `fleet repair`. These are ordinary previews and updates, but a variable tells the program
 * that nobody attends, and names the file for its result.
 * Example: All hosts are in order. A preview finds no work, an `up` that ends at once shows that the stack is not
 * locked, and nothing is stored.
 * Rules: components/features/repair/README.md
 */

import { existsSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type PassResult } from "../../components/features/repair/state";
import { engineEnvironment } from "../../components/fleet/common/engineCommand";
import { type Recap } from "../../components/fleet/report/report";
import { LOCK_TEST_VARIABLE, REPAIR_VARIABLE } from "../../components/fleet/settings/unattended";
import { engineSettings } from "../shared/pulumiRuns/engineSettings";
import { recapOf } from "../shared/pulumiRuns/recapLast";
import { upEnvironment } from "../shared/pulumiRuns/upEnvironment";
import { PASS_MESSAGE } from "../shared/restarts/repairOptions";
import { choosePulumi } from "../shared/stack/pulumi";
import { foreground } from "../shared/terminal/foreground";
import { lockIn } from "./lock";

/** The team's own resources do not wait for the fleet's check of the inputs, so they are no targets. */
const FLEET_ONLY = ["--target", "**p2p:components:**"];
/** The lab's embedded engine has no `--target`. */
const LAB_LAUNCHER = join("lab", "bin", "pulumi");

export interface EngineRun {
  readonly code: number;
  readonly output: string;
  /** null if the program did not get that far. */
  readonly recap: Recap | null;
  readonly result: PassResult | null;
}

const COMMANDS = {
  preview: ["preview"],
  /** It exits with 0 only if no resource would change. */
  look: ["preview", "--expect-no-changes"],
  /** Only an update takes the lock. The program fails in its preview, so Pulumi stores nothing. */
  lockTest: ["up", "--yes"],
  up: ["up", "--yes", "--skip-preview"],
} as const;

/**
 * Every `up` leaves two copies of the state in a backend of one's own, even if it changes nothing. So a preview looks for work first.
 * @param signal once it is aborted, no further run begins
 */
export async function runIfNeeded(stack: string, signal: AbortSignal): Promise<EngineRun> {
  const stopped = ({ code, output }: EngineRun) => ({ code, output, recap: null, result: null });
  const look = await runUnattended(stack, "look");
  if (signal.aborted) return stopped(look);
  const { code, result } = look;
  const isRefused = result !== null && result.outcome !== "finished";
  const isIdle = code === 0 && result?.outcome === "finished" && !result.hasWork;
  if (!isRefused && !isIdle) return runUnattended(stack, "up");
  // With a lock, the pass could not have acted, and the preview may have seen half of another run.
  const test = await runUnattended(stack, "lockTest");
  return lockIn(test.output) ? stopped(test) : look;
}

export async function runUnattended(
  stack: string,
  kind: keyof typeof COMMANDS,
): Promise<EngineRun> {
  const { command, env } = choosePulumi();
  const argv = [
    command,
    ...COMMANDS[kind],
    "--stack",
    stack,
    "--non-interactive",
    "--suppress-outputs",
    "--message",
    PASS_MESSAGE,
    ...(command.endsWith(LAB_LAUNCHER) ? [] : FLEET_ONLY),
  ];
  using folder = mkdtempDisposableSync(join(tmpdir(), "fleet-repair-"));
  const file = join(folder.path, "result.json");
  const chunks: Buffer[] = [];
  const { code, recap } = await recapOf(COMMANDS[kind][0], (forRecap) =>
    foreground(argv, {
      env: {
        ...upEnvironment(stack),
        ...engineEnvironment(argv.slice(1)),
        ...engineSettings(stack),
        ...env,
        ...forRecap,
        [REPAIR_VARIABLE]: file,
        ...(kind === "lockTest" && { [LOCK_TEST_VARIABLE]: "true" }),
      },
      isPulumi: true,
      print: (_, text) => chunks.push(text),
    }),
  );
  const result = existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as PassResult) : null;
  return { code, output: Buffer.concat(chunks).toString(), recap, result };
}
