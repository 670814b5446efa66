/** Judges what hosts do by themselves between commands. It reads none of the product's records. */

import { type Report } from "../../../../cli/operate/results";
import { type ReleasingFleet, type Up, type UpResult } from "./fleet";

const EXPIRY_MS = 12 * 3_600_000;

export class Unwatched {
  /** Says which commit and variables each host may take by itself, and since when. */
  private readonly confirmed = new Map<string, { wish: string; at: number }>();

  constructor(private readonly fleet: ReleasingFleet) {}

  afterUp({ limit }: Up, { activations, recap }: UpResult): void {
    const { fleet, confirmed } = this;
    const wish = [fleet.pinned, fleet.variables["STEP"], fleet.variables["BAD"]].join();
    const hasFailed = activations.some(({ outcome }) => outcome === "rolled-back");
    const isOn = fleet.settings["busyWorkers"] === "drain";
    for (const name of fleet.workers) {
      if ((limit ?? name) !== name || !fleet.isReachable(name)) continue;
      if (recap && isOn && !hasFailed) confirmed.set(name, { wish, at: Date.now() });
      else if (recap || confirmed.get(name)?.wish !== wish) confirmed.delete(name);
    }
  }

  /** A host that the rollback has not reached can learn of it only from the leader. */
  afterRollback({ hosts }: Report): void {
    const { fleet } = this;
    const leads = (name: string) => fleet.variableOn(name, "RINGRIFT_IS_COORDINATOR") === "true";
    const leaders = fleet.names.filter(leads);
    const done = hosts.flatMap(({ host, outcome }) => (outcome === "done" ? host : []));
    if (leaders.every((name) => done.includes(name))) this.confirmed.clear();
    for (const { host } of hosts) if (fleet.isReachable(host)) this.confirmed.delete(host);
  }

  /** Lets half an hour pass, and returns the faults. */
  wait(): string[] {
    const { fleet } = this;
    const runsOn = (name: string) =>
      ["RINGRIFT_BUILD_VERSION", "STEP", "BAD"].map((key) => fleet.variableOn(name, key)).join();
    const before = new Map(fleet.names.map((name) => [name, runsOn(name)]));
    const busy = fleet.names.filter((name) => fleet.hasJob(name));
    fleet.wait(30);
    return fleet.names.flatMap((name) => {
      const { wish, at = 0 } = this.confirmed.get(name) ?? {};
      const isAllowed = wish === runsOn(name) && Date.now() - at <= EXPIRY_MS;
      if (before.get(name) !== runsOn(name) && !isAllowed) return `unconfirmed switch: ${name}`;
      if (busy.includes(name) && !fleet.hasJob(name)) return `a job was ended: ${name}`;
      const mayBeDrained = busy.includes(name) && Date.now() - at <= EXPIRY_MS;
      return fleet.drained.includes(name) && !mayBeDrained ? `stays drained: ${name}` : [];
    });
  }
}
