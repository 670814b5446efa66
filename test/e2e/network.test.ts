/** A host whose firewall limits SSH connections and whose GPU has gone, and one behind a proxy that wants a password. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LAB_ADDRESS } from "../../lab/fleet/network";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { findInFolder } from "./secretSearch";

const PASSWORD = "planted-proxy-5d1c";
const PROXY = `http://al:${PASSWORD}@127.0.0.1:3128`;

const INVENTORY = `p2p_voters: [h1]
hosts:
  h1:
    ssh_host: 10.77.0.11
    p2p_public_host: 10.77.0.11
    ringrift_path: ~/ringrift/ai-service
    p2p_enabled: true
    role: coordinator
    gpu: 2x RTX 4090
    p2p_proxy: none
  h2:
    ssh_host: 10.77.0.12
    ssh_user: ubuntu
    ringrift_path: ~/ringrift/ai-service
    p2p_enabled: true
    gpu: A10
`;
const MACHINES =
  "h1: { kind: systemd, tun: true, modules: true }\nh2: { kind: systemd, tun: true }\n";

const LIMITED = `apt-get update; apt-get install -y ufw; ufw logging off
ufw default allow incoming; ufw limit 22/tcp; ufw --force enable
echo 'MaxSessions 1' > /etc/ssh/sshd_config.d/one.conf; systemctl reload ssh
printf '#!/bin/sh\\necho no device answers; exit 255\\n' > /usr/bin/nvidia-smi`;

const PROXIED = `cat > /root/proxy.py <<'END'
${readFileSync(join(__dirname, "http_proxy.py"), "utf8")}END
printf al:${PASSWORD} > /root/login
systemd-run -p StandardOutput=append:/root/proxy.log python3 /root/proxy.py /root/login ${LAB_ADDRESS}`;

onLab("hosts' networks", () => {
  const folder = mkdtempSync(join(tmpdir(), "network-"));
  let fleet: LabFleet;

  /** Runs a script on a host without a login, which would count against the limit. */
  async function inside(host: string, input: string): Promise<string> {
    const { code, stdout, stderr } = await fleet.lab.inside(host, ["sh", "-e"], { input });
    if (code !== 0) throw new Error(`${host}: exit ${code}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  const environmentOf = (host: string, process: string) =>
    inside(host, `tr '\\0' '\\n' < /proc/$(pgrep -of '^/opt/[^ ]*/${process}')/environ`);

  beforeAll(async () => {
    const files = {
      inventory: join(folder, "fleet.yaml"),
      machines: join(folder, "machines.yaml"),
    };
    writeFileSync(files.inventory, INVENTORY);
    writeFileSync(files.machines, MACHINES);
    fleet = await LabFleet.up({ ...files, with: ["tailnet"] });
    await Promise.all([inside("h1", LIMITED), inside("h2", PROXIED)]);
    await fleet.setSecret("p2p:clusterToken", "a".repeat(64));
    await fleet.setSecret("p2p:proxy", PROXY);
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("converge in one run with its preview, which names the GPU", async () => {
    const { code, stdout } = await fleet.pulumi("up", "--yes", "--suppress-outputs");
    expect([code, stdout]).toEqual([0, expect.stringContaining("GPU check failed on h1")]);
    expect(stdout).toContain("no device answers");
    const logins = await inside("h1", "journalctl -u ssh | grep -c Accepted");
    // One is the lab's own.
    expect(Number(logins) - 1).toBeLessThanOrEqual(5);
  });

  it("use the proxy for pip, downloads and tailscaled, but not for the fleet", async () => {
    const log = await inside("h2", "cat /root/proxy.log");
    for (const path of ["/aiohttp", "/stable/tailscale_", "/key"]) expect(log).toContain(path);
    expect(log).not.toMatch(/127\.0\.0\.1|localhost|10\.77\.0\.1[12]|100\.\d+\.\d+\.\d+/);
    expect(await environmentOf("h2", "tailscaled")).toContain(`https_proxy=${PROXY}`);
    expect(await environmentOf("h2", "python scripts/p2p")).not.toMatch(/https?_proxy/i);
    expect(await environmentOf("h1", "tailscaled")).not.toMatch(/proxy/i);
  });

  it("show the GPUs in the status, also if the limit refuses its connection", async () => {
    const table = "/proc/net/xt_recent/DEFAULT";
    await inside("h1", `for hit in 1 2 3 4 5; do echo +${LAB_ADDRESS} > ${table}; done`);
    const { stdout, stderr } = await fleet.command("status", "--stack", "lab", "--json");
    expect(stderr).toContain("connection refused; waiting 31 s");
    expect((JSON.parse(stdout) as { hosts: unknown }).hosts).toMatchObject([
      {
        state: "HEALTHY",
        gpu: { expected: 2, problem: expect.stringContaining("no device") as string },
      },
      { state: "HEALTHY", gpu: { expected: 1, found: 1, problem: null } },
    ]);
  });

  it("have nothing to do in a second run, and keep the password out of state and logs", async () => {
    expect(await fleet.steps()).toEqual([]);
    expect(fleet.said).not.toContain(PASSWORD);
    expect(findInFolder(fleet.lab.directory.file("state"), PASSWORD)).toEqual([]);
    const found = `grep -rlsF ${PASSWORD} /opt/ringrift-p2p /etc /var/log /var/lib/tailscale; true`;
    expect(await inside("h2", `set +e; ${found}`)).toMatch(/^(\S+\/proxy\.env\n?)+$/);
    expect(await inside("h1", `set +e; ${found}`)).toBe("");
  });

  it("fall back to the host's own proxy, and restart tailscaled but not the daemon", async () => {
    const daemon = "systemctl show ringrift-p2p-node -p MainPID";
    const before = await inside("h2", daemon);
    await inside(
      "h2",
      `printf 'http_proxy="${PROXY}"\\nno_proxy=.corp.test\\n' >> /etc/environment`,
    );
    fleet.configure("p2p:proxy", undefined);
    await fleet.mustUp();
    expect(await environmentOf("h2", "tailscaled")).toMatch(/^no_proxy=.*,\.corp\.test$/m);
    expect(await inside("h2", daemon)).toBe(before);
    expect(fleet.said).not.toContain(PASSWORD);
  });
});
