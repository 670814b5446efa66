/** Watches what simulated hosts are told, for the harm that no first step may do. */

import { type Answer, type SimulatedHost } from "../../../lab/simulation/host";
import { type TeamFleet } from "../walk/releases/team/fleet";
import { MAC } from "../walk/releases/team/mac";

export class Harms {
  /** The code that a rollback of the fleet has taken from a host. */
  readonly withdrawn = new Set<string>();
  /** A canary has passed this code, or the fleet was installed with it. */
  private readonly tried = new Set<string>();
  private found: string[] = [];

  constructor(private readonly fleet: TeamFleet) {
    this.tried.add(fleet.commits.codeOf(fleet.commits.head));
  }

  note(harm: string): void {
    this.found.push(harm);
  }

  take(): string[] {
    return this.found.splice(0);
  }

  /** Call this before a host runs a phase, and the returned function with its answer. */
  watch(host: SimulatedHost, request: Readonly<Record<string, unknown>>): (answer: Answer) => void {
    const { name } = host;
    const [ran, awaited, trained] = [this.runningOn(host), this.awaitedOn(host), host.jobs.length];
    return (answer) => {
      if (host.jobs.length < trained) this.note(`the training on ${name} is ended`);
      const [runs, awaits] = [this.runningOn(host), this.awaitedOn(host)];
      if (ran === undefined || runs === undefined) return;
      if (runs !== ran && request["ofFleet"]) this.withdrawn.add(ran);
      const isCanary = runs !== ran && answer["soaked"] && name !== MAC;
      // A canary may keep code that it has not proven, but nobody else may get that.
      if (isCanary && answer["staysUntried"]) return;
      if (isCanary) this.tried.add(runs);
      const given =
        runs !== ran ? runs : awaits !== awaited && awaits !== runs ? awaits : undefined;
      if (given === undefined) return;
      if (this.withdrawn.has(given)) this.note(`${name} gets withdrawn code`);
      else if (!this.tried.has(given)) this.note(`${name} gets untried code`);
    };
  }

  private runningOn({ name }: SimulatedHost): string | undefined {
    const commit = this.fleet.commitOn(name);
    return commit && this.fleet.commits.codeOf(commit);
  }

  private awaitedOn({ pending }: SimulatedHost): string | undefined {
    const commit = pending.facts().pendingSwitch?.commit;
    return commit ? this.fleet.commits.codeOf(commit) : undefined;
  }
}
