/** Registers every host's resources, and restarts daemons in waves that keep the voters' quorum. */

import * as pulumi from "@pulumi/pulumi";
import pLimit from "p-limit";
import { hold, type Work } from "../work";
import { orderRestarts, type Restart, type Turn } from "../waves";
import { newLeaderNotReady, oldLeaderStays } from "../../leader/handover";
import { isAlive, isSilent } from "../quorum";
import { confirmReachable, mayCutOff } from "./disarm";
import { type Ending } from "../../host/resources/ending";
import { HostParent, P2pHost } from "../../host/resources/p2pHost";
import { type StateFormat } from "./previousRun";
import { type Task, type TaskResult } from "./task";
import { VoterWatch, type VoterWatchOptions } from "../voterWatch";

export { type Task, type TaskResult } from "./task";

export interface RolloutOptions extends VoterWatchOptions {
  readonly maxParallel: number;
  /** @default the newest */
  readonly stateFormat?: StateFormat;
  /**
   * Voters of the file. One that the plan calls unreachable may still be connected by a path that this run removes, so
   * it is never restarted together with another.
   * @default the effective ones
   */
  readonly declared?: readonly string[];
}

const LEFT_OUT = "outside --target";

/** A failure on such a turn holds the hosts after it. */
const INTERRUPTING: readonly Turn[] = ["canary", "voter", "worker", "token"];

const NOT_RUN: Ending = { kind: "not run" };

/** @returns the results of all tasks, including postponed ones */
export async function rollOut(
  tasks: readonly Task[],
  options: RolloutOptions,
): Promise<ReadonlyMap<string, TaskResult>> {
  const rollout = new Rollout(tasks, options);
  return rollout.run();
}

/** How a host's turn ended. */
type Turned = "done" | "failed" | "held";

interface Registered {
  readonly task: Task;
  readonly host: P2pHost;
  /** Both have to succeed before the daemon is restarted. */
  readonly before: Promise<{ prepare: Ending; secrets: Ending; join: Ending }>;
}

class Rollout {
  private readonly results = new Map<string, TaskResult>();
  private readonly voters: VoterWatch;
  /** Why every host whose turn has not come is held. */
  private stopped: string | undefined;
  /** The run replaces a leader that is down. */
  private readonly isFailover: boolean;

  constructor(
    private readonly tasks: readonly Task[],
    private readonly options: RolloutOptions,
  ) {
    this.isFailover =
      tasks.some(
        ({ handover, activate }) => handover === "to" && activate.work.kind === "needed",
      ) && !tasks.some(({ handover }) => handover === "from");
    this.voters = new VoterWatch(
      tasks.filter((task) => task.isVoter),
      { ...options, allowQuorumLoss: options.allowQuorumLoss || this.isFailover },
    );
  }

  async run(): Promise<ReadonlyMap<string, TaskResult>> {
    // Every `prepare` is registered before the first wait: they restart nothing, and if the program stopped before
    // registering them, the engine would delete them.
    const shared = this.options.stateFormat === 1 ? undefined : new HostParent("hosts");
    const registered = this.tasks.map((task) =>
      this.register(task, shared ?? new HostParent(task.name)),
    );
    const acting = registered.filter(({ task }) => task.activate.work.kind === "needed");
    const others = registered.filter(({ task }) => task.activate.work.kind !== "needed");
    if (acting.some(({ task }) => task.together === "paths"))
      void pulumi.log.warn(
        "p2p:paths is off now: all daemons that had a forwarder restart at once, and for those seconds the voters have no quorum",
      );
    const settled = others.map((entry) => this.activate(entry, entry.task.activate.work));
    if (pulumi.runtime.isDryRun()) {
      settled.push(...acting.map((entry) => this.activate(entry, entry.task.activate.work)));
    } else {
      await this.runWaves(acting);
    }
    await Promise.all(settled);
    return this.results;
  }

  private register(task: Task, parent: HostParent): Registered {
    const host = new P2pHost(task.name, task.connection, parent);
    for (const warning of task.warnings) void pulumi.log.warn(warning, host.messages);
    const guarded = mayCutOff(task.prepare.spec);
    const confirm = (ending: Ending) => confirmReachable(task, ending, guarded);
    const prepare = host.prepare(task.prepare).then(confirm);
    const secrets = task.secrets
      ? host.secrets(task.secrets).then(confirm)
      : Promise.resolve(NOT_RUN);
    const join = task.join ? host.join(task.join, task.join.key) : Promise.resolve(NOT_RUN);
    const before = Promise.all([prepare, secrets, join]).then(([prepared, kept, joined]) => ({
      prepare: prepared,
      secrets: kept,
      join: joined,
    }));
    return { task, host, before };
  }

