/**
 * A preview runs the real rollout, but may not touch a host. This predicts each host's answer from the probe's facts.
 * Pure.
 * Example: w1 trains, so its `activate` answers "deferred". w2 is idle, so it answers "ok", and then counts as running.
 * Rules: components/fleet/rollout/README.md#what-a-preview-predicts
 */

import { type Facts } from "../../host/facts";
import { evaluationsOf, trainingOf } from "../../host/facts/jobs";
import { bringsNewCode } from "../../host/restart";
import { type Verdict } from "../../host/verdict";
import { refusalsOf } from "../conditions/refusals";
import { isAlive, isSeenAlive } from "../voters/quorum";
import { type ActivateOptions, type Task, type TaskResult } from "./task";

export class Forecast {
  private readonly facts: Map<string, Facts>;
  /** These self-managed voters are alive, so a restarted daemon will exchange heartbeats with them too. */
  private readonly liveSelfManaged: readonly string[];

  /** @param selfManaged voters that cannot be probed */
  constructor(tasks: readonly Task[], selfManaged: readonly string[] = []) {
    this.facts = new Map(tasks.flatMap(({ name, facts }) => (facts ? [[name, facts]] : [])));
    const ofVoters = new Map(tasks.flatMap((one) => (one.isVoter ? [[one.name, one.facts]] : [])));
    this.liveSelfManaged = selfManaged.filter((name) => isSeenAlive(name, ofVoters));
  }

  /** Returns the hosts' facts after the activations so far. Daemons that run are assumed to reach each other. */
  probe(names: readonly string[]): Map<string, Facts> {
    const alive = names.filter((name) => isAlive(name, this.facts.get(name)));
    return new Map(
      names.flatMap((name) => {
        const facts = this.facts.get(name);
        return facts ? [[name, alive.includes(name) ? meeting(facts, alive) : facts]] : [];
      }),
    );
  }

  activate(
    task: Task,
    { soakSeconds = 0, endJobs = false, keepsClaims }: ActivateOptions,
  ): Verdict {
    const { name, facts, activate, keepsRunning } = task;
    const verdict = verdictOf(task, "activate");
    if (!facts || keepsRunning) return verdict;
    if (!endJobs && trainingOf(facts).length > 0) return { ...verdict, outcome: "deferred" };
    if (keepsClaims && evaluationsOf(facts).length > 0)
      return { ...verdict, outcome: "deferred", job: "evaluation" };
    this.facts.set(name, afterRestart(task, facts, this.liveSelfManaged));
    const soaks = soakSeconds > 0 && bringsNewCode(activate.spec, facts);
    return soaks ? { ...verdict, soaked: soakSeconds } : verdict;
  }
}

/** Returns the verdict with which `prepare` is certain to fail, or undefined if nothing is known to stop it. */
export function prepareFailure(task: Task): Verdict | undefined {
  const { prepare, facts } = task;
  if (prepare.decision.kind !== "needed") return undefined;
  const movesCheckout = prepare.decision.drift.some(({ kind }) => kind === "commit");
  // An obstacle that only may stop the checkout counts as certain if it has stopped the last run.
  const obstacles = (movesCheckout ? (facts?.obstacles ?? []) : []).flatMap(
    ({ text, isCertain }) => (isCertain || facts?.lastRun?.error?.includes(text) ? [text] : []),
  );
  const refusals = refusalsOf(prepare.spec, facts);
  const certain = [...refusals, ...obstacles];
  if (certain.length === 0) return undefined;
  const error = `would fail: ${certain.join(". ")}`;
  const steps = refusals.length > 0 ? [] : [{ name: "source", status: "held" as const }];
  return { ...verdictOf(task, "prepare"), ok: false, outcome: "failed", error, steps };
}

/** Returns whether this is a preview's result for a host that `up` would activate. */
export function isPlanned(result: TaskResult | undefined): boolean {
  return result?.activateDecision.kind === "needed" && result.activate.kind === "not run";
}

export function verdictOf({ name }: Task, phase: Verdict["phase"]): Verdict {
  return { phase, node: name, ok: true, outcome: "ok", steps: [], notes: [] };
}

/**
 * Returns the facts of a host whose daemon has just started on the wanted release, or was removed.
 * @param peers nodes that the daemon meets
 */
export function afterRestart(
  { name, activate: { spec } }: Task,
  facts: Facts,
  peers: readonly string[] = [],
): Facts {
  const stopped = {
    ...facts,
    service: null,
    oldDaemon: null,
    port: [],
    health: null,
    status: null,
  };
  if (spec.state === "absent") return stopped;
  const { manager, launch } = spec.release;
  const role = launch.environment["RINGRIFT_IS_COORDINATOR"] === "true" ? "leader" : "follower";
  const voters = launch.environment["RINGRIFT_P2P_VOTERS"]?.split(",") ?? [];
  const daemon = { nodeId: name, role, leaderId: null, error: null };
  return {
    ...stopped,
    runningJobs: [],
    service: {
      manager,
      state: "running",
      detail: "",
      enabled: true,
      boot: null,
      pid: null,
      startedAt: null,
      restarts: 0,
      alterations: [],
      stale: false,
    },
    health: { ...daemon, status: 200, healthy: true, activePeers: null, uptimeSeconds: 0 },
    status: {
      ...daemon,
      version: null,
      voters,
      votersAlive: null,
      alivePeers: null,
      alive: [...peers],
      heard: facts.status?.heard ?? {},
    },
  };
}

/** Returns the facts of a daemon that has exchanged heartbeats with these nodes, however recently it has started. */
function meeting(facts: Facts, nodes: readonly string[]): Facts {
  const { health, status } = facts;
  if (!health || !status) return facts;
  const alive = [...new Set([...status.alive, ...nodes])];
  return { ...facts, health: { ...health, uptimeSeconds: null }, status: { ...status, alive } };
}
