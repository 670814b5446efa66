/** Compares `fleet diff` with each complete run of prod that starts converged, and meets no fault or hold. */

import { comparePlans } from "../../../components/features/declared/compare";
import { type Sources } from "../../../components/features/declared/types";
import { declare } from "../../../components/program/declare";
import { observe, saidAndDone, sourcesOf } from "../diffClaims";
import { type Command, type Result } from "./commands";
import { type World } from "./world";

export class DiffCheck {
  /** The number of runs that were compared. */
  count = 0;
  /** The inputs of the last green run, and what it has left. It is undefined once anything but an edit has happened. */
  private converged: { sources: Sources; observed: Map<string, unknown> } | undefined;
  private isSettled = true;

  constructor(private readonly world: World) {}

  forget(): void {
    [this.converged, this.isSettled] = [undefined, false];
  }

  /** Returns the differences between the diff and a command that has just ended. */
  async faults(command: Command, { outputs, registered }: Result): Promise<string[]> {
    const { prod, states, tailnet } = this.world;
    if (command.verb === "orphans" || command.stack === "copy") return [];
    const isWhole = command.stack === "prod" && !states.has("shard") && !command.failing;
    if (
      !isWhole ||
      command.variables?.["P2P_LIMIT"] ||
      !registered ||
      outputs?.recap.light !== "green"
    ) {
      this.forget();
      return [];
    }
    const before = this.converged;
    const observed = observe(prod, { outputs, registered }, tailnet.policy);
    const after = { sources: sourcesOf(prod), observed };
    // The run that repairs a mishap may leave the next one a rule to remove.
    [this.converged, this.isSettled] = [this.isSettled ? after : undefined, true];
    if (!before) return [];
    this.count += 1;
    const declared = await declare(before.sources);
    const { entries } = comparePlans(declared, await declare(after.sources, declared));
    const { said, done } = saidAndDone(
      entries,
      before.observed,
      after.observed,
      prod.hosts.started,
      [...prod.machines.values()].filter((one) => one.hasOwnTailscaled).map(({ name }) => name),
    );
    return [
      ...said.filter((one) => !done.includes(one)).map((one) => `diff: promises "${one}" in vain`),
      ...done.filter((one) => !said.includes(one)).map((one) => `diff: omits "${one}"`),
    ];
  }
}