  /** Registers the host's `activate` and records the results. */
  private async activate({ task, host, before }: Registered, work: Work): Promise<Ending> {
    const activate = await host.activate({ spec: task.activate.spec, work });
    const ended = await before;
    const endings = [ended.prepare, ended.secrets, ended.join, activate];
    const isLeftOut = endings.some(({ kind }) => kind === "left out");
    const activateWork = isLeftOut && work.kind !== "waiting" ? hold(LEFT_OUT) : work;
    this.results.set(task.name, { ...ended, activate, activateWork });
    for (const ending of endings) {
      const failure = failureOf(ending);
      if (failure === undefined) continue;
      void pulumi.log.error(failure, host.messages);
    }
    if (activate.kind === "verdict" && activate.verdict.outcome === "blocked")
      void pulumi.log.warn(activate.verdict.error ?? "blocked", host.messages);
    if (work !== task.activate.work && work.kind === "waiting")
      void pulumi.log.warn(work.why, host.messages);
    return activate;
  }

  private async runWaves(all: readonly Registered[]): Promise<void> {
    const next = all.find(({ task }) => task.handover === "to");
    // An old leader that changes together with all others stops leading there.
    const old = all.filter(({ task }) => task.handover === "from" && task.together === undefined);
    const acting = all.filter((entry) => entry !== next && !old.includes(entry));
    const switching = acting.filter(({ task }) => task.together === "token");
    const leaving = acting.filter(({ task }) => task.together === "paths");
    await this.switchToken(switching);
    await this.leavePaths(leaving);
    const entries = new Map(
      acting.flatMap((entry) =>
        entry.task.together === undefined ? [[entry.task.name, entry]] : [],
      ),
    );
    const restarts = [...entries.values()].map((one) => toRestart(one, this.options.declared));
    const { starting, running, voter, worker } = orderRestarts(restarts);
    const take = (turn: Turn, names: readonly string[], parallel: number): Promise<Turned[]> => {
      const limit = pLimit(parallel);
      const own = names.flatMap((name) => entries.get(name) ?? []);
      return Promise.all(own.map((entry) => limit(() => this.takeTurn(entry, turn))));
    };
    const [started] = await Promise.all([
      take("starting", starting, Infinity),
      take("running", running, this.options.maxParallel),
    ]);
    // A bad release does the least harm on one worker. It is not bad where it has just brought up a daemon.
    const rest = [...worker];
    for (let isProven = started.includes("done"); !isProven && rest.length > 0;) {
      const [ending] = await take("canary", rest.splice(0, 1), 1);
      isProven = ending !== "held" || this.stopped !== undefined;
    }
    await this.handOver(old, next);
    await Promise.all([take("voter", voter, 1), take("worker", rest, this.options.maxParallel)]);
  }

  /** Moves the leader. The old one stops only if the new one is prepared; the new one starts only after that. */
  private async handOver(old: readonly Registered[], next: Registered | undefined): Promise<void> {
    const isReady = !next || (await this.whyHeld(next, "starting")) === undefined;
    for (const entry of old) {
      if (isReady) await this.takeTurn(entry, this.turnOf(entry));
      else await this.activate(entry, hold(newLeaderNotReady(next.task.name)));
    }
    if (!next) return;
    const stuck = this.tasks.find(({ name, handover }) => {
      const ending = this.results.get(name)?.activate;
      return handover === "from" && !(ending?.kind === "verdict" && ending.verdict.ok);
    });
    if (isReady && stuck) await this.activate(next, hold(oldLeaderStays(stuck.name)));
    else await this.takeTurn(next, next.task.together ?? this.turnOf(next));
  }

  private turnOf(entry: Registered): Turn {
    const { isAlive: isUp, isVoter } = toRestart(entry, this.options.declared);
    if (!isUp) return "starting";
    return isVoter ? "voter" : "worker";
  }

  /**
   * All at once, voters too: a daemon that requires a token refuses requests without it, so waves would split the mesh
   * while they last. No daemon restarts before every host has the file.
   */
  private async switchToken(switching: readonly Registered[]): Promise<void> {
    const reasons = await Promise.all(
      switching.map(
        async (entry) => [entry.task.name, await this.whyHeld(entry, "token")] as const,
      ),
    );
    const bad = reasons.find(([, reason]) => reason !== undefined);
    if (bad) this.stopped = `the token is not switched: ${bad[0]}: ${bad[1]}`;
    await Promise.all(switching.map((entry) => this.takeTurn(entry, "token")));
  }

