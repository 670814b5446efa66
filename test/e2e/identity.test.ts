/** A worker's disk is copied to a machine outside the fleet. */

import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { hashNumber, loopbackAddress } from "../../hosts/plan/number";
import { fillMonitoringCache, monitoringArchive } from "../../lab/fleet/monitoringCache";
import { MIRROR } from "../../lab/fleet/network";
import { silent } from "../../lab/fleet/progress";
import { runChecked } from "../../lab/fleet/run";
import { until } from "../../lab/fleet/until";
import { rootFromOutside } from "../../lab/hosts/boot";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { MeshLab } from "./meshLab";

jest.setTimeout(900_000);

/** h1 votes and leads. w1's disk is copied to x1. */
const ADDRESSES = { h1: "10.77.0.11", w1: "10.77.0.12", w2: "10.77.0.13", x1: "10.77.0.14" };
const FLEET = ["h1", "w1", "w2"];
const SECRETS = {
  identitySecret: "planted-identity-secret-of-the-whole-fleet",
  clusterToken: "planted-cluster-token",
};
const PATHS = "/opt/ringrift-p2p/paths";
const RESTART = "systemctl daemon-reload; systemctl restart ringrift-p2p-forwarder";

const loopback = (node: string) => loopbackAddress(hashNumber(node));
const url = (node: string, path: string) => `http://${loopback(node)}:8770${path}`;
const oneLine = (text: string) => text.replace(/[\s│]+/g, " ");

function labFiles(folder: string) {
  const hosts = Object.entries(ADDRESSES).map(([name, address]) => {
    const entry = {
      ssh_host: address,
      p2p_public_host: address,
      ssh_user: "root",
      ringrift_path: "~/ringrift/ai-service",
      role: name === "h1" ? "coordinator" : "selfplay",
      p2p_enabled: FLEET.includes(name),
    };
    return [name, entry];
  });
  const machines = hosts.map(([name]) => [name, { kind: "systemd", modules: true }]);
  const files = { inventory: join(folder, "fleet.yaml"), machines: join(folder, "machines.yaml") };
  writeFileSync(
    files.inventory,
    stringify({ p2p_voters: ["h1"], hosts: Object.fromEntries(hosts) }),
  );
  writeFileSync(files.machines, stringify(Object.fromEntries(machines)));
  return files;
}

