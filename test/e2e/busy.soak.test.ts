/** Fifty hosts on a machine with all CPUs busy. */

import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { onLab } from "../onLab";
import { inside } from "./firewallLab";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

// Not covered: fifty machines with busy CPUs of their own. Here one host answers for all of them, with a separate login,
// agent and daemon process for each.

const NAMES = Array.from({ length: 50 }, (_, index) => `g${index + 1}`);

/** Runs the requested command, and replaces the name h1 in its output with the name for the address that was contacted. */
const ANSWER = `#!/bin/sh
set -- $SSH_CONNECTION
sh -c "$SSH_ORIGINAL_COMMAND" | sed "s/\\"h1\\"/\\"g\${3##*.}\\"/g"
`;

jest.setTimeout(1_800_000);

onLab("a busy machine", () => {
  let fleet: LabFleet;
  const folder = mkdtempSync(join(tmpdir(), "busy-"));
  const load: ChildProcess[] = [];

  afterAll(async () => {
    for (const one of load) one.kill("SIGKILL");
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("reports every healthy host as healthy", async () => {
    const files = smallLab(folder, { hosts: ["h1", "h2"], voters: ["h1", "h2"] });
    // One forwarder cannot answer for fifty nodes.
    fleet = await LabFleet.up({ ...files, paths: false });
    await fleet.mustUp();
    const { lab } = fleet;
    const text = readFileSync(lab.directory.inventory(), "utf8");
    const { hosts } = parse(text) as { hosts: { h1: Record<string, unknown> } };
    const all = NAMES.map((name, index) => [
      name,
      {
        ...hosts.h1,
        ssh_host: `10.77.9.${index + 1}`,
        p2p_public_host: undefined,
        tailscale_ip: undefined,
      },
    ]);
    const file = join(folder, "fifty.yaml");
    writeFileSync(file, stringify({ p2p_voters: ["g1"], hosts: Object.fromEntries(all) }));
    const addresses = "for n in $(seq 50); do ip address add 10.77.9.$n/32 dev host0; done";
    const keys = `sed -i 's|^ssh-|command="/usr/local/bin/answer" ssh-|' ~root/.ssh/authorized_keys`;
    // One sshd has to accept fifty concurrent logins.
    const sshd =
      "echo 'MaxStartups 200' > /etc/ssh/sshd_config.d/10-all.conf; systemctl reload ssh";
    await inside(
      lab,
      "h1",
      `${addresses}; ${sshd}; cat > /usr/local/bin/answer <<'END'\n${ANSWER}END\nchmod 755 /usr/local/bin/answer; ${keys}`,
    );
    for (let turn = 0; turn < 2 * availableParallelism(); turn += 1)
      load.push(spawn("sh", ["-c", "while :; do :; done"], { stdio: "ignore" }));
    const argv = [process.execPath, "bin/fleet.js", "status", "--json", file];
    const { stdout } = await lab.exec(argv, { cwd: join(__dirname, "..", "..") });
    const { hosts: seen } = JSON.parse(stdout) as { hosts: { state: string; detail: string }[] };
    const states = seen.map(({ state, detail }) => `${state} ${detail}`.trim());
    expect(states).toEqual(NAMES.map(() => "HEALTHY"));
  });
});
