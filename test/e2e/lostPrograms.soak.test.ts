/** The remedies for what the team's programs lose work on real hosts, as runs print them and as the manual has them. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { read } from "../docs/pages";
import { eventually } from "../eventually";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

const [LEADER, WORKER] = ["h1", "h4"];
const CALLER = "10.77.0.1";
const MOCK_AWS = `mkdir -p ~/.local/bin && cd ~/.local/bin
printf '#!/bin/sh\\ntouch ~/aws-has-run; echo found\\n' > aws && chmod +x aws`;
const AWS_OF_DAEMON = `pid=$(systemctl show -p MainPID --value ringrift-p2p-node)
PATH=$(tr '\\0' '\\n' < /proc/$pid/environ | sed -n 's/^PATH=//p') aws s3 ls 2>&1 || true`;

/** Starts a process that passes for an old daemon, with three more programs on its PATH, and prints its ID. */
const OLD_DAEMON = `mkdir -p ~/conda ~/old && cd ~/old
for name in aria2c tailscale vim; do cp /bin/true ~/conda/$name; done
echo 'import socket, time; port = socket.create_server(("", 8770)); time.sleep(600)' > p2p_orchestrator.py
PATH=~/conda:$PATH setsid python3 p2p_orchestrator.py < /dev/null > /dev/null 2>&1 & echo $!`;

const flat = (text: string): string => text.replace(/[\s│]+/g, " ");

onLab("what the team's programs lose", () => {
  jest.setTimeout(900_000);
  const folder = mkdtempSync(join(tmpdir(), "lost-programs-"));
  let fleet: LabFleet;

  /** Runs a command on a machine outside the inventory. */
  const outside = (script: string) => fleet.lab.exec(["sh", "-c", `cd ${folder} && ${script}`]);

  beforeAll(async () => {
    const files = smallLab(folder, { hosts: [LEADER, WORKER], voters: [LEADER] });
    // The last test turns the forwarders on, as a takeover does.
    fleet = await LabFleet.up({ ...files, paths: false });
    await fleet.stopQuickly([LEADER, WORKER]);
    fleet.configure("p2p:firewall", { allow: [CALLER] });
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("names a program that only the old daemon finds in a takeover's preview", async () => {
    const pid = await fleet.on(WORKER, OLD_DAEMON);
    fleet.configure("p2p:takeover", true);
    const { stdout, stderr } = await fleet.pulumi("preview");
    fleet.configure("p2p:takeover", undefined);
    await fleet.on(WORKER, `kill ${pid}`);
    expect(flat(stdout + stderr)).toContain(
      "h4: the new daemon does not find the old one's /home/ubuntu/conda/aria2c; link",
    );
  });

  it("gives the daemon the user's aws with the command that a run prints", async () => {
    for (const host of [LEADER, WORKER]) await fleet.on(host, MOCK_AWS);
    const said = flat(await fleet.mustUp());
    // The leader's stand-in finds it by itself.
    expect(said).not.toMatch(/h1[^:]*: the daemon does not find/);
    const [, words = "", command = ""] = /npx fleet (ssh .*? --) '(.*?)'/.exec(said) ?? [];
    expect(flat((await fleet.command("why", WORKER, "--stack", "lab")).stdout)).toContain(command);
    expect(await fleet.on(WORKER, `ls ~; ${AWS_OF_DAEMON}`)).not.toMatch(/aws-has-run|^found/m);

    expect(await fleet.command(...words.split(" "), command)).toMatchObject({ code: 0 });
    for (const host of [LEADER, WORKER]) expect(await fleet.on(host, AWS_OF_DAEMON)).toBe("found");
    expect((await fleet.command("why", WORKER, "--stack", "lab")).stdout).not.toContain("aws");
  });

  it("says that the forwarders cut off a caller, which the manual's SSH key lets in again", async () => {
    const { address } = fleet.lab.machine(LEADER);
    const health = () => outside(`curl -sf -m 5 http://${address}:8770/health`);
    expect(await health()).toMatchObject({ code: 0 });
    fleet.configure("p2p:paths", undefined);
    fleet.configure("p2p:allowQuorumLoss", true);
    const { stdout, stderr } = await fleet.pulumi("preview");
    expect(flat(stdout + stderr)).toContain(
      `cut off the callers in p2p:firewall.allow (${CALLER})`,
    );
    await fleet.mustUp();
    expect((await health()).code).not.toBe(0);

    await outside("ssh-keygen -q -t ed25519 -N '' -f key");
    const key = readFileSync(join(folder, "key.pub"), "utf8").split(" ")[1] ?? "";
    const page = read("docs/operate/peers.md");
    // The stand-in daemon has no ratings to serve.
    const line = /^restrict,.*/m.exec(page)?.[0].replace("/elo/sync/db", "/health");
    await fleet.on(LEADER, `echo '${line?.replace("PUBLIC_KEY", key)}' >> ~/.ssh/authorized_keys`);
    const ssh = `ssh -F none -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -T -i key root@${address}`;
    const answer = (command: string) =>
      eventually(async () => (await outside(`${ssh} ${command} < /dev/null`)).stdout || undefined);
    for (const command of ["", "id"])
      expect(JSON.parse(await answer(command))).toMatchObject({ node_id: LEADER });
  });
});
