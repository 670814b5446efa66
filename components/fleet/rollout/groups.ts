/**
 * With `p2p:voterRestarts: groups`, several voters restart at once. This forms the groups, and spares every node a relay.
 * Example: of nine live voters, five are the quorum and one is a reserve, so three restart together.
 * Rules: components/fleet/rollout/README.md#quorum
 */

import { type FleetPlan } from "../../../hosts/plan/types";
import { type VoterCount, type QuorumGuard } from "./quorumGuard";

/** Returns the distinct sets of relays that nodes depend on: those of their daemons, and those of their forwarders. */
export function relaySetsOf({ hosts }: FleetPlan): string[][] {
  const sets = [...hosts.values()]
    .flatMap((host) => (host.action === "deploy" ? [host.relays, host.mailboxes] : []))
    .map((relays) => relays.toSorted());
  return [...new Map(sets.map((relays) => [relays.join(), relays])).values()];
}

export interface GroupOptions {
  readonly quorumGuard: Pick<QuorumGuard, "count" | "whileStopping">;
  readonly relaySets: readonly (readonly string[])[];
  /** Returns whether a host's daemon was running when the run last looked at it. */
  readonly isRunning: (name: string) => boolean;
}

export class RestartGroups {
  private readonly restarting = new Map<string, Promise<unknown>>();
  /** The voters that did not answer at the last count. */
  private missing: readonly string[] = [];

  constructor(private readonly options: GroupOptions) {}

  /**
   * Gives every voter its turn, in their order as far as the groups allow. A group begins when the last one has ended.
   * @param isSerial says whether a voter has to restart alone
   */
  async restartVoters(
    voters: readonly string[],
    isSerial: (name: string) => boolean,
    turn: (name: string) => Promise<unknown>,
  ): Promise<void> {
    const { quorumGuard } = this.options;
    let waiting = voters;
    while (waiting.length > 0) {
      const candidates = waiting.filter((name) => !isSerial(name));
      const mayGroup = candidates.length > 1 && candidates[0] === waiting[0];
      const chosen = mayGroup ? this.choose(candidates, await quorumGuard.count()) : [];
      const group = chosen.length > 0 ? chosen : waiting.slice(0, 1);
      waiting = waiting.filter((name) => !group.includes(name));
      await Promise.all(
        group.map((name) =>
          this.restart(name, () => quorumGuard.whileStopping(name, () => turn(name))),
        ),
      );
    }
  }

  /** Gives a host its turn. If it is the last relay that some node has left, it first waits for another to return. */
  async restart<Result>(name: string, turn: () => Promise<Result>): Promise<Result> {
    while (this.takesLastRelay(name)) await Promise.race(this.restarting.values());
    const ended = turn().finally(() => this.restarting.delete(name));
    this.restarting.set(name, ended);
    return ended;
  }

  /** Returns the candidates that may restart together now. One vote stays in reserve, for a voter that dies meanwhile. */
  private choose(candidates: readonly string[], { alive, missing, spare }: VoterCount): string[] {
    this.missing = missing;
    const group: string[] = [];
    for (const name of candidates) {
      const fits = alive.includes(name) && !this.takesLastRelay(name, group);
      if (fits && group.length < spare - 1) group.push(name);
    }
    return group;
  }

  /** Returns whether a node would lose its last relay while another restarts. A node's only relay never has to wait. */
  private takesLastRelay(name: string, group: readonly string[] = []): boolean {
    const { relaySets, isRunning } = this.options;
    const isRestarting = (relay: string) => this.restarting.has(relay) || group.includes(relay);
    const stays = (relay: string) =>
      relay !== name && !isRestarting(relay) && isRunning(relay) && !this.missing.includes(relay);
    return relaySets.some(
      (relays) => relays.includes(name) && relays.some(isRestarting) && !relays.some(stays),
    );
  }
}
