/** Judges runs and rollbacks by what the hosts were told and what they run. It reads none of the product's records. */

import { type OperationReport } from "../../../../cli/shared/restarts/results";
import { type Activation, type ReleasingFleet, type Up, type UpResult } from "./fleet";

/** Nothing is expected of code that is `unknown`. */
type Standing = "untried" | "proven" | "rejected" | "unknown";

export class Oracle {
  private readonly standings = new Map<string, Standing>();
  /** Has the hosts that alone know what happened to a commit, because the stack has not recorded it. */
  private readonly witnesses = new Map<string, string[]>();

  constructor(private readonly fleet: ReleasingFleet) {
    this.standings.set(fleet.pinned, "proven");
  }

  private get standing(): Standing {
    return this.standings.get(this.fleet.pinned) ?? "untried";
  }

  /** Call this before a run, and the returned function after it. */
  watchUp(up: Up): (result: UpResult) => string[] {
    const { fleet } = this;
    const answers = (name: string) => name in fleet.entries && fleet.isReachable(name);
    for (const [commit, hosts] of this.witnesses)
      if (!hosts.some(answers)) this.standings.set(commit, "unknown");
    const mustArrive = this.mustArrive(up);
    const wasProven = this.standing === "proven";
    return ({ activations, recap }) => {
      const faults = activations.flatMap((one) => this.follow(one, up));
      if (!recap) this.afterKill(activations, wasProven);
      if (!recap) return faults;
      // A run stores what it has seen itself and what the voters know, but not what a worker remembers.
      const isTried = (commit: string) =>
        commit === fleet.pinned && activations.some(({ isSoaked }) => isSoaked);
      for (const [commit, hosts] of this.witnesses)
        if (isTried(commit) || hosts.some((name) => fleet.voters.includes(name)))
          this.witnesses.delete(commit);
      const waiting = recap.groups.filter(({ code }) => code === "no-canary");
      if (wasProven && waiting.length > 0) faults.push("proven code waits: it has no canary");
      const left = fleet.names.filter((name) => this.isSound(name) && !this.isConverged(name));
      if (mustArrive && left.length > 0) faults.push(`held by another's trouble: ${left.join()}`);
      return faults;
    };
  }

  /** The proof of a killed run needs a new trial, unless it has reached a voter. */
  private afterKill(activations: readonly Activation[], wasProven: boolean): void {
    const { fleet } = this;
    const isOnVoter = activations.some(({ host }) => fleet.voters.includes(host));
    if (this.standing === "proven" && !wasProven)
      this.standings.set(fleet.pinned, isOnVoter ? "unknown" : "untried");
  }

  /** Call this before a rollback, and the returned function after it. */
  watchRollback(names: readonly string[]): (report: OperationReport) => string[] {
    const { fleet } = this;
    const before = new Map(fleet.names.map((name) => [name, fleet.commitOn(name) ?? ""]));
    return ({ hosts, advice }) => {
      // A rollback of the fleet also withdraws the code of hosts that can only go back later.
      const told = hosts.filter(({ detail }) => /goes back by itself|needs a run/.test(detail));
      const target = /source\.commit (\w{40})/.exec(advice.join())?.[1];
      const leavesLater = (name: string) =>
        names.length === 0 &&
        told.some(({ host }) => host === name) &&
        target !== undefined &&
        before.get(name) !== target;
      const moved = fleet.names.filter(
        (name) => before.get(name) !== (fleet.commitOn(name) ?? "") || leavesLater(name),
      );
      for (const commit of new Set(moved.map((name) => before.get(name) ?? ""))) {
        if (this.standings.get(commit) !== "proven") continue;
        // Rolling a few hosts back says nothing about code that the voters go on running.
        if (names.length > 0 && fleet.voters.every((one) => fleet.commitOn(one) === commit))
          continue;
        // Without the stack's file, only workers name the commit of their trial, and that changes no verdict.
        const isOfVoters = fleet.voters.some((one) => before.get(one) === commit);
        this.standings.set(commit, names.length > 0 || !isOfVoters ? "unknown" : "untried");
        this.witnesses.set(
          commit,
          moved.filter((name) => before.get(name) === commit),
        );
      }
      const hasRun = (host: string) =>
        advice.some((line) => line.startsWith("To finish the rollback") && line.includes(host));
      const held = hosts.filter(
        ({ host, outcome }) => outcome === "held" && this.isSound(host) && !hasRun(host),
      );
      return held.map(({ host, detail }) => `the way back is closed: ${host}: ${detail}`);
    };
  }

  isConverged(name: string): boolean {
    const { fleet } = this;
    const leads = fleet.variableOn(name, "RINGRIFT_IS_COORDINATOR") === "true";
    return (
      fleet.commitOn(name) === fleet.pinned &&
      fleet.variableOn(name, "STEP") === fleet.variables["STEP"] &&
      leads === (name === fleet.leader)
    );
  }

  private isSound(name: string): boolean {
    return this.fleet.isReachable(name) && (this.fleet.hosts.faults.get(name) ?? "busy") === "busy";
  }

  /** Returns whether the run has to bring the release to every host that has no trouble of its own. */
  private mustArrive({ limit }: Up): boolean {
    const { fleet } = this;
    if (limit || "BAD" in fleet.variables) return false;
    const lacking = fleet.workers.filter(
      (name) => (fleet.commitOn(name) ?? fleet.pinned) !== fleet.pinned,
    );
    const sound = lacking.filter((name) => this.isSound(name));
    const hasCanary = sound.length > 0 && lacking.length - sound.length <= 3;
    return (
      this.standing === "proven" || (hasCanary && fleet.qualities.get(fleet.pinned) === "good")
    );
  }

  /** Judges one activation, and learns from it. */
  private follow({ host, from, isSoaked, outcome, error }: Activation, up: Up): string[] {
    const { standing } = this;
    const { pinned, qualities } = this.fleet;
    if (from === pinned || standing === "unknown") return [];
    if (standing === "proven") return isSoaked ? [`proven code waits: ${host} soaks it`] : [];
    const hasRejected = outcome === "rolled-back" && !error.includes("inconclusive");
    if (isSoaked && (outcome === "ok" || hasRejected)) {
      // If a broken setting has failed a commit, that commit only has to start next time.
      const isOwnFault = qualities.get(pinned) === "crashing" || error.startsWith("comparison");
      this.standings.set(pinned, outcome === "ok" ? "proven" : isOwnFault ? "rejected" : standing);
      this.witnesses.set(pinned, [host]);
    }
    if (standing === "rejected" && outcome === "ok" && !up.skipsChecks)
      return [`rejected code spreads: ${host} runs it`];
    return isSoaked || from === undefined ? [] : [`code without a canary: ${host} got it`];
  }
}
