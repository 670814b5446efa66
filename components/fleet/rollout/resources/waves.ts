/**
 * Orders all restarts of an `up`. `run` lists the steps, and a step with no host to restart does nothing.
 * Example: for new code, the canary w1 soaks. Then w2 and w3 restart, while h2, h3 and the leader h1 take turns.
 * Rules: components/fleet/rollout/README.md#a-bad-commit-then-a-good-one
 */

import { changesServices } from "../../../host/compareServices";
import { matchesLimit } from "../../common/limit";
import { hold } from "../../conditions/hold";
import { WAITS_FOR_HOST } from "../../conditions/rolloutHolds";
import { awaitsTakeover } from "../../conditions/succession";
import { isEvaluating } from "../../run/runningWork";
import { isActivated, type Task } from "../../run/task";
import { type VerdictTracker } from "../../run/verdictTracker";
import { isAlive } from "../../voters/quorum";
import { byPreference, type CanaryChoice, type CanaryHost, chooseCanary } from "../canary";
import { RestartGroups } from "../groups";
import { type RolloutOptions } from "../rolloutOptions";
import { Scheduler } from "../scheduler";
import { restartOf } from "../soak";
import { orderRestarts } from "../waves";
import { carryOn } from "./carryOn";
import { handOver } from "./handOver";
import { type HostRun, needsActivation, pendingOf } from "./hostRun";
import { restartsThatEndKills, restartOneByOne } from "./oldLeader";
import { Turns } from "./turns";
import { uninstallFleet } from "./uninstallFleet";
import { behind, obstacleOf, waiting } from "./waiting";

function isRunning({ name, task, result }: HostRun): boolean {
  return isActivated(result) ? task.activate.spec.state === "present" : isAlive(name, task.facts);
}

export class Waves {
  private readonly turns: Turns;
  private readonly scheduler: Scheduler;
  private readonly acting: ReadonlyMap<string, HostRun>;

  constructor(
    private readonly hosts: readonly HostRun[],
    private readonly candidates: readonly CanaryHost[],
    private readonly options: RolloutOptions,
    private readonly codeVerdicts: VerdictTracker,
  ) {
    const tasks = hosts.map(({ task }) => task);
    this.turns = new Turns(tasks, options, codeVerdicts);
    const groups = new RestartGroups({
      quorumGuard: this.turns.quorumGuard,
      relaySets: options.groups?.relaySets ?? [],
      isRunning: (name) => hosts.some((host) => host.name === name && isRunning(host)),
    });
    this.acting = new Map(hosts.filter(needsActivation).map((host) => [host.name, host]));
    this.scheduler = new Scheduler({
      turn: async (name, wave) =>
        (await this.turns.take(this.acting.get(name) as HostRun, wave)) === "done",
      failures: this.turns.failures,
      maxParallel: options.maxParallel,
      groups,
    });
  }

  async run(): Promise<void> {
    if (this.options.backbone) return uninstallFleet(this.hosts, this.turns, this.options);
    await this.changeTogether();
    await this.replaceKillingLeader();
    // Hosts that need no canary and interrupt no daemon go first: voters that were down then count for the quorum.
    const early = this.pendingByWave(
      (name) => !this.codeVerdicts.needsCanary(name) && !this.isNewWorker(name),
    );
    await Promise.all([
      this.scheduler.restartWave("starting", early.starting, Infinity),
      this.withoutRestart(early.running),
    ]);
    await this.proveNewCode();
    await this.restartFirstWorker();
    await this.waitForOldWorker();
    await handOver(this.hosts, this.turns, this.options);
    // The canary has passed, or the others are held by now. Daemons that were down and waited for it start next.
    const late = this.pendingByWave();
    await this.scheduler.restartWave("starting", late.starting, Infinity);
    await this.changeVoters();
    const rest = this.pendingByWave();
    await Promise.all([
      this.voterWave(rest.voter).then(() => this.drainVoters()),
      this.workerWave([...rest.running, ...rest.worker], this.named(rest.voter)[0]),
    ]);
    await this.restartLeader();
  }

  /** Returns whether a worker would begin on code that a canary has yet to try. It starts after that trial. */
  private isNewWorker(name: string): boolean {
    const { task } = this.acting.get(name) as HostRun;
    const isFirst = task.facts?.release.good === null && !restartOf(task, this.options).isVoter;
    return isFirst && this.candidates.some((one) => one.isUnproven && !one.obstacle);
  }

  /** Replaces an old leader that kills daemons, before the other hosts get new ones. */
  private async replaceKillingLeader(): Promise<void> {
    const first = restartsThatEndKills(this.hosts, this.options);
    const isMove = first.some(({ task }) => task.handover);
    const moving = isMove ? this.hosts.filter(({ task }) => task.handover) : [];
    if ([...first, ...moving].some(({ name }) => this.codeVerdicts.needsCanary(name)))
      await this.proveNewCode();
    const staying = first.filter(({ task }) => !task.handover);
    await restartOneByOne(staying, this.turns);
    if (isMove) await handOver(this.hosts, this.turns, this.options);
  }

