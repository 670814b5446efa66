/** Shows the progress of `fleet up` in the terminal's last row, while Pulumi draws its table above it, or else in lines. */

import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasSwitch, parseArguments } from "../../../components/fleet/common/pulumiArguments";
import {
  type Interruption,
  type Progress,
  progressLine,
  PROGRESS_VARIABLE,
} from "../../../components/fleet/run/progress";
import { type RunningCommand, WAITING_FOR_PULUMI } from "../../../components/fleet/run/stepNotes";
import { clip } from "../../../components/shared/columns";
import { SIGNALS } from "../terminal/foreground";
import { withProgressLines } from "../terminal/progress";

/** Pulumi erases the row when its table grows into it, so the line is drawn again and again. */
const DRAW_MILLISECONDS = 50;
/** With these Pulumi prints lines instead of its table, and they would mix with ours. */
const NO_TABLE = ["json", "diff", "non-interactive", "logtostderr"];

type Terminal = Pick<NodeJS.WriteStream, "rows" | "columns"> & { write(text: string): unknown };

/** Returns whether Pulumi draws its table, beside which the line can be shown. */
export function showsProgress(
  args: readonly string[],
  environment: NodeJS.ProcessEnv = process.env,
  isTerminal = process.stdin.isTTY && process.stdout.isTTY,
): boolean {
  const isPlain = environment["TERM"] === "dumb" || Boolean(environment["CI"]);
  return isTerminal && !isPlain && !hasSwitch(parseArguments(args), ...NO_TABLE);
}

/**
 * Shows the program's progress while it runs. No terminal mode is changed, so there is nothing to restore after a kill.
 * @param run starts Pulumi with these additional environment variables
 * @param display is the terminal, or `lines` for lines on standard error; with null nothing is shown
 * @param onInterrupt gets what the run was doing at Ctrl-C, or at another signal, once the run has ended
 * @param otherwise is the line while the program reports no progress
 */
export async function withProgress<T>(
  run: (environment: Record<string, string>) => Promise<T>,
  display: Terminal | "lines" | null,
  onInterrupt?: (interruption: Interruption) => void,
  otherwise?: string,
): Promise<T> {
  using folder = mkdtempDisposableSync(join(tmpdir(), "fleet-progress-"));
  const file = join(folder.path, "progress.json");
  const terminal = display === "lines" ? null : display;
  let isShown = false;
  const draw = (text: string): void => {
    if (terminal === null || (text === "" && !isShown)) return;
    isShown = text !== "";
    const line = clip(text, terminal.columns - 1);
    // One write, which saves and restores the cursor, so that it can fall between any two of Pulumi's.
    terminal.write(`\u001b7\u001b[${terminal.rows};1H\u001b[0m${line}\u001b[K\u001b8`);
  };
  const describe = (): string | undefined => {
    const progress = progressIn(file);
    if (progress === null) return otherwise;
    return "wave" in progress ? progressLine(progress) : WAITING_FOR_PULUMI;
  };
  const drawLine = (): void => draw(describe() ?? "");
  const timer = terminal === null ? undefined : setInterval(drawLine, DRAW_MILLISECONDS);
  const stop = (): void => {
    clearInterval(timer);
    draw("");
  };
  let atSignal: Interruption | undefined;
  const interrupted = (): void => {
    stop();
    atSignal = { isPreview: false, running: progressIn(file)?.running ?? [] };
  };
  for (const signal of SIGNALS) process.once(signal, interrupted);
  try {
    const work = () => run({ [PROGRESS_VARIABLE]: file });
    return await (display === "lines" ? withProgressLines(work, describe) : work());
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupted);
    stop();
    const last = progressIn(file);
    const reported = last === null || "wave" in last ? undefined : last;
    // Where the signal reaches this process, only that counts: Pulumi also interrupts a program after its own errors.
    const interruption =
      display === "lines" ? atSignal && (reported ?? atSignal) : (reported ?? atSignal);
    if (interruption) onInterrupt?.(interruption);
  }
}

type Written = (Progress & { readonly running?: readonly RunningCommand[] }) | Interruption;

/** Reads the program's progress, which is null before it has begun, and after its end. */
function progressIn(file: string): Written | null {
  try {
    return JSON.parse(readFileSync(file, "utf8")) as Written | null;
  } catch {
    return null;
  }
}
