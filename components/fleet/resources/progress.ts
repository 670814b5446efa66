/** Records what `up` is doing, for the line that `fleet up` shows on a terminal, and for the times in the recap. */

import * as pulumi from "@pulumi/pulumi";
import { atomicWrite } from "../../shared/atomicWrite";
import { groupBy } from "../../shared/groupBy";
import {
  type Interruption,
  type Progress,
  PROGRESS_VARIABLE,
  type StepTimes,
} from "../run/progress";
import { type RunningCommand } from "../run/stepNotes";

/** The file is written this long after an event, so that the events of many hosts are written together. */
const WRITE_MILLISECONDS = 100;

/** These waves run side by side, so the recap has one time for both. */
const RESTARTS: readonly string[] = ["voters", "workers"];

interface Wait {
  readonly host: string;
  readonly what: string;
  readonly wave?: string;
}

class RunProgress {
  private step: string | null = null;
  private stepWaits: Progress["waits"] = [];
  private changing: ReadonlySet<string> = new Set();
  private readonly finished = new Set<string>();
  private readonly waits = new Set<Wait>();
  private running: Iterable<RunningCommand> = [];
  private interruption: Interruption | undefined;
  private timer: NodeJS.Timeout | undefined;
  /** When each host's wait ends, where that is known. */
  private readonly ends = new Map<string, number>();
  private readonly seconds = new Map<string, number>();
  /** The step whose time is running. */
  private timed: { readonly step: string; readonly since: number } | undefined;

  /** Is true if `fleet up` reads the progress. */
  get isRead(): boolean {
    return progressFile() !== undefined;
  }

  /**
   * Begins a step of the run. It is shown while no host has its turn in a wave.
   * @param hosts those that the line counts from now on
   */
  begin(step: string, hosts: readonly string[] = []): void {
    this.step = step;
    this.stepWaits = [];
    this.changing = new Set(hosts);
    this.finished.clear();
    this.changed();
  }

  /** Shows what the step as a whole waits for. */
  waitFor(waits: Progress["waits"]): void {
    this.stepWaits = waits;
    this.changed();
  }

  /** Shows the time that is left of a host's present wait. */
  countDown(host: string, seconds: number): void {
    this.ends.set(host, Date.now() + seconds * 1000);
    this.changed();
  }

  /** Shows that a host waits for something until the promise settles. */
  async during<T>(wait: Wait, promise: Promise<T>): Promise<T> {
    if (!this.changing.has(wait.host)) return promise;
    this.waits.add(wait);
    this.finished.delete(wait.host);
    this.changed();
    try {
      return await promise;
    } finally {
      this.waits.delete(wait);
      this.ends.delete(wait.host);
      this.changed();
    }
  }

  /** Records the running commands, which `fleet up` lists after Ctrl-C. */
  setRunning(commands: Iterable<RunningCommand>): void {
    this.running = commands;
    this.changed();
  }

  /** Tells `fleet up` of Ctrl-C. On a terminal Pulumi reads that key itself, so `fleet up` gets no signal. */
  interrupt(): void {
    this.interruption = { isPreview: pulumi.runtime.isDryRun(), running: [...this.running] };
    this.write(process.env[PROGRESS_VARIABLE]);
  }

  finish(host: string): void {
    if (this.changing.has(host)) this.finished.add(host);
    this.changed();
  }

  /** Removes the line at once, before Pulumi prints its summary, and returns where the time went. */
  end(): StepTimes {
    this.step = null;
    this.countTime();
    this.write();
    const times = [...this.seconds].map(([step, seconds]) => ({ step, seconds }));
    this.seconds.clear();
    return times;
  }

  private changed(): void {
    this.countTime();
    if (this.isRead) this.timer ??= setTimeout(() => this.write(), WRITE_MILLISECONDS).unref();
  }

  /** Adds the elapsed time to the step that was being timed, and starts timing the current step. */
  private countTime(): void {
    const now = performance.now();
    if (this.timed) {
      const { step, since } = this.timed;
      this.seconds.set(step, (this.seconds.get(step) ?? 0) + (now - since) / 1000);
    }
    const wave = [...this.waits].find((wait) => wait.wave)?.wave;
    const step = wave !== undefined && RESTARTS.includes(wave) ? "restarts" : (wave ?? this.step);
    this.timed = step === null ? undefined : { step, since: now };
  }

  private current(): (Progress & { running: RunningCommand[] }) | null {
    if (this.step === null) return null;
    // Hosts in a wave come first, because the line may be cut.
    const all = [...this.waits].sort((a, b) => Number(!a.wave) - Number(!b.wave));
    const waves = [...new Set(all.flatMap(({ wave }) => wave ?? []))];
    const waits = groupBy(
      all,
      ({ what }) => what,
      ([first], members) => ({
        what: first.what,
        hosts: members.map(({ host }) => host),
        end: this.ends.get(first.host),
      }),
    );
    return {
      wave: waves.join(" + ") || this.step,
      total: this.changing.size,
      done: this.finished.size,
      waits: [...this.stepWaits, ...waits],
      running: [...this.running],
    };
  }

  private write(file = progressFile()): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    if (!file) return;
    try {
      atomicWrite(file, JSON.stringify(this.interruption ?? this.current()), { mode: 0o600 });
    } catch {
      // A failure to show progress must not fail the run.
    }
  }
}

function progressFile(): string | undefined {
  return (!pulumi.runtime.isDryRun() && process.env[PROGRESS_VARIABLE]) || undefined;
}

/** Records the progress of this process. It writes nothing unless `fleet up` has asked for it. */
export const runProgress = new RunProgress();
