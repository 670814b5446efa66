/** `p2p:services` under systemd (h1), the image's supervisord (c1) and our own (c2). */

import { onLab } from "../onLab";
import { type LabFleet } from "./labFleet";
import { helper, LOOP, oneLine, SECRET, ServicesLab } from "./servicesLab";

const HOSTS = ["h1", "c1", "c2"];

onLab("the team's services", () => {
  const lab = new ServicesLab(HOSTS, ["h1"]);
  let fleet: LabFleet;

  beforeAll(async () => {
    await lab.boot();
    fleet = lab.fleet;
  });
  afterAll(() => lab.down());

  it("run with the daemon's variables and secrets, and the loop on the leader alone", async () => {
    const said = oneLine(await fleet.mustUp());
    expect(said).toContain("this training loop may replace the daemon");
    expect(said).toMatch(/c1, .*c2.*: p2p:services.helper.memory is not enforced/);
    expect(await lab.withLoop()).toEqual(["h1"]);
    const logs = await lab.command("logs", "*", "--service", "helper");
    for (const host of HOSTS) expect(logs.stdout).toContain(`word: one ${host} ${SECRET.length}`);
    expect(await fleet.on("h1", "systemctl show -p MemoryMax ringrift-p2p-team-helper")).toBe(
      `MemoryMax=${200 * 2 ** 20}`,
    );
  });

  it("go back when a change breaks one, which only one host tries; no daemon restarts", async () => {
    const daemons = await fleet.startTimes(HOSTS);
    const before = await lab.pidsOf("h1", "train_helper.py");
    fleet.configure("p2p:services", { helper: helper("bad"), "training-loop": LOOP });
    const said = await lab.failedUp();
    expect(said).toContain("service helper: exited with status 1: ValueError: refused [secret]");
    expect(said).not.toContain(SECRET);
    expect(await lab.wordOn("c1")).toBe("WORD=one");
    expect(await lab.pidsOf("h1", "train_helper.py")).toBe(before);
    expect(await fleet.startTimes(HOSTS)).toEqual(daemons);
  });

  it("are removed when the hosts leave", async () => {
    fleet.configure("p2p:state", "absent");
    await fleet.mustUp();
    expect((await lab.everywhere("(train_helper|master_loop).py")).join("")).toBe("");
    expect(await fleet.on("h1", "ls /etc/systemd/system")).not.toContain("ringrift");
  });
});
