/** Judges whether a bare rollback may act or has to refuse, by where the pinned commit has got to. */

import { type TeamFleet, type Version } from "./fleet";
import { type Ended } from "./project";
import { type Wishes } from "./wishes";

const VOTERS = ["h2", "h3"];

export class Pins {
  /** Has the code that a voter has ever run. */
  private readonly onVoters = new Set<string>();
  /** Has the code of each host's first installation, until the host has run another. */
  private readonly installed = new Map<string, string | undefined>();
  private switching: { readonly host: string; readonly code: string } | undefined;

  constructor(
    private readonly fleet: TeamFleet,
    private readonly wishes: Wishes,
  ) {
    this.look();
  }

  /** Call this whenever hosts may have switched. */
  look(): void {
    for (const host of this.fleet.names) {
      const code = this.codeOf(this.fleet.commitOn(host));
      if (code === undefined) continue;
      if (VOTERS.includes(host)) this.onVoters.add(code);
      const isFirst = !this.installed.has(host) || this.installed.get(host) === code;
      this.installed.set(host, isFirst ? code : undefined);
    }
  }

  /** Notes that a host is in the middle of a switch, which the next rollback sees. */
  noteSwitch(host: string | undefined, { commit }: Version): void {
    this.look();
    this.switching = host ? { host, code: this.fleet.commits.codeOf(commit) } : undefined;
  }

  /** Call this before a bare rollback, and the returned function after it. */
  watch(words: readonly string[], pin: Version): (ended: Ended, hasChanged: boolean) => string[] {
    const { fleet, wishes, switching } = this;
    this.switching = undefined;
    const code = fleet.commits.codeOf(pin.commit);
    // A first installation is no deploy.
    const having = fleet.names.filter(
      (host) =>
        this.installed.get(host) !== code &&
        [fleet.commitOn(host), fleet.awaitedOn(host)].some((one) => this.codeOf(one) === code),
    );
    const isClear = this.onVoters.has(code) || switching !== undefined;
    // A later run has left its commit ready on a voter, so the operator may mean that one.
    const isBehind = VOTERS.some((host) => fleet.hosts.host(host).staged !== null);
    const hasId = words.includes("--for");
    const mayRefuse = hasId
      ? this.isHostMissing
      : isBehind || (!isClear && !having.some((host) => fleet.isReachable(host)));
    const mustRefuse = !hasId && !isClear && having.length === 0 && wishes.hasDeploy;
    const [{ hasDeploy, hasRolledBack }, voter] = [wishes, fleet.versionOn("h3")];
    return ({ code: exitCode, text }, hasChanged) => {
      if (exitCode !== 2) {
        // If the hosts of the later deploys have gone, the command repeats the last rollback.
        const isRepeat = hasRolledBack && voter && wishes.isSame(fleet.versionOn("h3"), voter);
        return mustRefuse && !isRepeat && hasChanged
          ? [`a rollback guesses: no host has the pinned commit ${parseInt(pin.commit)}`]
          : [];
      }
      if (!mayRefuse || hasChanged)
        return ["a rollback is refused without a reason: see its error"];
      // A printed command has nothing left to do once its only host is retired.
      if (hasId && fleet.retired.has(words[words.indexOf("--limit") + 1] ?? "")) return [];
      const offers = (verb: string): boolean => text.includes(`npx fleet ${verb} `);
      const isOnVoters = hasDeploy && wishes.deploysOnVoters > 0;
      return offers("deploy") && (offers("rollback") || !isOnVoters)
        ? []
        : ["a refusal has no way on"];
    };
  }

  private get isHostMissing(): boolean {
    const { fleet } = this;
    return fleet.retired.size > 0 || fleet.names.some((one) => !fleet.isReachable(one));
  }

  private codeOf(commit: string | undefined): string | undefined {
    return commit && this.fleet.commits.codeOf(commit);
  }
}
