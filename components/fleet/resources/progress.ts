/** Records what `up` is doing, for the line that `fleet up` shows on a terminal. */

import { renameSync, writeFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { groupBy } from "../report/groupBy";
import { type Progress, PROGRESS_VARIABLE } from "../report/progress";
import { type RunningCommand } from "../report/stepNotes";

/** The file is written this long after an event, so that the events of many hosts are written together. */
const WRITE_MILLISECONDS = 100;

interface Wait {
  readonly host: string;
  readonly what: string;
  readonly wave?: string;
}

class RunProgress {
  private step: Pick<Progress, "wave" | "waits"> | null = null;
  private changing: ReadonlySet<string> = new Set();
  private readonly finished = new Set<string>();
  private readonly waits = new Set<Wait>();
  private running: Iterable<RunningCommand> = [];
  private timer: NodeJS.Timeout | undefined;

  /** Begins a step of the run. It is shown while no host has its turn in a wave. */
  begin(wave: string, waits: Progress["waits"] = []): void {
    this.step = { wave, waits };
    this.changed();
  }

  /** Sets the hosts that the run changes, which the line counts. */
  expect(hosts: readonly string[]): void {
    this.changing = new Set(hosts);
    this.finished.clear();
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
      this.changed();
    }
  }

  /** Records the running commands, which `fleet up` lists after Ctrl-C. */
  setRunning(commands: Iterable<RunningCommand>): void {
    this.running = commands;
    this.changed();
  }

  finish(host: string): void {
    if (this.changing.has(host)) this.finished.add(host);
    this.changed();
  }

  /** Removes the line at once, before Pulumi prints its summary. */
  end(): void {
    this.step = null;
    this.write();
  }

  private changed(): void {
    if (progressFile() !== undefined)
      this.timer ??= setTimeout(() => this.write(), WRITE_MILLISECONDS).unref();
  }

  private current(): (Progress & { running: RunningCommand[] }) | null {
    if (this.step === null) return null;
    // Hosts in a wave come first, because the line may be cut.
    const all = [...this.waits].sort((a, b) => Number(!a.wave) - Number(!b.wave));
    const waves = [...new Set(all.flatMap(({ wave }) => wave ?? []))];
    const waits = groupBy(
      all,
      ({ what }) => what,
      ([{ what }], members) => ({ what, hosts: members.map(({ host }) => host) }),
    );
    return {
      wave: waves.join(" + ") || this.step.wave,
      total: this.changing.size,
      done: this.finished.size,
      waits: [...this.step.waits, ...waits],
      running: [...this.running],
    };
  }

  private write(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    const file = progressFile();
    if (file === undefined) return;
    try {
      writeFileSync(`${file}.new`, JSON.stringify(this.current()), { mode: 0o600 });
      renameSync(`${file}.new`, file);
    } catch {
      // A run must not fail for its display.
    }
  }
}

function progressFile(): string | undefined {
  return (!pulumi.runtime.isDryRun() && process.env[PROGRESS_VARIABLE]) || undefined;
}

/** Records the progress of this process. It writes nothing unless `fleet up` has asked for it. */
export const progress = new RunProgress();
