/** `p2p:services` under systemd (h1, h2), the image's supervisord (c1) and our own (c2). */

import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { until } from "../../lab/fleet/until";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";
import { isSoak } from "./soak";

const why = whyNoLab(machineFacts());
const title = why === null ? "the team's services" : `the team's services (skipped here: ${why})`;
jest.setTimeout(900_000);

const VOTERS = isSoak ? ["h1", "h2", "c2"] : ["h1"];
const HOSTS = [...new Set([...VOTERS, "c1", "c2"])];
const SECRET = "planted-secret-51ab";
const OLD_UNIT = "/etc/systemd/system/master-loop.service";

/** Its name is that of a training job, which the daemon kills at its start and a release waits for. */
const PROGRAM = `import os, sys, time
print("word:", os.environ.get("WORD"), os.environ["RINGRIFT_NODE_ID"], len(os.environ["TEAM_KEY"]))
if os.environ.get("WORD") == "bad":
    time.sleep(1)
    raise ValueError("refused " + os.environ["TEAM_KEY"])
time.sleep(1e6)`;

const helper = (WORD: string) => ({
  command: "python train_helper.py",
  hosts: "all",
  env: { WORD },
  memory: "200M",
  startSeconds: 3,
});
const LOOP = { command: "python master_loop.py", hosts: "leader", ports: [8790], startSeconds: 1 };

const oneLine = (text: string) => text.replace(/[\s│]+/g, " ");

