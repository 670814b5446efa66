/**
 * Faults and kills around runs, while an observer watches the quorum. Not covered: several faults at once, and machines
 * with a failing kernel or clock.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FAULT_SUMMARIES, type FaultName } from "../../lab/hosts/faults/summaries";
import { randomNumbers } from "../conformance/random";
import { eventually } from "../eventually";
import { LabFleet } from "./labFleet";
import { Observer, summary, withoutQuorum } from "./observer";
import { killRun, type RunPart } from "./runProcesses";
import { smallLab } from "./smallLab";
import { changeEveryHost, type Disturbance, tryOut, type Watched } from "./trial";

export const seed = Number(process.env["FAULT_SEED"] ?? Date.now() % 1_000_000);

/** Five voters, so that the quorum holds with one of them down. */
const VOTERS = ["h1", "h2", "h3", "h4", "h5"];
/** A container, whose restarts take three times as long. */
const CANARY = "c1";
const VISIBLE = [...VOTERS, "h6"];
const LIVE = [...VISIBLE, CANARY];
const WATCHED: Watched = { voters: VOTERS, quorum: Math.floor(VOTERS.length / 2) + 1, live: LIVE };

/** Processes to kill with -9, in turn; undefined: a host. */
const PARTS: readonly (RunPart | undefined)[] = [
  ...(["engine", "program", undefined, "provider", "language"] as const),
];

interface Case {
  readonly name: string;
  readonly host?: string;
  /** Fraction of a run's usual duration; undefined: before the run. */
  readonly moment?: number;
  readonly fault?: FaultName;
  readonly part?: RunPart;
}

const random = randomNumbers(seed);
const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)] as T;
const moment = (): number => Math.round((0.1 + random() * 0.85) * 100) / 100;

export function faultCase(fault: FaultName, isBefore: boolean): Case {
  const host = pick([...VOTERS, CANARY]);
  const share = isBefore ? undefined : moment();
  const when = share === undefined ? "before the run" : `after ${share} of a run`;
  return { name: `${fault} on ${host} ${when}`, fault, host, moment: share };
}

export function killCase(index: number): Case {
  const share = moment();
  // The seed selects the first one, for runs with few kills.
  const part = PARTS[(index + seed) % PARTS.length];
  const host = part === undefined ? pick([...VOTERS, CANARY]) : undefined;
  return {
    name: `kill -9 of ${host ?? `the ${part}`} after ${share} of a run`,
    part,
    host,
    moment: share,
  };
}

/** Killing a host already covers "off"; probe.test.ts covers login failures, and nat.test.ts a new address. */
const ELSEWHERE: readonly FaultName[] = [
  "off",
  "sudo-password",
  "wrong-user",
  "login-waits",
  "login-talks",
  "one-session",
  "new-address",
];
export const FAULTS = (Object.keys(FAULT_SUMMARIES) as FaultName[]).filter(
  (fault) => !ELSEWHERE.includes(fault),
);

export function trialTests(cases: readonly Case[]): void {
  let folder: string;
  let fleet: LabFleet;
  let observer: Observer;
  /** Duration in milliseconds of an undisturbed run on this machine at the current load. */
  let usual = 0;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "faults-"));
    const files = smallLab(folder, { hosts: LIVE, voters: VOTERS });
    // The observer asks port 8770 from outside, so that it also follows a host through a reboot.
    fleet = await LabFleet.up({ ...files, paths: false });
    await fleet.stopQuickly(LIVE);
    observer = Observer.start(fleet.lab, VISIBLE);
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("converges, with a quorum in every observation after the first one", async () => {
    await fleet.mustUp();
    const begun = Date.now();
    changeEveryHost(fleet);
    await fleet.mustUp();
    usual = Date.now() - begun;
    expect(withoutQuorum(observer.between(0, begun + usual), VOTERS, WATCHED.quorum)).toEqual([]);
  });

  const disturbanceOf = ({ name, host, fault, part, moment: share }: Case): Disturbance => {
    const disturb = async (): Promise<void> => {
      if (part !== undefined) killRun(fleet.lab.id, part);
      if (host === undefined) return;
      const cause = () => fleet.lab.break(host, fault ?? "off").then(() => true);
      // While the run restarts a daemon, there is none to kill.
      await (fault === "daemon-killed" ? eventually(cause, 300) : cause());
    };
    const during = async (): Promise<void> => {
      await new Promise((resolve) => setTimeout(resolve, (share ?? 0) * usual));
      await disturb();
    };
    const undo = async (): Promise<void> => {
      if (host !== undefined) await fleet.lab.heal(host);
    };
    return { name, host, undo, ...(share === undefined ? { before: disturb } : { during }) };
  };

  it.each(cases)("$name: no other host is affected, and the next up converges", async (one) => {
    const begun = Date.now();
    const trouble = await tryOut(fleet, observer, WATCHED, disturbanceOf(one));
    const said = summary(observer.between(begun, Date.now()), VOTERS, WATCHED.quorum);
    const ended = trouble.length === 0 ? "well" : `NOT WELL: ${trouble.join("\n")}`;
    const seconds = Math.round((Date.now() - begun) / 1000);
    process.stdout.write(`${one.name}: ${said}, ${seconds} s, ${ended}\n`);
    expect(trouble).toEqual([]);
  });

  it("was observed from the first quorum to the end", async () => {
    const samples = await observer.stop();
    process.stdout.write(`seed ${seed}: ${summary(samples, VOTERS, WATCHED.quorum)}\n`);
    expect(samples.length).toBeGreaterThan(10);
    // With five voters, a single fault must never cost the quorum.
    expect(withoutQuorum(samples, VOTERS, WATCHED.quorum)).toEqual([]);
  });
}