  /** Postpones the takeover of voters while no worker runs a release of ours, and one in this run still could. */
  private async waitForOldWorker(): Promise<void> {
    const workers = this.hosts.filter(
      ({ task }) => !restartOf(task, this.options).isVoter && !task.handover,
    );
    const isOurs = ({ task, result }: HostRun) => task.facts?.release.good || isActivated(result);
    const first = workers.find(
      ({ name, task }) =>
        awaitsTakeover(task.facts) && matchesLimit(name, this.options.limit ?? []),
    );
    if (!first || this.turns.failures.stopped !== undefined || workers.some(isOurs)) return;
    while (this.turns.isDraining(first)) await this.turns.take(first, "canary");
    if (isOurs(first)) return;
    const why = `a worker is taken over first, such as ${first.name}; to begin with the voters, name only them in a limit`;
    const voters = pendingOf(this.hosts).filter(({ task }) => awaitsTakeover(task.facts));
    await Promise.all(voters.map((host) => host.postpone(behind(first, WAITS_FOR_HOST, why))));
  }

  private named(names: readonly string[]): HostRun[] {
    return names.flatMap((name) => this.acting.get(name) ?? []);
  }

  /** Sorts into waves the pending hosts whose place is not fixed by a change of the leader or the voters. */
  private pendingByWave(fits: (name: string) => boolean = () => true) {
    const tasks = pendingOf(this.hosts).map(({ task }) => task);
    return orderRestarts(
      tasks
        .filter((task) => !task.handover && !task.voterStep && !task.restartsFor && fits(task.name))
        .map((task) => restartOf(task, this.options)),
    );
  }

  /** Orders the live workers for trying changed settings first. No soak follows, so what it would compare is ignored. */
  private firstWorkers(): string[] {
    const { worker } = this.pendingByWave();
    const staying = this.candidates.filter(({ name }) => worker.includes(name));
    const withoutSoak = { hasBaseline: false, followsLeader: false, hasRhythm: false };
    const preferred = byPreference(staying.map((host) => ({ ...host, ...withoutSoak })));
    return [...new Set([...preferred.map(({ name }) => name), ...worker])];
  }

  /** Activates hosts whose daemons keep running. Where services change, one host tries them before the others. */
  private async withoutRestart(names: readonly string[]): Promise<void> {
    const changing = this.named(names)
      .filter(({ task }) => changesServices(task.activate.spec, task.facts))
      .sort((a, b) => Number(a.task.isVoter) - Number(b.task.isVoter))
      .map(({ name }) => name);
    await this.scheduler.restartWave(
      "running",
      names.filter((name) => !changing.includes(name)),
    );
    await this.scheduler.restartWave("services", changing.slice(0, 1));
    await this.scheduler.restartWave("services", changing.slice(1));
  }

  /** Restarts the live voters. The leader, a canary, a takeover, an uninstall and a change of roles each go alone. */
  private async voterWave(names: readonly string[]): Promise<void> {
    const { codeVerdicts, options } = this;
    const changesRoles = this.hosts.some(({ task }) => task.handover || task.voterStep);
    const mayGroup = options.groups !== undefined && !changesRoles;
    const groupable = this.named(names).filter(
      ({ task }) =>
        mayGroup &&
        !restartOf(task, options).isLeader &&
        !task.facts?.oldDaemon &&
        task.activate.spec.state === "present",
    );
    // The count of votes would be out of date if a voter of its group were still being prepared.
    await Promise.all(groupable.flatMap((host) => (host.hasBegun ? host.whyUnprepared() : [])));
    const isSerial = (name: string): boolean =>
      codeVerdicts.needsCanary(name) ||
      !groupable.some((host) => host.name === name && host.hasBegun);
    return this.scheduler.restartVoters(names, isSerial);
  }

  /** Restarts the workers. One that waits for its training does not count against `maxParallel`. */
  private async workerWave(names: readonly string[], firstVoter?: HostRun): Promise<void> {
    await firstVoter?.headStart.wait();
    const draining = this.draining().filter((host) => this.turns.turnOf(host) !== "voter");
    await Promise.all(
      [...draining, ...this.named(names)].map(async (host) => {
        if (!host.result) await this.scheduler.restartWorker(host.name);
        while (this.turns.isDraining(host))
          await this.scheduler.restartSparingRelays(host.name, this.turns.turnOf(host));
      }),
    );
  }

  /** Returns the deferred hosts whose training is still waited for, except those that change together with others. */
  private draining(): HostRun[] {
    return [...this.acting.values()].filter((host) => {
      const { together, handover, voterStep } = host.task;
      return !together && !handover && !voterStep && this.turns.isDraining(host);
    });
  }

  /** Waits for the voters' training. They take turns, because each may restart at any moment of its wait. */
  private async drainVoters(): Promise<void> {
    const voters = () => this.draining().filter((host) => this.turns.turnOf(host) === "voter");
    while (voters().length > 0)
      for (const host of voters()) await this.scheduler.restartSparingRelays(host.name, "voter");
  }

