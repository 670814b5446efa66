/** Plays one cell of the table. It decides by the printed text alone, and judges by the state of the hosts alone. */

import { NODES } from "../../../../components/host/forwarderNames";
import { leads, type SimulatedHost } from "../../../../lab/simulation/host";
import { report } from "../follower";
import { allSteps, effectOf, formFaults, inOneLine, type Step } from "../screen";
import { type SimulatedWorld } from "../world";
import { type Cure } from "./emergencies";

const MOST_COMMANDS = 3;

export class Cell {
  private readonly findings = new Set<string>();
  private transcript = "";
  private typed = 0;
  /** The last screen of `up`. */
  private recap = "";

  constructor(
    private readonly world: SimulatedWorld,
    private readonly cure: Cure,
  ) {}

  /** @throws Error with the findings and the screens */
  async play(title: string): Promise<void> {
    const { world, cure, findings } = this;
    const code = world.codeOnHosts();
    world.takeHarms();
    let screen = "";
    for (const line of cure.commands) screen = await this.type(line.split(" "));
    while (this.ailments().length > 0 && this.typed < MOST_COMMANDS) {
      const steps = allSteps(screen);
      // Without a leader, the first step has to act. Otherwise the operator skips what has nothing to do with the emergency.
      const step = steps.slice(0, this.leaders().length === 0 ? 1 : undefined).find(actsNow);
      if (steps.length > 0 && !step) {
        findings.add(`this does not help: ${steps[0]?.text}`);
        break;
      }
      for (const words of step?.commands ?? [["status"]])
        screen = await this.type(words, step?.advice);
    }
    if (this.typed > MOST_COMMANDS) findings.add(`it takes ${this.typed} commands`);
    for (const ailment of this.ailments()) findings.add(ailment);
    for (const [host, now] of world.codeOnHosts())
      if (code.get(host) !== now) findings.add(`${host} gets other code`);
    if (findings.size === 0) {
      await this.type(["up"]);
      for (const ailment of this.ailments()) findings.add(`after one more up, ${ailment}`);
    }
    report(title, findings, this.transcript);
  }

  /** A forwarder makes its daemon step down when another one leads in a later term, which simulated hosts leave out. */
  private leaders(): string[] {
    const flagged = this.world.fleet.hosts.all().filter((host) => host.answers && leads(host));
    const term = Math.max(...flagged.map(termOf));
    return flagged.filter((host) => termOf(host) === term).map(({ name }) => name);
  }

  private ailments(): string[] {
    const { fleet } = this.world;
    const { isSafe, isRestarted } = this.cure;
    const hosts = fleet.names
      .filter((name) => fleet.isReachable(name))
      .map((name) => fleet.hosts.host(name));
    const leaders = this.leaders();
    const lacksRestart = (host: SimulatedHost) =>
      isRestarted?.(host) === false && !this.isExcused(host.name);
    return [
      ...(leaders.join() === fleet.leader ? [] : [`${leaders.join(" and ") || "nobody"} leads`]),
      ...hosts.flatMap((host) =>
        isSafe?.(host) === false ? `the forwarder of ${host.name} admits the thief` : [],
      ),
      ...hosts.filter(lacksRestart).map(({ name }) => `the daemon of ${name} lacks the change`),
    ];
  }

  /** Returns whether the recap says that a training, which really runs, or the quorum holds the host's restart. */
  private isExcused(name: string): boolean {
    const { fleet } = this.world;
    const groups = this.recap.split(/^Next:/m)[0]?.split(/^(?=\S)/m) ?? [];
    const own = groups.filter((one) => new RegExp(`^\\w[\\w ]* +\\d+ .*\\b${name}\\b`).test(one));
    const said = inOneLine(own.join(" "));
    const lacksVote = fleet.voters.includes(name) && /quorum|vote\b/.test(said);
    const [, awaited] = /waits for (\w+)/.exec(said) ?? [];
    if (awaited && awaited !== name && this.isExcused(awaited)) return true;
    return lacksVote || (fleet.hasJob(name) && /training/.test(said));
  }

  private async type(words: readonly string[], advice = ""): Promise<string> {
    const { world, findings } = this;
    const { code, text } = await world.type(words);
    this.typed++;
    this.transcript += `$ npx fleet ${words.join(" ")}\n${text}(exit code ${code})\n\n`;
    if (words[0] === "up") this.recap = text;
    if (code === 2) findings.add(`fleet ${words.join(" ")} is refused`);
    for (const fault of formFaults(text)) findings.add(fault);
    const [, named] = /\bends? (?:the|its) (?:job|training) on (\w+)/i.exec(advice) ?? [];
    for (const harm of world.takeHarms())
      if (harm !== `the training on ${named} is ended`) findings.add(harm);
    return text;
  }
}

/** In an emergency, nobody changes the pin, waits for a job, or lifts a check. */
const actsNow = ({ advice, commands }: Step): boolean =>
  commands.length > 0 &&
  !/\blet the job\b.* finish/i.test(advice) &&
  commands.every(
    (words) =>
      effectOf(words) === "changes" &&
      !words.some((word) => /^(deploy$|rollback$|--(wait-for|skip-|allow-))/.test(word)),
  );

const termOf = (host: SimulatedHost): number =>
  (JSON.parse(host.text(NODES) ?? "") as { leader: { term: number } }).leader.term;
