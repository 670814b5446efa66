/** Seeded kills of a host or of the run, aimed at the moments of a switch. */

import { rmSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../lab/fleet/until";
import { randomNumbers } from "../conformance/random";
import { Dice } from "../prediction";
import { AGENT_LOG, type Commit, HOSTS, type ReleasesLab, WORKERS } from "./releasesLab";
import { killRun } from "./runProcesses";

/** The kill comes up to this many milliseconds after the moment. */
const MOMENTS = {
  prepare: 1500,
  activate: 1200,
  checkout: 1200,
  "new link": 1000,
  "new start": 1000,
  "checkout back": 300,
};
type Moment = keyof typeof MOMENTS;

const SWITCH: readonly Moment[] = ["activate", "checkout", "new link", "new start"];

export interface Kill {
  readonly name: string;
  /** `good`: whichever of the two good commits the hosts do not run. */
  readonly release: Commit | "good";
  readonly victim: "host" | "run";
  /** The host whose progress sets the moment. */
  readonly host: string;
  readonly moment: Moment;
  readonly delay: number;
}

/**
 * The first three use the commit that cannot start, one on each supervisor, and one of them kills the run. Eight have
 * every commit and every moment.
 */
export function planKills(seed: number, count: number): Kill[] {
  const random = randomNumbers(seed);
  const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)] as T;
  const later = ["good", "late", "good", "broken", "uninstallable", "late"] as const;
  const nextBadMoment = new Dice(seed).deck<Moment>([...SWITCH, "checkout back"]);
  return Array.from({ length: count }, (_, index) => {
    const release = index < 3 ? "broken" : (later[(index - 3) % later.length] ?? "good");
    const worker = index < 3 ? (WORKERS[(seed + index) % 3] ?? "") : pick(WORKERS);
    const host = release === "good" ? pick(HOSTS) : worker;
    const moment =
      release === "uninstallable" ? "prepare" : release === "good" ? pick(SWITCH) : nextBadMoment();
    const victim = (index < 3 ? index === 1 : random() < 1 / 3) ? "run" : "host";
    const delay = Math.round(random() * MOMENTS[moment]);
    const name = `${victim} killed ${delay} ms after "${moment}" of the ${release} commit on ${host}`;
    return { name, release, victim, host, moment, delay };
  });
}

/** @returns a function that tells whether the moment has come since this call */
function watchFor(lab: ReleasesLab, { host, moment }: Kill, to: Commit) {
  const gains = (file: string, text: string) => {
    const { length } = lab.read(host, file);
    return () => lab.read(host, file).includes(text, length);
  };
  const link = lab.currentLink(host);
  const signs: Record<Moment, () => boolean> = {
    prepare: gains(AGENT_LOG, "--- prepare"),
    activate: gains(AGENT_LOG, "--- activate"),
    checkout: gains("/srv/checkouts", to),
    "new link": () => lab.currentLink(host) !== link,
    "new start": gains("/srv/starts", to),
    // The way back renames files, so no filter runs.
    "checkout back": gains(AGENT_LOG, '"rollback stop"'),
  };
  return signs[moment];
}

/**
 * Ships a commit and kills. Returns when the host is on again, and neither the run nor its agent is at work.
 * @throws when the run ends before the moment has come
 */
export async function shipAndKill(lab: ReleasesLab, kill: Kill, to: Commit): Promise<void> {
  const { fleet } = lab;
  const { host } = kill;
  const slow = lab.path(host, "/srv/slow");
  lab.select(to);
  writeFileSync(slow, "");
  const hasCome = watchFor(lab, kill, to);
  let hasEnded = false;
  const running = fleet.nextUp().finally(() => (hasEnded = true));
  const first = await until(() => (hasCome() ? "moment" : hasEnded && "end"), Infinity, 10);
  if (first === "end") throw new Error(`"${kill.moment}" never came\n${(await running).stdout}`);
  await sleep(kill.delay);
  if (kill.victim === "host") await fleet.lab.break(host, "off");
  else for (const part of ["program", "provider", "engine"] as const) killRun(fleet.lab.id, part);
  rmSync(slow);
  await fleet.lab.heal(host);
  await running;
  await Promise.all(HOSTS.map((name) => lab.agentEnded(name)));
}
