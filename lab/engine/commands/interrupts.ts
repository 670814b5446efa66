import { type Outcome } from "../deployment/outcome";
import { type RunRecord } from "../display/record";
import { ExitCode } from "../errors";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Cleanup for a forced exit, such as releasing a lock. */
const cleanups = new Set<() => void>();

/** Registers cleanup for a forced exit. Call the result to remove it. */
export function onForcedExit(work: () => void): () => void {
  cleanups.add(work);
  return () => void cleanups.delete(work);
}

/** The first Ctrl-C lets running steps finish and starts no new ones. The second ends everything at once. */
export class Interrupts {
  private readonly forced: Array<() => void> = [];
  private count = 0;

  constructor(
    private readonly outcome: Outcome,
    private readonly record: RunRecord,
  ) {
    for (const signal of SIGNALS) process.on(signal, this.receive);
  }

  /** Registers what to kill at the second signal. */
  onForce(kill: () => void): void {
    this.forced.push(kill);
  }

  close(): void {
    for (const signal of SIGNALS) process.off(signal, this.receive);
  }

  private readonly receive = (): void => {
    this.count++;
    if (this.count === 1) {
      const message =
        "cancelling: running steps finish, and no new ones start; interrupt again to stop at once";
      this.record.diagnostic({ severity: "warning", message });
      this.outcome.cancel();
      return;
    }
    for (const kill of this.forced) kill();
    for (const work of cleanups) work();
    process.stderr.write("stopped at once; steps that were running are recorded as pending\n");
    process.exit(ExitCode.cancelled);
  };
}
