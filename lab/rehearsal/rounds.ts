/** Leads a deployed lab through its rounds, link by link. */

import { join } from "node:path";
import { type Fault } from "../../components/ringrift/faults";
import { projectRoot } from "../../components/shared/projectRoot";
import { type Lab } from "../fleet/lab";
import { inCheckout } from "../fleet/onHosts";
import { programCommands } from "../fleet/program";
import { type Progress } from "../fleet/progress";
import { run } from "../fleet/run";
import { until } from "../fleet/until";
import { bridgeAtOnce, bridgeIfStalled } from "./bridge";
import { survivesCleanUp } from "./cleanUp";
import { announce, LEADER, observe, promoteCandidate, STANDBY, TRAINER } from "./hosts";
import {
  type HostView,
  type Link,
  LINKS,
  NO_VIEW,
  type Round,
  takeover,
  unplayedChampion,
  type Verdict,
  type Views,
} from "./links";
import { judgeProviders } from "./providers";
import { type LinkResult, renderLink } from "./report";
import { askAsStranger } from "./strangers";

export interface RoundsPlan {
  readonly isReal: boolean;
  readonly rounds: number;
  /** How long the first training lasts at least. */
  readonly trainingSeconds: number;
  readonly diskPercent: number | undefined;
  readonly losesLeader: boolean;
  /** The faults that the hosts' code still has. */
  readonly faults: readonly Fault[];
}

const STAND_IN_SECONDS = 180;
const TAKEOVER_SECONDS = 900;
const CLEAN_UP_SECONDS = 900;
/** After the loss of the leader, these links go round once more. */
const UP_TO_CANDIDATE = LINKS.slice(0, LINKS.findIndex(({ name }) => name === "candidate") + 1);
const NO_COPY: Verdict = {
  state: "failed",
  text: `${STANDBY} has confirmed no new copy of the leader's data`,
};
const LOSS = "loss of the leader";
const NOT_REACHED = { state: "skipped", text: "an earlier link has failed" } as const;

export const configOf = (isReal: boolean): string => (isReal ? "hex8_2p" : "square8_2p");

export class Rounds {
  private readonly results: LinkResult[] = [];
  private views: Views = new Map();
  /** The lost leader's last view, whose calls to providers still count. */
  private lost: Views = new Map();
  private linkBegan = performance.now();

  constructor(
    private readonly lab: Lab,
    private readonly plan: RoundsPlan,
    private readonly progress: Progress,
  ) {}

  async run(): Promise<LinkResult[]> {
    const { rounds, diskPercent, losesLeader } = this.plan;
    // The first round has begun with the deployment, so it starts from nothing.
    let round = await this.goRound(1, NO_VIEW);
    while (round.number < rounds && !this.hasFailed())
      round = await this.goRound(round.number + 1, this.viewOf(LEADER));
    this.record(null, "no file for strangers", await askAsStranger(this.lab));
    if (diskPercent !== undefined)
      this.record(
        null,
        "clean-up",
        this.hasFailed() ? NOT_REACHED : await this.fillDisks(diskPercent),
      );
    if (losesLeader) {
      // The new leader has yet to fetch the earlier games, and they must not count as new ones.
      const { games } = this.viewOf(LEADER);
      this.record(null, LOSS, this.hasFailed() ? NOT_REACHED : await this.loseLeader(round));
      const before = { ...this.viewOf(STANDBY), games };
      await this.goRound(round.number + 1, before, STANDBY, UP_TO_CANDIDATE);
    }
    await this.look();
    this.record(
      null,
      "no call to a provider",
      judgeProviders(new Map([...this.lost, ...this.views])),
    );
    return this.results;
  }

  private async goRound(
    number: number,
    before: HostView,
    leader = LEADER,
    links: readonly Link[] = LINKS,
  ): Promise<Round> {
    const config = configOf(this.plan.isReal);
    const trainingSeconds = number === 1 ? this.plan.trainingSeconds : 0;
    let round: Round = { number, config, leader, trainer: TRAINER, before };
    for (const { name, judge, seconds } of links) {
      if (this.hasFailed()) {
        const unplayed = name === "promotion" ? unplayedChampion(this.views, round) : null;
        this.record(number, name, unplayed ?? NOT_REACHED);
        continue;
      }
      const dataBytes = round.dataBytes ?? 0;
      await announce(this.lab, { round: number, link: name, config, dataBytes, trainingSeconds });
      const limit = this.plan.isReal ? seconds : STAND_IN_SECONDS;
      const extra = name === "candidate" ? trainingSeconds : 0;
      const { faults } = this.plan;
      let verdict =
        bridgeAtOnce(name, faults, this.results.at(-1)?.state === "bridged") ??
        bridgeIfStalled(
          name,
          faults,
          await this.waitFor(name, limit + extra, (views) => judge(views, round)),
        );
      if (name === "promotion" && verdict.state === "bridged")
        verdict = await this.promote(round, verdict);
      round = { ...round, ...verdict.found };
      this.record(number, name, verdict);
    }
    return round;
  }

