import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../lab/fleet/until";
import { eventually } from "../eventually";
import { onLab } from "../onLab";
import { AFTER_SECONDS, FailoverLab } from "./failoverLab";
import { QUEUE_TRAINING, TRAINER } from "./hostCommands";

jest.setTimeout(900_000);

const MODEL = "models/candidate_square8_2p.pth";
const MINUTES = 60_000;

onLab("failover", () => {
  const folder = mkdtempSync(join(tmpdir(), "failover-"));
  let lab: FailoverLab;

  const leader = async () => (await lab.fleet.outputs())["leader"];
  const longEnough = () => sleep((AFTER_SECONDS + 3) * 1000);

  beforeAll(async () => {
    lab = await FailoverLab.up(folder, ["c2"]);
    await lab.inside("c2", "echo RINGRIFT_STANDIN_TRAINING_SECONDS=8 >> .env.local");
    await lab.inside(
      "h1",
      "mkdir -p data/training; head -c 9K /dev/zero > data/training/square8_2p.npz",
    );
    await lab.fleet.mustUp();
    await lab.rate("h1", "first");
  });
  afterAll(async () => {
    await (lab as FailoverLab | undefined)?.fleet.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("replaces a leader that is destroyed during training, with its ratings and the model", async () => {
    await lab.inside("h1", QUEUE_TRAINING);
    const pid = await eventually(async () => (await lab.inside("c2", TRAINER)) || undefined, 500);
    await lab.inside("c2", `kill -STOP ${pid}`);
    const ratings = await lab.ratings("h1");
    await lab.destroy("h1");
    await longEnough();

    const timer = async () => (await lab.pass())?.movedLeader ?? null;
    expect(await until(timer, 5 * MINUTES, 10_000)).toEqual({ from: "h1", to: "h2" });
    expect(await lab.leadership()).toMatchObject({ planned: "h2", leaders: ["h2"] });
    expect(await lab.ratings("h2")).toEqual(ratings);
    await until(async () => (await lab.loops()).length > 0, 2 * MINUTES, 1000);
    expect(await lab.loops()).toEqual(["h2"]);

    await lab.inside("c2", `kill -CONT ${pid}`);
    const trained = await eventually(() => lab.inside("c2", `cksum < ${MODEL}`), 1000);
    const arrived = `cksum < ${MODEL} || cksum < data/candidates/c2/${MODEL}`;
    expect(await eventually(() => lab.inside("h2", arrived), 1000)).toBe(trained);
  });

  it("is not undone by an ordinary up, which names the edit", async () => {
    const started = await lab.fleet.startedAt("h2");
    const { stdout, stderr } = await lab.fleet.up();
    expect((stdout + stderr).replace(/[\s│]+/g, " ")).toMatch(
      /fleet leader --stack \S+ h2 --write/,
    );
    expect(await leader()).toMatchObject({ node: "h2", term: 2, failover: { from: "h1" } });
    expect(await lab.fleet.startedAt("h2")).toBe(started);
  });
});
