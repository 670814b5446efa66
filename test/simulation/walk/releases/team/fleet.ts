/** The team's fleet: a Mac that leads, two more voters, and workers with a queue that is nearly always full. */

import { daemonCodeOf } from "../../../../../components/host/facts/daemonCode";
import { DAEMON_PATHS } from "../../../../../components/ringrift/daemon";
import { type SimulatedHost } from "../../../../../lab/simulation/host";
import { type Quality, ReleasingFleet } from "../fleet";
import { Commits } from "./commits";
import { addMac, MAC, MAC_ENTRY } from "./mac";

export const MINUTE = 60_000;
/** The hosts look at their switches at this interval, which is shorter than a drain's lease. */
export const LOOK_MINUTES = 5;
/** While a command waits, a training ends after every so many of its pauses. */
const PAUSES_PER_JOB = 5;
const MOST_PAUSES = 500;

/** Says what a host runs, or what the operator wants. `step` is the value of the one setting that the team edits. */
export interface Version {
  readonly commit: string;
  readonly step: string;
}

export interface Job {
  readonly host: string;
  readonly runs: Version;
  readonly at: number;
}

export class TeamFleet extends ReleasingFleet {
  readonly commits = new Commits();
  /** The queue has no work for these workers. */
  readonly resting = new Set<string>();
  /** On these hosts, the daemon starts with no release. */
  readonly broken = new Set<string>();
  /** Has every job that has begun, the oldest first. */
  readonly jobs: Job[] = [];
  /** These workers were given back. They have no entry any more, or one that says so. */
  readonly retired = new Set<string>();
  /** Ends the switch that a run has left a host in the middle of, if there is one. */
  endSwitch: (() => void) | undefined;
  private readonly adapted = new Set<SimulatedHost>();
  private pauses = 0;

  constructor() {
    super();
    for (const name of this.voters.slice(3)) delete this.entries[name];
    this.voters = this.voters.slice(0, 3);
    this.edit(MAC, MAC_ENTRY);
    this.commits.add(this.pinned, true);
    const { hosts } = this;
    const probe = hosts.probe.bind(hosts);
    // A host comes into being with its first probe.
    hosts.probe = (targets) =>
      probe(targets).finally(() => hosts.all().forEach((host) => this.adapt(host)));
    addMac(hosts);
  }

  /** Pushes a commit, and returns its ID. */
  push(kind: Quality | "README"): string {
    const quality = kind === "README" ? this.qualities.get(this.commits.head) : kind;
    this.commits.add(this.commit(quality ?? "good"), kind !== "README");
    return this.commits.head;
  }

  /** Returns undefined for a host that has no release. */
  versionOn(name: string): Version | undefined {
    const commit = this.commitOn(name);
    return commit ? { commit, step: this.variableOn(name, "STEP") ?? "0" } : undefined;
  }

  breakHost(name: string): void {
    this.broken.add(name);
    this.hosts.faults.set(name, "stopped");
  }

  override get names(): string[] {
    return super.names.filter((name) => !this.retired.has(name));
  }

  /** @param status is undefined if the host's entry is deleted */
  retire(name: string, status?: "terminated"): void {
    this.retired.add(name);
    this.hosts.faults.set(name, "off");
    if (status) this.edit(name, { status });
    else delete this.entries[name];
  }

  /** Returns the commit to which a host is going to switch by itself. */
  awaitedOn(name: string): string | undefined {
    const host = this.hosts.all().find((one) => one.name === name);
    const { state = "expired", commit } = host?.pending.facts().pendingSwitch ?? {};
    return ["expired", "outdated", "failed", "run-awaited"].includes(state)
      ? undefined
      : (commit ?? undefined);
  }

  /** The daemon asks for its next job before the agent looks at the switch again. */
  endJob(name: string): void {
    if (!this.hasJob(name)) return;
    this.hosts.faults.delete(name);
    this.giveWork();
  }

  /** Every worker that is free, healthy and not drained begins a training. */
  giveWork(): void {
    for (const host of this.workers) {
      const runs = this.versionOn(host);
      if (!runs || this.hasJob(host) || this.resting.has(host)) continue;
      const { answers, pending } = this.hosts.host(host);
      if (!answers || pending.isDrained || this.qualities.get(runs.commit) === "idle") continue;
      this.hosts.faults.set(host, "training");
      this.jobs.push({ host, runs, at: Date.now() });
    }
  }

  override wait(minutes: number): void {
    for (let left = minutes; left > 0; left -= LOOK_MINUTES) {
      super.wait(Math.min(left, LOOK_MINUTES));
      this.giveWork();
    }
  }

  beginCommand(): void {
    this.hosts.beginRun();
    this.pauses = 0;
  }

  /** Lets time pass while a command pauses. The oldest training ends first. */
  pause(milliseconds: number): void {
    // A shorter pause only gathers requests.
    if (milliseconds < 1000) return;
    if (++this.pauses > MOST_PAUSES) throw new Error("the command waits for ever");
    this.endSwitch?.();
    this.wait(milliseconds / MINUTE);
    if (this.pauses % PAUSES_PER_JOB > 0) return;
    const begunAt = (name: string) => this.jobs.map(({ host }) => host).lastIndexOf(name);
    const busy = this.workers.filter((name) => this.hasJob(name));
    const [oldest] = busy.sort((one, other) => begunAt(one) - begunAt(other));
    if (oldest) this.endJob(oldest);
  }

  /** Gives a host the commits' real digests, and the answers of a daemon that never starts. */
  private adapt(host: SimulatedHost): void {
    if (this.adapted.has(host)) return;
    this.adapted.add(host);
    host.daemonCodeOf = (commit) =>
      commit && daemonCodeOf(this.commits.listing(commit), DAEMON_PATHS);
    const run = host.run.bind(host);
    host.run = (phase, request) => {
      if (!this.broken.has(host.name) || !["activate", "rollback", "restart"].includes(phase))
        return run(phase, request);
      const error = "the daemon has exited";
      const checks = ["service health", ...(host.active ? ["rollback health"] : [])];
      return Promise.resolve({
        ok: false,
        outcome: "failed",
        error: `service health: ${error}`,
        steps: checks.map((name) => ({ name, status: "failed", error })),
        ...(host.active && { rollback: { to: host.active.digest, ok: false, error } }),
      });
    };
  }
}