(why === null ? describe : describe.skip)(title, () => {
  const folder = mkdtempSync(join(tmpdir(), "services-"));
  let fleet: LabFleet;

  const command = (...args: string[]) => fleet.command(...args, "--stack", "lab");
  const checkout = (host: string) => String(fleet.get(["hosts", host, "ringrift_path"]));
  const pidsOf = (host: string, script: string) =>
    fleet.on(host, `pgrep -f '^[^ ]*python3? ${script}' || true`);
  const everywhere = (script: string) => Promise.all(HOSTS.map((host) => pidsOf(host, script)));
  const withLoop = async () => {
    const pids = await everywhere("master_loop.py");
    return HOSTS.filter((_, at) => pids[at] !== "");
  };
  const wordOn = async (host: string) =>
    fleet.on(
      host,
      `grep -z ^WORD= /proc/${await pidsOf(host, "train_helper.py")}/environ | tr -d '\\0'`,
    );
  async function failedUp(): Promise<string> {
    const { code, stdout, stderr } = await fleet.up();
    expect(code).not.toBe(0);
    return oneLine(stdout + stderr);
  }

  beforeAll(async () => {
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: VOTERS }));
    fleet.environment["P2P_ALLOW_QUORUM_LOSS"] = "true";
    await fleet.stopQuickly(HOSTS);
    for (const host of HOSTS)
      await fleet.on(
        host,
        `cd ${checkout(host)}; tee train_helper.py > master_loop.py <<'END'\n${PROGRAM}\nEND`,
      );
    await fleet.pulumi("config", "set", "--secret", "--path", "p2p:secretEnv.TEAM_KEY", SECRET);
    fleet.edit(["hosts", "c2", "p2p_public_host"], fleet.lab.machine("c2").address);
    fleet.edit(["hosts", "c2", "p2p_public_port"], 8779);
    if (isSoak) {
      await fleet.setSecret("p2p:identitySecret", randomBytes(32).toString("hex"));
      fleet.configure("p2p:paths", { enabled: true });
    }
    fleet.configure("p2p:services", { helper: helper("one"), "training-loop": LOOP });
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("run with the daemon's variables and secrets, and the loop on the leader alone", async () => {
    const said = oneLine(await fleet.mustUp());
    expect(said).toContain("this training loop may replace the daemon");
    expect(said).toMatch(/c1, .*c2.*: p2p:services.helper.memory is not enforced/);
    expect(await withLoop()).toEqual(["h1"]);
    const logs = await command("logs", "*", "--service", "helper");
    for (const host of HOSTS) expect(logs.stdout).toContain(`word: one ${host} ${SECRET.length}`);
    expect(await fleet.on("h1", "systemctl show -p MemoryMax ringrift-p2p-team-helper")).toBe(
      `MemoryMax=${200 * 2 ** 20}`,
    );
  });

  it("go back when a change breaks one, which only one host tries; no daemon restarts", async () => {
    const daemons = await fleet.startTimes(HOSTS);
    const before = await pidsOf("h1", "train_helper.py");
    fleet.configure("p2p:services", { helper: helper("bad"), "training-loop": LOOP });
    const said = await failedUp();
    expect(said).toContain("service helper: exited with status 1: ValueError: refused [secret]");
    expect(said).not.toContain(SECRET);
    expect(await wordOn("c1")).toBe("WORD=one");
    expect(await pidsOf("h1", "train_helper.py")).toBe(before);
    expect(await fleet.startTimes(HOSTS)).toEqual(daemons);
  });

  if (isSoak)
    it("change without a restart of a daemon, and go back with fleet rollback", async () => {
      const daemons = await fleet.startTimes(HOSTS);
      const loop = await pidsOf("h1", "master_loop.py");
      fleet.configure("p2p:services", { helper: helper("two"), "training-loop": LOOP });
      await fleet.mustUp();
      for (const host of HOSTS) expect(await wordOn(host)).toBe("WORD=two");
      expect(await fleet.startTimes(HOSTS)).toEqual(daemons);
      expect(await pidsOf("h1", "master_loop.py")).toBe(loop);
      expect(await fleet.steps()).toEqual([]);
      expect(await command("rollback", "c2", "--yes")).toMatchObject({ code: 0 });
      expect(await wordOn("c2")).toBe("WORD=one");
    });

  if (isSoak)
    it("outlive a restart of the daemon, and restart alone", async () => {
      const before = await everywhere("train_helper.py");
      expect(await command("restart", "c1", "h1", "--yes")).toMatchObject({ code: 0 });
      expect(await everywhere("train_helper.py")).toEqual(before);
      const daemons = await fleet.startTimes(HOSTS);
      expect(await command("restart", "*", "--service", "helpr")).toMatchObject({ code: 2 });
      expect(await command("restart", "*", "--service", "helper", "--yes")).toMatchObject({
        code: 0,
      });
      for (const pid of await everywhere("train_helper.py"))
        expect(["", ...before]).not.toContain(pid);
      expect(await fleet.startTimes(HOSTS)).toEqual(daemons);
    });

  if (isSoak)
    it("move with the leader", async () => {
      await command("leader", "c2", "--write");
      await fleet.mustUp();
      expect(await withLoop()).toEqual(["c2"]);
    });

  if (isSoak)
    it("stop on an old leader that returns, also after its next boot", async () => {
      await fleet.lab.break("c2", "off");
      await command("leader", "h1", "--write");
      await fleet.up();
      const record = "/opt/ringrift-p2p/services/team-training-loop/state/record.json";
      const standsBy = async () =>
        (await fleet.lab.inside("c2", ["cat", record])).stdout.includes('"standby"');
      await fleet.lab.heal("c2");
      expect(await until(standsBy, 240_000, 1_000)).toBe(true);
      expect(await withLoop()).toEqual(["h1"]);
      await fleet.on("c2", `rm ${record}`);
      await fleet.lab.restart("c2");
      expect(await until(standsBy, 240_000, 1_000)).toBe(true);
      expect(await withLoop()).toEqual(["h1"]);
    });

  if (isSoak)
    it("start again on that host when it is chosen again", async () => {
      await command("leader", "c2", "--write");
      await fleet.mustUp();
      expect(await withLoop()).toEqual(["c2"]);
      await command("leader", "h1", "--write");
    });

  if (isSoak)
    it("are removed with their entry, and never start beside the team's own loop", async () => {
      fleet.configure("p2p:services", undefined);
      await fleet.mustUp();
      expect((await everywhere("(train_helper|master_loop).py")).join("")).toBe("");
      const unit = `[Service]\nEnvironment=RINGRIFT_NODE_ID=h1 TEAM_KEY=x\nWorkingDirectory=~/ringrift/ai-service\nExecStart=/usr/bin/python3 master_loop.py\n[Install]\nWantedBy=multi-user.target`;
      await fleet.on(
        "h1",
        `echo "${unit}" | sed "s|~|$HOME|" > ${OLD_UNIT}; systemctl enable --now master-loop`,
      );
      const theirs = await pidsOf("h1", "master_loop.py");
      fleet.configure("p2p:services", { "training-loop": LOOP });
      const said = await failedUp();
      expect(said).toContain("has a training loop already: unit master-loop.service");
      expect(said).toContain("unit master-loop.service runs a training loop outside p2p:services");
      expect(await pidsOf("h1", "master_loop.py")).toBe(theirs);
      await fleet.on("h1", "systemctl disable --now master-loop");
      await fleet.mustUp();
      expect(await withLoop()).toEqual(["h1"]);
    });

  it("are removed when the hosts leave", async () => {
    fleet.configure("p2p:state", "absent");
    await fleet.mustUp();
    expect((await everywhere("(train_helper|master_loop).py")).join("")).toBe("");
    expect(await fleet.on("h1", "ls /etc/systemd/system")).not.toContain("ringrift");
  });
});