  /** Does the work of a bridged promotion, unless the team's code has promoted a model unplayed. */
  private async promote(round: Round, { text }: Verdict): Promise<Verdict> {
    const unplayed = unplayedChampion(await this.look(), round);
    if (unplayed) return unplayed;
    return (await promoteCandidate(this.lab, round))
      ? { state: "bridged", text: `${text}, so the rehearsal has made the candidate the champion` }
      : { state: "failed", text: `the candidate could not be put in place on ${round.leader}` };
  }

  private async fillDisks(percent: number): Promise<Verdict> {
    if (!(await this.standbyCopies())) return NO_COPY;
    this.progress.detail(`waiting for the daemon's clean-up at ${percent} %`);
    return survivesCleanUp(
      this.lab,
      percent,
      this.plan.isReal ? CLEAN_UP_SECONDS : STAND_IN_SECONDS,
    );
  }

  /** Destroys the leader once the standby has a copy, and runs `fleet repair` as a timer would. */
  private async loseLeader(round: Round): Promise<Verdict> {
    const before = this.viewOf(LEADER);
    if (!(await this.standbyCopies())) return NO_COPY;
    await this.look();
    this.lost = new Map([[LEADER, this.viewOf(LEADER)]]);
    await this.lab.recreate(LEADER);
    await this.lab.break(LEADER, "off");
    return this.waitFor(LOSS, TAKEOVER_SECONDS, async (views) => {
      const verdict = takeover(views, { ...round, before }, STANDBY);
      if (verdict.state !== "waiting" || views.get(STANDBY)?.leader === STANDBY) return verdict;
      return { ...verdict, text: `${verdict.text}; fleet repair says: ${await this.repair()}` };
    });
  }

  /** Returns whether the standby confirms a copy that begins from now on. */
  private async standbyCopies(): Promise<boolean> {
    const now = Date.now() / 1000;
    const hasCopied = async (): Promise<boolean> => {
      const text = await inCheckout(
        this.lab,
        this.lab.machine(STANDBY),
        "cat data/standby/copy.json",
      );
      return (
        ((JSON.parse(text ?? "{}") as { confirmed?: { at: number } }).confirmed?.at ?? 0) > now
      );
    };
    return (await until(hasCopied, TAKEOVER_SECONDS * 1000, 2000)) ?? false;
  }

  /** Runs one pass, and returns the first line of its report. */
  private async repair(): Promise<string> {
    const { env, cwd } = programCommands(this.lab, []).at(-1) ?? {};
    const fleet = [process.execPath, join(projectRoot(), "bin", "fleet.js")];
    const argv = this.lab.argv([...fleet, "repair", "--stack", "lab"]);
    const { stdout, stderr } = await run(argv, { env, cwd });
    return (stdout || stderr).trim().split("\n")[0] ?? "";
  }

  /** Returns the first verdict that is not `waiting`, or the last one when the time is over. */
  private async waitFor(
    link: string,
    seconds: number,
    judge: (views: Views) => Verdict | Promise<Verdict>,
  ): Promise<Verdict> {
    let last: Verdict = { state: "waiting", text: "" };
    const hasEnded = async (): Promise<boolean> => {
      const verdict = await judge(await this.look());
      if (verdict.state === "waiting" && verdict.text !== last.text)
        this.progress.detail(`waiting for ${link}: ${verdict.text}`);
      last = verdict;
      return verdict.state !== "waiting";
    };
    await until(hasEnded, seconds * 1000, this.plan.isReal ? 5000 : 1000);
    return last;
  }

  private async look(): Promise<Views> {
    this.views = await observe(this.lab, configOf(this.plan.isReal), this.views);
    return this.views;
  }

  private viewOf(host: string): HostView {
    return this.views.get(host) ?? NO_VIEW;
  }

  private hasFailed(): boolean {
    return this.results.some(({ state }) => state === "failed");
  }

  private record(round: number | null, link: string, verdict: Verdict | typeof NOT_REACHED): void {
    const state = verdict.state === "waiting" ? "failed" : verdict.state;
    const faults = this.plan.faults.filter((fault) => state !== "ok" && fault.link === link);
    const seconds = Math.round((performance.now() - this.linkBegan) / 1000);
    const result = {
      round,
      link,
      state,
      seconds,
      text: verdict.text,
      faults: faults.map(({ id }) => id),
    };
    this.linkBegan = performance.now();
    this.results.push(result);
    this.progress.step(renderLink(result));
  }
}
