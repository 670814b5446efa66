/** A lab whose settings have two of the team's services: a helper on every host, and a training loop on the leader. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

export const SECRET = "planted-secret-51ab";

/** Its name is that of a training job, which the daemon kills at its start and a release waits for. */
const PROGRAM = `import os, sys, time
print("word:", os.environ.get("WORD"), os.environ["RINGRIFT_NODE_ID"], len(os.environ["TEAM_KEY"]))
if os.environ.get("WORD") == "bad":
    time.sleep(1)
    raise ValueError("refused " + os.environ["TEAM_KEY"])
time.sleep(1e6)`;

export const helper = (WORD: string) => ({
  command: "python train_helper.py",
  hosts: "all",
  env: { WORD },
  memory: "200M",
  startSeconds: 3,
});
export const LOOP = {
  command: "python master_loop.py",
  hosts: "leader",
  ports: [8790],
  startSeconds: 1,
};

export const oneLine = (text: string) => text.replace(/[\s│]+/g, " ");

export class ServicesLab {
  /** It is set once the lab has booted. */
  fleet!: LabFleet;
  private readonly folder = mkdtempSync(join(tmpdir(), "services-"));

  constructor(
    private readonly hosts: readonly string[],
    private readonly voters: readonly string[],
  ) {}

  /** Boots the lab, and leaves the first `up` to the test. */
  async boot(): Promise<void> {
    const { hosts, voters } = this;
    this.fleet = await LabFleet.up(smallLab(this.folder, { hosts, voters }));
    const { fleet } = this;
    const checkout = (host: string) => String(fleet.get(["hosts", host, "ringrift_path"]));
    fleet.environment["P2P_ALLOW_QUORUM_LOSS"] = "true";
    await fleet.stopQuickly(hosts);
    for (const host of hosts)
      await fleet.on(
        host,
        `cd ${checkout(host)}; tee train_helper.py > master_loop.py <<'END'\n${PROGRAM}\nEND`,
      );
    await fleet.pulumi("config", "set", "--secret", "--path", "p2p:secretEnv.TEAM_KEY", SECRET);
    fleet.edit(["hosts", "c2", "p2p_public_host"], fleet.lab.machine("c2").address);
    fleet.edit(["hosts", "c2", "p2p_public_port"], 8779);
    fleet.configure("p2p:services", { helper: helper("one"), "training-loop": LOOP });
  }

  async down(): Promise<void> {
    await (this.fleet as LabFleet | undefined)?.lab.down();
    rmSync(this.folder, { recursive: true });
  }

  command(...args: string[]) {
    return this.fleet.command(...args, "--stack", "lab");
  }

  pidsOf(host: string, script: string): Promise<string> {
    return this.fleet.on(host, `pgrep -f '^[^ ]*python3? ${script}' || true`);
  }

  everywhere(script: string): Promise<string[]> {
    return Promise.all(this.hosts.map((host) => this.pidsOf(host, script)));
  }

  async withLoop(): Promise<string[]> {
    const pids = await this.everywhere("master_loop.py");
    return this.hosts.filter((_, at) => pids[at] !== "");
  }

  async wordOn(host: string): Promise<string> {
    const pid = await this.pidsOf(host, "train_helper.py");
    return this.fleet.on(host, `grep -z ^WORD= /proc/${pid}/environ | tr -d '\\0'`);
  }

  async failedUp(): Promise<string> {
    const { code, stdout, stderr } = await this.fleet.up();
    expect(code).not.toBe(0);
    return oneLine(stdout + stderr);
  }
}
