/** Failover under random faults. Three seeds have each way to lose the leader, and every other fault at least once. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type LeaderState } from "../../components/fleet/state/leader";
import { until } from "../../lab/fleet/until";
import { randomNumbers } from "../conformance/random";
import { onLab } from "../onLab";
import { Dice } from "../prediction";
import { AFTER_SECONDS, FailoverLab, VOTERS } from "./failoverLab";
import { killRun, processesOf } from "./runProcesses";

// A seed fixes the faults and their delays, but not what a pass is doing at that moment.
const FIRST = Number(process.env["SEED"] ?? 1);
const SEEDS = Number(process.env["CASES"] ?? 3);
const ROUNDS = 4;
const MINUTES = 60_000;
const RUN_PARTS = ["engine", "language", "program"] as const;

onLab("failover under faults", () => {
  jest.setTimeout(30 * MINUTES);
  const seeds = Array.from({ length: SEEDS }, (_, n) => FIRST + n);
  let folder: string;
  let lab: FailoverLab;
  /** Every rating, with the time after its commit. */
  let written: { readonly host: string; readonly id: string; readonly at: number }[];
  /** How long the last whole pass took, in milliseconds. */
  let usual = 10_000;

  const memory = async () => (await lab.fleet.outputs())["leader"] as LeaderState;

  /** Each host that runs the loop gets a new rating, also a leader that is cut off. */
  async function rate(id: string): Promise<void> {
    for (const host of await lab.loops()) {
      await lab.ratings(host, `${id}-${host}`);
      written.push({ host, id: `${id}-${host}`, at: Date.now() });
    }
  }

  /** Only between these two; the controller still reaches both. */
  async function link(action: "replace" | "del", one: string, other: string): Promise<void> {
    const route = ["ip", "route", action, "blackhole", lab.fleet.lab.machine(other).address];
    if (lab.fleet.lab.isUp(one)) await lab.fleet.lab.inside(one, route);
  }

  async function heal(host: string): Promise<void> {
    await lab.fleet.lab.heal(host);
    for (const other of VOTERS) await link("del", host, other);
  }

  async function hurt(host: string, fault: "off" | "cut" | "apart"): Promise<void> {
    if (fault !== "apart")
      return void (lab.fleet.lab.isUp(host) && (await lab.fleet.lab.break(host, fault)));
    for (const other of VOTERS.filter((name) => name !== host)) await link("replace", host, other);
  }

  /** As a person would: only once nothing of the run is left. */
  async function releaseLock(): Promise<void> {
    const isOver = () =>
      RUN_PARTS.every((part) => processesOf(lab.fleet.lab.id, part).length === 0);
    expect(await until(isOver, 5 * MINUTES, 500)).toBe(true);
    await lab.fleet.recoverState();
    await lab.fleet.pulumi("cancel", "--yes");
  }

  const kill =
    (...parts: (typeof RUN_PARTS)[number][]) =>
    () =>
      void parts.forEach((part) => killRun(lab.fleet.lab.id, part));
  const nextFault = new Dice(FIRST).deck<readonly [string, () => unknown]>([
    ["pass killed", kill(...RUN_PARTS)],
    ["engine killed", kill("engine")],
    ["second pass", () => lab.pass()],
    ["standby rebooted", () => hurt("h2", "off").then(() => heal("h2"))],
    [
      "standby cut for 10 s",
      () => hurt("h2", "cut").then(() => sleep(10_000).then(() => heal("h2"))),
    ],
    ["h5 cut for 10 s", () => hurt("h5", "cut").then(() => sleep(10_000).then(() => heal("h5")))],
    ["leader back", () => heal("h1")],
    ["leader killed", () => hurt("h1", "off")],
  ]);

  async function round(random: () => number): Promise<string> {
    const [name, fault] = nextFault();
    // A pass that fails over takes two runs.
    const delay = random() * 2 * usual;
    const [report] = await Promise.all([lab.pass(), sleep(delay).then(fault)]);
    if (/(pass|engine) killed/.test(name)) await releaseLock();
    const outcome = report?.movedLeader ? "failover" : (report?.outcome ?? "no report");
    return `${name} at ${(delay / 1000).toFixed(1)} s: ${outcome}`;
  }

  /** Runs passes until this host alone leads and runs the loop. */
  async function settleOn(wanted: () => Promise<string | null>): Promise<string> {
    const look = async () => {
      const [{ leaders }, loops] = [await lab.leadership(), await lab.loops()];
      return { leaders, loops };
    };
    const isSettled = async () => {
      await lab.pass();
      const [leader, { leaders, loops }] = [await wanted(), await look()];
      return leaders.join() === leader && loops.join() === leader;
    };
    await until(isSettled, 6 * MINUTES, 3000);
    const leader = await wanted();
    expect(await look()).toEqual({ leaders: [leader], loops: [leader] });
    return leader as string;
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "failover-"));
    lab = await FailoverLab.up(folder);
    lab.fleet.configure("p2p:standby", { host: "h2", interval: 5 });
    lab.fleet.configure("p2p:repair", { maxPerDay: 1000 });
    await lab.fleet.mustUp();
    const began = Date.now();
    await lab.pass();
    usual = Date.now() - began;
  });
  afterAll(async () => {
    await (lab as FailoverLab | undefined)?.fleet.lab.down();
    rmSync(folder, { recursive: true });
  });

  it.each(seeds)("seed %d: one leader, one loop, and no older database", async (seed) => {
    const random = randomNumbers(seed);
    const tell = (line: string) => process.stdout.write(`seed ${seed}: ${line}\n`);
    written = [];
    await settleOn(() => Promise.resolve("h1"));
    await rate(`${seed}`);
    const began = Date.now();
    expect(await until(async () => (await lab.confirmedAt()) > began, 5 * MINUTES, 1000)).toBe(
      true,
    );
    const { term } = await memory();

    const loss = (["off", "cut", "apart"] as const)[seed % 3] ?? "off";
    tell(`leader ${loss}`);
    await hurt("h1", loss);
    await sleep((0.5 + random()) * AFTER_SECONDS * 1000);
    for (let count = 1; count <= ROUNDS; count++) {
      tell(await round(random));
      await rate(`${seed}.${count}`);
    }

    for (const host of VOTERS) await heal(host);
    const leader = await settleOn(async () => (await memory()).node);
    const confirmedAt = await lab.confirmedAt();
    const owed = written.filter(
      ({ host, at }) => host === leader || (host === "h1" && at < confirmedAt),
    );
    const ratings = await lab.ratings(leader);
    expect(owed.filter(({ id }) => !ratings.includes(id))).toEqual([]);
    expect((await memory()).term).toBe(leader === "h1" ? term : term + 1);
    tell(`${leader} leads, with all ${owed.length} ratings that it has to have`);
    if (leader === "h1") return;

    expect(await lab.command("leader", "h1", "--write")).toMatchObject({ code: 0 });
    await lab.fleet.mustUp();
    expect(await lab.ratings("h1")).toEqual(ratings);
  });
});