onLab("identities", () => {
  const folder = mkdtempSync(join(tmpdir(), "identity-"));
  let fleet: LabFleet;
  let mesh: MeshLab;

  const shell = async (host: string, script: string, input = "") =>
    (await fleet.lab.inside(host, ["sh", "-c", script], { input })).stdout.trim();
  /** The HTTP status that the copy gets; 000 without an answer. */
  const copyGets = async (...words: string[]) => {
    const options = ["-s", "-m", "20", "-o", "/dev/null", "-w", "%{http_code}"];
    return (await fleet.lab.inside("x1", ["curl", ...options, ...words])).stdout;
  };
  const copyPosts = (address: string, body = "{}") =>
    copyGets("-H", `Authorization: Bearer ${SECRETS.clusterToken}`, "--json", body, address);
  const isServedBy = async (node: string) => (await copyGets(url(node, "/health"))) === "200";
  const forwarders = () => Promise.all(FLEET.map(async (host) => (await mesh.summary(host))?.pid));
  const status = async () =>
    JSON.parse((await fleet.command("status", "--stack", "lab", "--json")).stdout) as FleetStatus;
  const rsync = (source: string) =>
    shell("x1", `PATH=${PATHS}/bin:$PATH rsync -az root@${source} /tmp/ 2>&1; echo $?`);

  async function monitorOnLeader(): Promise<void> {
    const cache = await fillMonitoringCache(silent);
    // Debian's Alertmanager reads its templates from disk.
    const templates = "share/prometheus/alertmanager";
    for (const name of ["default.tmpl", "email.tmpl"]) {
      const text = readFileSync(join(cache, templates, name), "utf8");
      await shell("h1", `mkdir -p /usr/${templates}; cat > /usr/${templates}/${name}`, text);
    }
    symlinkSync(join(cache, "prometheus"), join(fleet.lab.directory.mirror(), "prometheus"));
    fleet.configure("p2p:mirror", MIRROR);
    fleet.configure("p2p:monitoring", {
      prometheus: monitoringArchive(cache, "prometheus").pin,
      alertmanager: monitoringArchive(cache, "alertmanager").pin,
    });
  }

  beforeAll(async () => {
    fleet = await LabFleet.up(labFiles(folder));
    mesh = new MeshLab(fleet, FLEET, ["h1"]);
    await fleet.stopQuickly(FLEET);
    await fleet.setSecret("p2p:identitySecret", SECRETS.identitySecret);
    await fleet.setSecret("p2p:clusterToken", SECRETS.clusterToken);
    fleet.configure("p2p:requireAuth", true);
    // The firewall must not be what stops the copy.
    fleet.configure("p2p:firewall", { allow: ["10.77.0.1", ADDRESSES.x1] });
    await monitorOnLeader();
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("are on every host after one run", async () => {
    await fleet.mustUp();
    await mesh.whole();
    expect(await fleet.steps()).toEqual([]);
    expect((await status()).identity).toEqual({
      mode: "required",
      stragglers: [],
      outdated: [],
      refusals: [],
    });
  });

  it("leave their secret neither on a host, nor in the state or in the output", async () => {
    const pattern = "[p]lanted-identity-secret";
    for (const host of FLEET)
      expect(await shell(host, `grep -rl '${pattern}' /etc /opt /root /tmp /var/log`)).toBe("");
    expect(JSON.stringify(await fleet.resources()) + fleet.said).not.toMatch(
      /planted-identity-secret|PRIVATE KEY-----\\nMC4/,
    );
  });

  describe("make a copy of a worker's disk", () => {
    beforeAll(async () => {
      const [from, to] = ["w1", "x1"].map((host) => rootFromOutside(fleet.lab, host));
      // Files of the common image are the same on both.
      await runChecked("copy a disk", ["cp", "-aux", `${from}/.`, `${to}/`]);
      await shell("x1", RESTART);
    });

    it("that worker", async () => {
      expect(await until(() => isServedBy("h1"), 60_000, 300)).toBe(true);
      expect(await isServedBy("w2")).toBe(true);
      await shell("h1", "cd ~root/ringrift/ai-service; mkdir -p models; echo 1 > models/a.pth");
      expect(await rsync(`${loopback("h1")}:ringrift/ai-service/models/a.pth`)).toBe("0");
    });

    it("which starts no job, also not with the cluster token at the daemon's own port", async () => {
      for (const node of ["h1", "w2"] as const) {
        expect(await copyPosts(url(node, "/start_job"))).toBe("403");
        expect(await copyPosts(`http://${ADDRESSES[node]}:8779/start_job`)).toBe("401");
        expect(await copyPosts(`http://${ADDRESSES[node]}:8770/start_job`)).toBe("000");
      }
      expect((await status()).identity?.refusals).toContainEqual({
        host: "h1",
        node: "w1",
        role: "worker",
        method: "POST",
        path: "/start_job",
        count: 1,
      });
    });

    it("which reads nothing outside the transfer folders", async () => {
      for (const path of [
        "/etc/ringrift/node-identity.pem",
        "ringrift/ai-service/models/../config",
      ])
        expect(await rsync(`${loopback("h1")}:${path}`)).toMatch(/is outside|\.\./);
      expect(await shell("x1", "ls /tmp/node-identity.pem /tmp/config")).toBe("");
    });

    it("which ends no alert", async () => {
      const alerts = "http://127.0.0.1:9093/api/v2/alerts";
      const labels = { alertname: "Planted" };
      await shell("h1", `curl -s --json @- ${alerts}`, JSON.stringify([{ labels }]));
      const ended = JSON.stringify([{ labels, endsAt: new Date().toISOString() }]);
      expect(await copyPosts(`http://${ADDRESSES.h1}:9093/api/v2/alerts`, ended)).toBe("000");
      expect(await copyPosts(url("h1", "/api/v2/alerts"), ended)).toBe("403");
      expect(await shell("h1", `curl -s ${alerts}`)).toContain("Planted");
    });

    it("which has no key to serve a bundle with", async () => {
      const keys = await shell(
        "x1",
        "grep -rl 'PRIVATE KEY' /etc/ringrift /opt/ringrift-p2p/paths",
      );
      expect(keys.split("\n").filter((file) => !file.endsWith(".py"))).toEqual([
        "/etc/ringrift/node-identity.pem",
      ]);
      const names = "openssl x509 -noout -ext subjectAltName -in /etc/ringrift/node-identity.pem";
      expect((await shell("x1", names)).match(/DNS:\S+/g)).toEqual([
        `DNS:n${hashNumber("w1")}.node.p2p.internal`,
      ]);
    });

    it.each([
      ["h1", "w2"],
      ["w2", "h1"],
    ])("and not %s, whatever its own files say", async (name, target) => {
      const files = [`${PATHS}/settings.json`, `${PATHS}/nodes.json`];
      const read = files.map((file) => shell("x1", `cat ${file}`));
      const [settings = "", list = ""] = await Promise.all(read);
      const write = async (texts: string[]) => {
        for (const [index, file] of files.entries())
          await shell("x1", `cat > ${file}`, texts[index]);
        await shell("x1", RESTART);
      };
      const forged = JSON.parse(list) as { nodes: Record<string, { fingerprint: string }> };
      const [own, other] = [forged.nodes["w1"]!, forged.nodes[name]!];
      [own.fingerprint, other.fingerprint] = [other.fingerprint, own.fingerprint];
      await write([settings.replace('"w1"', `"${name}"`), JSON.stringify(forged)]);
      const isAnswered = async () => (await copyGets(url(target, `/health?as-${name}`))) === "200";
      expect(await until(isAnswered, 60_000, 300)).toBe(true);
      expect(await copyPosts(url(target, "/start_job"))).toBe("403");
      const log = await shell(target, `journalctl -u ringrift-p2p-node -o cat | grep as-${name}`);
      expect([log.includes(` ${loopback("w1")} `), log.includes(loopback(name))]).toEqual([
        true,
        false,
      ]);
      await write([settings, list]);
    });

    it("until the worker is retired, also on a host that misses that run", async () => {
      expect(await until(() => isServedBy("h1"), 60_000, 300)).toBe(true);
      // The copy keeps its old list, as an attacker would.
      await shell("x1", `sed -i 's/"serial":[0-9]*/"serial":99999999999/' ${PATHS}/nodes.json`);
      const [ofLeader, , ofW2] = await forwarders();
      fleet.edit(["hosts", "w1", "status"], "retired");
      fleet.environment = { P2P_LIMIT: "h1,w1" };
      const printed = oneLine(await fleet.mustUp());
      expect(printed).toMatch(/revoked certificates: w1; these hosts learn it from a voter.*: w2/);
      expect(await until(async () => !(await isServedBy("h1")), 10_000, 300)).toBe(true);
      expect(await rsync(`${loopback("h1")}:ringrift/ai-service/models/a.pth`)).not.toBe("0");
      expect(await until(async () => !(await isServedBy("w2")), 120_000, 1000)).toBe(true);
      expect((await status()).identity?.outdated).toEqual([]);
      expect((await mesh.get<{ node_id: string }>("w2", url("h1", "/health")))?.node_id).toBe("h1");
      expect(await forwarders()).toEqual([ofLeader, undefined, ofW2]);
    });
  });
});
