import type * as Ora from "ora";
import { clip } from "../../components/shared/columns";
import { type Progress } from "../../lab/fleet/progress";

/** Without a terminal, at least this many milliseconds pass between two lines of detail. */
const DETAIL_PAUSE = 3000;

export interface VisibleProgress extends Progress {
  /** Removes the spinner. */
  stop(): void;
}

/** Shows progress on standard error: a spinner with the current line on a terminal, and plain lines elsewhere. */
export function progress(): VisibleProgress {
  const started = performance.now();
  const stamp = (): string => `${((performance.now() - started) / 1000).toFixed(1).padStart(5)} s`;
  if (process.stderr.isTTY) {
    // eslint-disable-next-line @typescript-eslint/no-require-imports -- otherwise every command would pay for loading it
    const { default: ora } = require("ora") as typeof Ora;
    // To discard keys, ora would put the terminal into raw mode, where Ctrl-C sends no signal.
    const spinner = ora({ stream: process.stderr, discardStdin: false }).start();
    return {
      step: (text) => void spinner.stopAndPersist({ symbol: stamp(), text }).start(""),
      detail: (text) => void (spinner.text = clip(text, (process.stderr.columns ?? 80) - 4)),
      stop: () => void spinner.stop(),
    };
  }
  let last = -Infinity;
  const print = (text: string): void => void process.stderr.write(`${stamp()} ${text}\n`);
  return {
    step: print,
    detail: (text) => {
      if (performance.now() - last < DETAIL_PAUSE) return;
      last = performance.now();
      print(text);
    },
    stop: () => undefined,
  };
}
