import { type Diagnostic, type Events } from "./events";

/** Thrown when a task must not continue because the run failed or was cancelled. */
export class Stopped extends Error {
  constructor() {
    super("the run is stopping");
    this.name = "Stopped";
  }
}

/** The errors of a run, and whether it may start new work. */
export class Outcome {
  readonly failedUrns = new Set<string>();
  isCancelled = false;
  /** Resolves when no new work may start. */
  readonly whenStopping: Promise<void>;
  private hasFailed = false;
  private stopping = false;
  private announce: () => void = () => undefined;

  constructor(
    private readonly events: Events,
    private readonly continueOnError: boolean,
  ) {
    this.whenStopping = new Promise((resolve) => (this.announce = resolve));
  }

  get isStopping(): boolean {
    return this.stopping;
  }

  get isFailed(): boolean {
    return this.hasFailed || this.isCancelled;
  }

  /** Reports an error. Unless the run continues on errors, no new work starts afterwards. */
  fail(diagnostic: Omit<Diagnostic, "severity"> | undefined, isFatal = false): void {
    this.hasFailed = true;
    if (diagnostic) this.events.diagnostic({ severity: "error", ...diagnostic });
    if (diagnostic?.urn) this.failedUrns.add(diagnostic.urn);
    if (isFatal || !this.continueOnError) this.stop();
  }

  /** Lets running work finish and starts nothing new. */
  cancel(): void {
    this.isCancelled = true;
    this.stop();
  }

  private stop(): void {
    this.stopping = true;
    this.announce();
  }

  /** @throws Stopped when no new work may start */
  check(): void {
    if (this.stopping) throw new Stopped();
  }
}