  /**
   * All at once, voters too: the forwarders are gone, and a daemon that still listens on the loopback is isolated. A
   * failure does not stop the other restarts, because postponed daemons would be isolated too.
   */
  private async leavePaths(leaving: readonly Registered[]): Promise<void> {
    await Promise.all(leaving.map((entry) => this.takeTurn(entry, "paths")));
  }

  /** Activates one host, or holds it. After a failure, hosts whose turn has not come are held. */
  private async takeTurn(entry: Registered, turn: Turn): Promise<Turned> {
    const ending = await this.activateNow(entry, turn);
    // A daemon that was down before may have reasons of its own.
    if (ending === "failed" && INTERRUPTING.includes(turn))
      this.stopped ??= `${turn} ${entry.task.name} failed`;
    return ending;
  }

  private async activateNow(entry: Registered, turn: Turn): Promise<Turned> {
    const stopped = turn === "paths" ? undefined : this.stopped;
    const refusal = stopped ?? (await this.whyHeld(entry, turn));
    // Meanwhile another host may have failed. Those that start or switch together do so whatever happens to one.
    const reason = refusal ?? (turn === "voter" || turn === "worker" ? this.stopped : undefined);
    if (reason !== undefined) {
      await this.activate(entry, hold(reason));
      return "held";
    }
    const ending = await this.activate(entry, entry.task.activate.work);
    if (failureOf(ending) !== undefined) return "failed";
    if (ending.kind === "left out") return "held";
    if (ending.kind === "verdict" && ending.verdict.outcome === "blocked") return "held";
    // A voter that was down before had no vote to lose, so there is nothing to wait for. Non-effective voters have no
    // known route, so no peer can count them.
    if (turn !== "voter" || !entry.task.isVoter) return "done";
    if (await this.voters.isCounted(entry.task.name)) return "done";
    const seconds = this.options.voterReturnMilliseconds / 1000;
    const text = `the other voters do not count it again after ${seconds} s`;
    void pulumi.log.error(text, entry.host.messages);
    return "failed";
  }

  private async whyHeld(entry: Registered, turn: Turn): Promise<string | undefined> {
    const { prepare, secrets, join } = await entry.before;
    if ([prepare, secrets, join].some(({ kind }) => kind === "left out")) return LEFT_OUT;
    if (failureOf(prepare) !== undefined) return "prepare failed";
    if (failureOf(secrets) !== undefined) return "its secret files could not be written";
    if (turn !== "voter") return undefined;
    const refusal = await this.voters.whyRefused(entry.task.name);
    // A dead leader usually takes the last spare vote with it, and the quorum is of no use without a leader.
    if (refusal === undefined || !(this.options.allowQuorumLoss || this.isFailover)) return refusal;
    const text = this.options.allowQuorumLoss
      ? `allowed by p2p:allowQuorumLoss: ${refusal}`
      : "restarted to replace a leader that is down, although the voters have no quorum meanwhile";
    void pulumi.log.warn(text, entry.host.messages);
    return undefined;
  }
}

function toRestart({ task }: Registered, declared: readonly string[] = []): Restart {
  // A daemon that does not answer is restarted like a live one: alone, and with a check of the quorum.
  const isUp = isAlive(task.name, task.facts) || isSilent(task.facts);
  const isVoter = task.isVoter || declared.includes(task.name);
  return { name: task.name, isVoter, isAlive: isUp, keepsRunning: task.keepsRunning ?? false };
}

/** The error of a command that failed; `blocked` does not count as a failure. */
export function failureOf(ending: Ending): string | undefined {
  if (ending.kind === "lost") return ending.why;
  if (ending.kind !== "verdict") return undefined;
  const { verdict } = ending;
  if (verdict.ok || verdict.outcome === "blocked") return undefined;
  const failed = verdict.steps.filter((step) => step.status === "failed");
  const steps = failed.map(({ name, error }) => `${name}: ${error ?? "failed"}`);
  const errors = [...(verdict.error === undefined ? steps : [verdict.error])];
  const { rollback } = verdict;
  if (rollback) {
    const back = rollback.ok
      ? "is healthy again"
      : `is not healthy either: ${rollback.error ?? ""}`;
    errors.push(`rolled back to release ${rollback.to}, which ${back}`);
  }
  return `${verdict.phase}: ${errors.join("; ") || verdict.outcome}`;
}
