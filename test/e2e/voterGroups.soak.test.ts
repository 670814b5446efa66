/** Nine voters and a worker with forwarders, whose daemons go on answering and claiming while they stop. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { Observer } from "./observer";

const VOTERS = ["v1", "v2", "v3", "v4", "v5", "v6", "v7", "v8", "v9"];
const [LEADER, WORKER] = ["v1", "w1"];
const STOP_SECONDS = 8;

function writeLab(folder: string) {
  const files = { inventory: join(folder, "hosts.yaml"), machines: join(folder, "machines.yaml") };
  const each = (value: (address: string, name: string) => object) =>
    Object.fromEntries(
      [...VOTERS, WORKER].map((name, index) => [name, value(`10.77.1.${index + 1}`, name)]),
    );
  const hosts = each((address, name) => ({
    ssh_host: address,
    p2p_public_host: address,
    ringrift_path: "~/ringrift/ai-service",
    role: name === LEADER ? "coordinator" : "gpu_selfplay",
    status: "ready",
    p2p_enabled: true,
  }));
  writeFileSync(files.inventory, stringify({ p2p_voters: VOTERS, hosts }));
  writeFileSync(files.machines, stringify(each(() => ({ kind: "systemd", modules: true }))));
  return files;
}

onLab("a rollout in groups", () => {
  const folder = mkdtempSync(join(tmpdir(), "groups-"));
  let fleet: LabFleet;

  const setEnvironment = (more: object = {}) =>
    fleet.configure("p2p:env", {
      RINGRIFT_STANDIN_START_SECONDS: "5",
      RINGRIFT_STANDIN_STOP_SECONDS: String(STOP_SECONDS),
      RINGRIFT_STANDIN_JOBS_SECONDS: "9999",
      ...more,
    });

  /** Returns the times, in seconds, at which a daemon has logged a text. */
  async function logged(host: string, text: string): Promise<number[]> {
    const log = await fleet.on(host, "journalctl -u ringrift-p2p-node -o short-unix");
    return log
      .split("\n")
      .filter((line) => line.includes(text))
      .map(parseFloat);
  }
  const claimsSince = async (time: number) =>
    (await logged(LEADER, `claim?node_id=${WORKER}`)).filter((one) => one > time);
  const isClaiming = (time = Date.now() / 1000) =>
    until(async () => (await claimsSince(time)).length > 2, 180_000, 1000);
  const run = async (...words: string[]) =>
    expect(await fleet.command(...words, "--stack", "lab")).toMatchObject({ code: 0 });

  beforeAll(async () => {
    fleet = await LabFleet.up(writeLab(folder));
    fleet.edit(["hosts", WORKER, "p2p_env"], { RINGRIFT_STANDIN_CLAIM_SECONDS: "1" });
    setEnvironment();
    await fleet.mustUp();
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("lets no claim of a stopping daemon reach the leader, and those of the next one again", async () => {
    expect(await isClaiming()).toBe(true);
    await run("restart", WORKER, "--yes");
    const [stop = NaN] = await logged(WORKER, "stop requested");
    expect(await isClaiming()).toBe(true);
    // One claim may have been on its way already.
    expect((await claimsSince(stop + 2))[0]).toBeGreaterThan(stop + STOP_SECONDS);
  });

  it("keeps a majority answering although one more voter dies during a group, and keeps a person's drain", async () => {
    await run("drain", WORKER, "--yes");
    const observer = Observer.start(fleet.lab, VOTERS, "loopback");
    expect(await observer.seen(VOTERS.length, 60_000)).toBe(true);
    setEnvironment({ CHANGED: "1" });
    const running = fleet.up();
    expect(
      await until(async () => (await logged("v2", "stop requested")).length > 0, 600_000, 500),
    ).toBe(true);
    await fleet.on(
      "v9",
      "systemctl stop --no-block ringrift-p2p-node; systemctl kill -s KILL ringrift-p2p-node",
    );
    expect(await running).toMatchObject({ code: 0 });
    const answering = (await observer.stop()).map(({ up }) => Object.keys(up).length);
    // Three of a group and the dead one were down together, and never more.
    expect(Math.min(...answering)).toBe(5);
    const [stop = NaN] = (await logged(WORKER, "stop requested")).slice(-1);
    expect(await claimsSince(stop)).toEqual([]);
  });
});
