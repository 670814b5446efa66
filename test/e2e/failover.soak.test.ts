import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { AFTER_SECONDS, FailoverLab } from "./failoverLab";

const MINUTES = 60_000;

onLab("failover", () => {
  const folder = mkdtempSync(join(tmpdir(), "failover-"));
  let lab: FailoverLab;

  const leader = async () => (await lab.fleet.outputs())["leader"];
  const longEnough = () => sleep((AFTER_SECONDS + 3) * 1000);

  beforeAll(async () => {
    lab = await FailoverLab.up(folder, ["c2"]);
    await lab.fleet.mustUp();
    await lab.rate("h1", "first");
  });
  afterAll(async () => {
    await (lab as FailoverLab | undefined)?.fleet.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("keeps a leader that only the controller cannot reach", async () => {
    await lab.fleet.lab.break("h1", "stalled-sshd");
    await longEnough();
    expect(await lab.pass()).toMatchObject({ outcome: "done", movedLeader: null });
    await lab.fleet.lab.heal("h1");
  });

  it("starts a leader that is only stopped", async () => {
    await lab.inside("h1", "systemctl stop ringrift-p2p-node");
    await longEnough();
    expect(await lab.pass()).toMatchObject({ repaired: [{ hosts: ["h1"] }], movedLeader: null });
    await lab.rate("h1", "second");
  });

  it("does nothing in a pass that is paused, refused or a dry run", async () => {
    await lab.command("repair", "--pause");
    await lab.fleet.lab.break("h1", "cut");
    await longEnough();
    expect(await lab.pass()).toMatchObject({ outcome: "paused" });
    await lab.command("repair", "--resume");
    lab.fleet.edit(["hosts", "c2", "p2p_env"], { EDITED: "1" });
    expect(await lab.pass()).toMatchObject({ outcome: "refused" });
    lab.fleet.edit(["hosts", "c2", "p2p_env"], undefined);
    expect((await lab.pass("--dry-run"))?.reasons.join()).toContain("h2 would take over");
    expect(await leader()).toMatchObject({ node: "h1", term: 1 });
    await lab.fleet.lab.heal("h1");
    await lab.rate("h1", "third");
  });

  it("is forgotten once the inventory agrees, without a restart", async () => {
    await lab.destroy("h1");
    await longEnough();

    const timer = async () => (await lab.pass())?.movedLeader ?? null;
    expect(await until(timer, 5 * MINUTES, 10_000)).toEqual({ from: "h1", to: "h2" });
    const started = await lab.fleet.startTimes(["h2", "h5", "c2"]);
    expect(await lab.command("leader", "h2", "--write")).toMatchObject({ code: 0 });
    await lab.fleet.up();
    expect(await leader()).toMatchObject({ node: "h2", term: 2 });
    expect(await leader()).not.toHaveProperty("failover");
    expect(await lab.fleet.startTimes(["h2", "h5", "c2"])).toEqual(started);
  });
});
