/** `p2p:services` through changes, restarts and moves of the leader. */

import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { switchLeaderOff } from "./deadLeader";
import { type LabFleet } from "./labFleet";
import { helper, LOOP, ServicesLab } from "./servicesLab";

const VOTERS = ["h1", "h2", "c2"];
const HOSTS = [...VOTERS, "c1"];
const OLD_UNIT = "/etc/systemd/system/master-loop.service";

onLab("the team's services", () => {
  const lab = new ServicesLab(HOSTS, VOTERS);
  let fleet: LabFleet;

  beforeAll(async () => {
    await lab.boot();
    fleet = lab.fleet;
    await fleet.mustUp();
  });
  afterAll(() => lab.down());

  it("change without a restart of a daemon, and go back with fleet rollback", async () => {
    const daemons = await fleet.startTimes(HOSTS);
    const loop = await lab.pidsOf("h1", "master_loop.py");
    fleet.configure("p2p:services", { helper: helper("two"), "training-loop": LOOP });
    await fleet.mustUp();
    for (const host of HOSTS) expect(await lab.wordOn(host)).toBe("WORD=two");
    expect(await fleet.startTimes(HOSTS)).toEqual(daemons);
    expect(await lab.pidsOf("h1", "master_loop.py")).toBe(loop);
    expect(await fleet.steps()).toEqual([]);
    expect(await lab.command("rollback", "c2", "--yes")).toMatchObject({ code: 0 });
    expect(await lab.wordOn("c2")).toBe("WORD=one");
  });

  it("outlive a restart of the daemon, and restart alone", async () => {
    const before = await lab.everywhere("train_helper.py");
    expect(await lab.command("restart", "c1", "h1", "--yes")).toMatchObject({ code: 0 });
    expect(await lab.everywhere("train_helper.py")).toEqual(before);
    const daemons = await fleet.startTimes(HOSTS);
    expect(await lab.command("restart", "*", "--service", "helpr")).toMatchObject({ code: 2 });
    expect(await lab.command("restart", "*", "--service", "helper", "--yes")).toMatchObject({
      code: 0,
    });
    for (const pid of await lab.everywhere("train_helper.py"))
      expect(["", ...before]).not.toContain(pid);
    expect(await fleet.startTimes(HOSTS)).toEqual(daemons);
  });

  it("move with the leader", async () => {
    await lab.command("leader", "c2", "--write");
    await fleet.mustUp();
    expect(await lab.withLoop()).toEqual(["c2"]);
  });

  it("stop on an old leader that returns, also after its next boot", async () => {
    await switchLeaderOff(fleet, "c2");
    await lab.command("leader", "h1", "--write");
    await fleet.up();
    const record = "/opt/ringrift-p2p/services/team-training-loop/state/record.json";
    const standsBy = async () =>
      (await fleet.lab.inside("c2", ["cat", record])).stdout.includes('"standby"');
    await fleet.lab.heal("c2");
    expect(await until(standsBy, 240_000, 1_000)).toBe(true);
    expect(await lab.withLoop()).toEqual(["h1"]);
    await fleet.on("c2", `rm ${record}`);
    await fleet.lab.restart("c2");
    expect(await until(standsBy, 240_000, 1_000)).toBe(true);
    expect(await lab.withLoop()).toEqual(["h1"]);
  });

  it("start again on that host when it is chosen again", async () => {
    await lab.command("leader", "c2", "--write");
    await fleet.mustUp();
    expect(await lab.withLoop()).toEqual(["c2"]);
    await lab.command("leader", "h1", "--write");
  });

  it("are removed with their entry, and never start beside the team's own loop", async () => {
    fleet.configure("p2p:services", undefined);
    await fleet.mustUp();
    expect((await lab.everywhere("(train_helper|master_loop).py")).join("")).toBe("");
    const unit = `[Service]\nEnvironment=RINGRIFT_NODE_ID=h1 TEAM_KEY=x\nWorkingDirectory=~/ringrift/ai-service\nExecStart=/usr/bin/python3 master_loop.py\n[Install]\nWantedBy=multi-user.target`;
    await fleet.on(
      "h1",
      `echo "${unit}" | sed "s|~|$HOME|" > ${OLD_UNIT}; systemctl enable --now master-loop`,
    );
    const theirs = await lab.pidsOf("h1", "master_loop.py");
    fleet.configure("p2p:services", { "training-loop": LOOP });
    const said = await lab.failedUp();
    expect(said).toContain("has a training loop already: unit master-loop.service");
    expect(said).toContain("unit master-loop.service runs a training loop outside p2p:services");
    expect(await lab.pidsOf("h1", "master_loop.py")).toBe(theirs);
    await fleet.on("h1", "systemctl disable --now master-loop");
    await fleet.mustUp();
    expect(await lab.withLoop()).toEqual(["h1"]);
  });
});