  private chooseCanary(): CanaryChoice {
    const hosts = this.candidates.map((candidate): CanaryHost => {
      const isUnproven = candidate.isUnproven && this.codeVerdicts.needsCanary(candidate.name);
      const result = this.acting.get(candidate.name)?.result;
      return { ...candidate, isUnproven, ...(result ? { obstacle: obstacleOf(result) } : {}) };
    });
    return chooseCanary(hosts, this.options.hasOtherWorkers);
  }

  /** Tries changed settings on one worker. If they fail, another tries only what is carried. */
  private async restartFirstWorker(): Promise<void> {
    const restart = () => this.scheduler.restartFirstWorker(this.firstWorkers());
    if (this.turns.failures.stopped !== undefined) return;
    await restart();
    if (await this.carryOn()) await restart();
  }

  private async proveNewCode(): Promise<void> {
    if (this.turns.failures.stopped !== undefined) return;
    await this.tryCanaries();
    await this.carryOn();
  }

  private carryOn(): Promise<boolean> {
    return carryOn(this.hosts, this.turns, this.options);
  }

  /** Tries hosts one at a time, until one has soaked the new code, or none is left that may. */
  private async tryCanaries(): Promise<void> {
    const { turns } = this;
    while (turns.failures.stopped === undefined && turns.withoutCanary === undefined) {
      const choice = this.chooseCanary();
      const next =
        choice.kind === "host"
          ? this.named([choice.name])
          : this.draining().filter(({ name }) => this.codeVerdicts.needsCanary(name));
      if (next.length === 0) next.push(...this.lastCanary());
      if (next.length === 0) {
        if (choice.kind === "wait") turns.withoutCanary = waiting(choice);
        return;
      }
      for (const { name } of next)
        if (this.codeVerdicts.needsCanary(name)) await this.scheduler.giveTurn(name, "canary");
    }
  }

  /** Gives one worker that an evaluation has deferred another turn, which ends that job. */
  private lastCanary(): HostRun[] {
    const { lastCanaries } = this.turns;
    const host = this.named(byPreference(this.candidates).map(({ name }) => name)).find(
      ({ name, result }) =>
        isEvaluating(result) && this.codeVerdicts.needsCanary(name) && !lastCanaries.has(name),
    );
    if (!host) return [];
    lastCanaries.add(host.name);
    host.log("warn", "its evaluation is ended, because no other worker can be the canary");
    return [host];
  }

  /**
   * Makes the changes that all daemons make at once, voters too, because waves would split the mesh while they last. A
   * daemon that requires a token refuses requests without it, so none restarts before every host has the file. Without
   * forwarders, a daemon that still listens on the loopback is isolated, so there a failure does not stop the other
   * restarts.
   */
  private async changeTogether(): Promise<void> {
    const { turns } = this;
    const members = (change: Task["together"]): HostRun[] =>
      pendingOf(this.hosts).filter(
        ({ task }) => task.together === change && task.handover !== "to",
      );
    for (const host of members("token")) {
      const unprepared = await host.whyUnprepared();
      if (unprepared)
        turns.failures.stopped ??= `the token is not switched: ${host.name}: ${unprepared.why}`;
    }
    // With new code, the canary is cut off from the others while it soaks.
    if (
      [...members("token"), ...members("paths")].some(({ name }) =>
        this.codeVerdicts.needsCanary(name),
      )
    )
      await this.proveNewCode();
    if (members("token").some((host) => turns.canaryRefusal(host)))
      turns.failures.stopped ??=
        "the token is not switched before a canary has tried the new release";
    for (const change of ["token", "paths"] as const)
      await Promise.all(members(change).map((host) => turns.take(host, change)));
  }

  /** Makes the restarts of a change of voters, in their order. After one that is not done, all other voters wait. */
  private async changeVoters(): Promise<void> {
    const position = ({ task }: HostRun): number => task.voterStep?.position ?? 0;
    const steps = this.hosts
      .filter(({ task }) => task.voterStep && task.activate.decision.kind !== "in-order")
      .sort((a, b) => position(a) - position(b));
    for (const step of steps) {
      const isDue = needsActivation(step) && step.result === undefined;
      if (isDue ? (await this.turns.take(step, "voter")) === "done" : isActivated(step.result))
        continue;
      const decision = behind(step, WAITS_FOR_HOST, `the change of voters waits for ${step.name}`);
      const later = pendingOf(this.hosts).filter(({ task }) => task.voterStep);
      const others = this.named(this.pendingByWave().voter);
      await Promise.all([...later, ...others].map((host) => host.postpone(decision)));
      return;
    }
  }

  /** Restarts a leader that has to learn of new hosts. It comes last, and is skipped if none of them has started. */
  private async restartLeader(): Promise<void> {
    const leader = pendingOf(this.hosts).find(({ task }) => task.restartsFor);
    if (!leader) return;
    const names = leader.task.restartsFor ?? [];
    const failed = this.named(names).filter(
      (host) => this.turns.turnOf(host) === "starting" && !isActivated(host.result),
    );
    if (failed.length === names.length)
      return leader.postpone(
        hold(
          WAITS_FOR_HOST,
          "it has to restart for the new hosts, but none of them has started",
          "deferred",
        ),
      );
    await restartOneByOne([leader], this.turns);
  }
}
