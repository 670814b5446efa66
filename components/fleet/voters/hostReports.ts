/**
 * Hosts may disagree about the fleet, and one worker must not decide for all. So a fact counts if a voter reports it. If
 * no voter exists or answers, more than half of the stack's hosts have to report it alike. Pure.
 * Example: only w1 reports a rollback, so it does not count. If the voter h2 reports it, it does.
 * Rules: components/fleet/deploys/README.md#the-record
 */

import { canonicalJson } from "../../host/digest";
import { type Facts } from "../../host/facts";
import { ownVoters, type StackPlan, type VoterFacts, voterFactsOf } from "./voterFacts";

export class HostReports {
  readonly voters: VoterFacts;
  readonly silentVoters: readonly string[];
  /** Counts the hosts that a probe could reach, whether it has or not. */
  private readonly stackSize: number;

  /** @param hosts has the facts of the stack's hosts that answer, and have a release */
  constructor(
    plan: StackPlan,
    readonly hosts: ReadonlyMap<string, Facts>,
  ) {
    this.voters = voterFactsOf(plan, hosts);
    this.silentVoters = ownVoters(plan).filter((name) => !hosts.has(name));
    this.stackSize = [...plan.hosts.values()].filter(
      (host) => host.action === "deploy" && (!host.selfManaged || host.byInstaller),
    ).length;
  }

  get hasVoters(): boolean {
    return this.voters.size > 0;
  }

  /** Returns the items that count, among those that `read` finds on each host. */
  agreed<Item>(read: (facts: Facts, name: string) => readonly Item[]): Item[] {
    const counted = new Map<string, { readonly item: Item; hosts: number }>();
    for (const [name, facts] of this.trustedHosts)
      for (const [key, item] of new Map(read(facts, name).map((one) => [canonicalJson(one), one])))
        counted.set(key, { item, hosts: (counted.get(key)?.hosts ?? 0) + 1 });
    return [...counted.values()].flatMap(({ item, hosts }) =>
      this.hasVoters || hosts * 2 > this.stackSize ? [item] : [],
    );
  }

  /** Returns what `read` finds, but only if it finds something on most voters that answer, or else on most hosts. */
  onMost<Item>(read: (facts: Facts, name: string) => Item | undefined): Item[] {
    const found = [...this.trustedHosts]
      .map(([name, facts]) => read(facts, name))
      .filter((item) => item !== undefined);
    return found.length * 2 > (this.voters.size || this.stackSize) ? found : [];
  }

  private get trustedHosts(): ReadonlyMap<string, Facts> {
    return this.hasVoters ? this.voters : this.hosts;
  }
}
