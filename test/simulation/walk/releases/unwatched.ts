/** Judges what hosts do by themselves between commands. It reads none of the product's records. */

import { type OperationReport } from "../../../../cli/shared/restarts/results";
import { type ReleasingFleet, type Up, type UpResult } from "./fleet";

const EXPIRY_MS = 12 * 3_600_000;

export class Unwatched {
  /** Says which commits and variables each host may take by itself, and since when. */
  private readonly confirmed = new Map<string, Map<string, number>>();
  /** Says what each host ran before its last change. A rollback may send it back there. */
  private readonly ranBefore = new Map<string, string>();
  private readonly runs = new Map<string, string>();
  /** Says since when a host that was told to wait for a run may be drained without a job. */
  private readonly awaitsRun = new Map<string, number>();

  constructor(private readonly fleet: ReleasingFleet) {
    this.noteReleases();
  }

  afterUp({ limit }: Up, { activations, recap, lines }: UpResult): void {
    const { fleet, confirmed } = this;
    const wish = [fleet.pinned, fleet.variables["STEP"], fleet.variables["BAD"]].join();
    const hasFailed = activations.some(({ outcome }) => outcome === "rolled-back");
    // An attempt that no host has taken replaces no earlier wish.
    const isTaken = activations.some(({ outcome, from }) => outcome === "ok" && from !== undefined);
    const isOn = fleet.settings["busyWorkers"] !== "defer";
    for (const name of fleet.workers) {
      if ((limit ?? name) !== name || !fleet.isReachable(name)) continue;
      const isKept = lines.join().includes("keeps its pending switch");
      const isReplaced = recap && (!isOn || (isTaken && !isKept) || this.runsOn(name) === wish);
      const wishes = new Map(isReplaced ? [] : confirmed.get(name));
      confirmed.set(name, recap && isOn && !hasFailed ? wishes.set(wish, Date.now()) : wishes);
      if (lines.join().includes("until a run gives it")) this.awaitsRun.set(name, Date.now());
      else if (recap && !isKept) this.awaitsRun.delete(name);
    }
  }

  /** A host that the rollback has not reached can learn of it only from the leader. */
  afterRollback({ hosts }: OperationReport): void {
    const { fleet, confirmed } = this;
    const leads = (name: string) => fleet.variableOn(name, "RINGRIFT_IS_COORDINATOR") === "true";
    const leaders = fleet.names.filter(leads);
    const done = hosts.flatMap(({ host, outcome }) => (outcome === "done" ? host : []));
    const reached = hosts.filter(({ host }) => fleet.isReachable(host));
    if (leaders.every((name) => done.includes(name))) {
      const wanted = leaders.map((name) => this.runsOn(name));
      for (const [name, wishes] of confirmed)
        if (!reached.some(({ host }) => host === name))
          for (const wish of wishes.keys())
            if (!wanted.includes(wish) && wish !== this.ranBefore.get(name)) wishes.delete(wish);
    }
    for (const { host, outcome, detail } of reached) {
      if (!detail.includes("it keeps its pending switch")) confirmed.delete(host);
      if (outcome === "deferred" && detail.includes("goes back by itself"))
        confirmed.set(host, new Map([[this.ranBefore.get(host) ?? "", Date.now()]]));
      if (/until (then|a run,) it claims nothing new/.test(detail))
        this.awaitsRun.set(host, Date.now());
    }
  }

  private runsOn(name: string): string {
    const keys = ["RINGRIFT_BUILD_VERSION", "STEP", "BAD"];
    return keys.map((key) => this.fleet.variableOn(name, key)).join();
  }

  private noteReleases(): void {
    for (const name of this.fleet.names) {
      const [last, now] = [this.runs.get(name), this.runsOn(name)];
      if (last !== undefined && last !== now) this.ranBefore.set(name, last);
      this.runs.set(name, now);
    }
  }

  /** Lets half an hour pass, and returns the faults. */
  wait(): string[] {
    const { fleet } = this;
    this.noteReleases();
    const before = new Map(this.runs);
    const busy = fleet.names.filter((name) => fleet.hasJob(name));
    fleet.wait(30);
    this.noteReleases();
    const isRecent = (at = 0) => Date.now() - at <= EXPIRY_MS;
    return fleet.names.flatMap((name) => {
      const wishes = this.confirmed.get(name) ?? new Map<string, number>();
      const isAllowed = isRecent(wishes.get(this.runsOn(name)));
      if (before.get(name) !== this.runsOn(name) && !isAllowed)
        return `unconfirmed switch: ${name}`;
      if (busy.includes(name) && !fleet.hasJob(name)) return `a job was ended: ${name}`;
      const awaitsSwitch = busy.includes(name) && [...wishes.values()].some((at) => isRecent(at));
      const mayBeDrained = awaitsSwitch || isRecent(this.awaitsRun.get(name));
      return fleet.drained.includes(name) && !mayBeDrained ? `stays drained: ${name}` : [];
    });
  }
}
