/** Remembers what the screens have said of each worker, and judges the jobs that begin by that. */

import { type Job, MINUTE, type TeamFleet, type Version } from "./fleet";
import { MAC } from "./mac";
import { type Statement } from "./screen";
import { type Wishes } from "./wishes";

/** A stated time may be missed by this much, because a command takes time too. */
const SLACK_MINUTES = 2;

interface Told extends Statement {
  readonly at: number;
  /** The statement is about this release of the host, and ends with it. */
  readonly runs: Version | undefined;
}

export class Promises {
  private readonly told = new Map<string, Told>();
  /** The operator has left these hosts out, or sent them back by name, and no run has included them since. */
  readonly leftOut = new Set<string>();
  /** Has the release with which each worker went back to work, after its stated wait for the Mac. */
  private readonly hasWaited = new Map<string, Version>();

  constructor(
    private readonly fleet: TeamFleet,
    private readonly wishes: Wishes,
  ) {}

  /** What was said of an earlier wish excuses nothing. */
  forget(): void {
    this.told.clear();
    this.leftOut.clear();
  }

  hear(host: string, statement: Statement): void {
    const runs = this.fleet.versionOn(host);
    // That a host has missed one run takes back nothing that was said before.
    if (statement.kind === "late" && this.about(host, runs)) return;
    this.told.set(host, { ...statement, at: Date.now(), runs });
  }

  /** Returns whether the host was said to switch by itself, and still has the time for that. */
  willSwitch(host: string): boolean {
    const told = this.about(host, this.fleet.versionOn(host));
    return told?.kind === "drained" && !told.isHeld && !hasExpired(told, Date.now());
  }

  /** @param pin a job may always begin on the code that the operator asks for at present */
  judge(job: Job, pin: Version): string[] {
    const { wishes } = this;
    const { host, runs, leaderRuns, at } = job;
    const told = this.about(host, runs);
    if (this.leftOut.has(host)) return [];
    if (told && (told.kind === "stays" || hasExpired(told, at))) return [];
    const place = `${host} on commit ${parseInt(runs.commit)}`;
    if (wishes.isWithdrawn(runs)) return [`a job begins on withdrawn code: ${place}`];
    if (wishes.isSame(runs, wishes.wanted) || wishes.isSame(runs, pin)) return [];
    if (!wishes.isSame(leaderRuns, wishes.wanted))
      return told?.kind === "drained" && !this.hasWaitedForMac(job, told)
        ? [`a drained worker claims while the Mac is behind: ${place}`]
        : [];
    const isOld = !wishes.hasSameCode(runs, wishes.wanted);
    return told?.kind === "drained" || (isOld && !told)
      ? [`a job begins on old code: ${place}, although ${MAC} has the new`]
      : [];
  }

  private hasWaitedForMac({ host, runs, idleMinutes }: Job, { minutes }: Told): boolean {
    if (idleMinutes >= minutes - SLACK_MINUTES) this.hasWaited.set(host, runs);
    return this.wishes.isSame(this.hasWaited.get(host), runs);
  }

  private about(host: string, runs: Version | undefined): Told | undefined {
    const told = this.told.get(host);
    return told && runs && this.wishes.isSame(told.runs, runs) ? told : undefined;
  }
}

const hasExpired = ({ at, hours }: Told, now: number): boolean =>
  now >= at + (hours * 60 - SLACK_MINUTES) * MINUTE;
