import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { until } from "../../lab/fleet/until";
import { describeUnless } from "../skip";
import { difference, type HostSnapshot, snapshot } from "./hostSnapshot";
import { LabFleet } from "./labFleet";
import { preferLab } from "./preferLab";
import { findInFolder, findOnHost, watchCommandLines } from "./secretSearch";

// Not covered: the real orchestrator, which is a stand-in here, and macOS (launchd files are only rendered and parsed).

const why = whyNoLab(machineFacts());

const LIVE = ["h1", "h2", "h3", "h4", "h5", "h6", "c1", "c2"];
/** One host of each kind, removed from the fleet during the test. */
const LEAVING = ["h6", "c1", "c2"];
const TOKEN = "planted-cluster-token-5f1e7c";

/** Printed by every run without changes, whatever it reports about drift, unreachable hosts or notes. */
const NOTHING = /Resources:\n\s+\d+ unchanged\n/;

describeUnless(why)("the program on a lab", () => {
  let fleet: LabFleet;
  let before: Record<string, HostSnapshot>;

  const snapshots = async (): Promise<Record<string, HostSnapshot>> =>
    Object.fromEntries(
      await Promise.all(LEAVING.map(async (host) => [host, await snapshot(fleet.lab, host)])),
    ) as Record<string, HostSnapshot>;

  /** Restarts by the daemons' own start times. */
  const restartedSince = async (started: Record<string, number | null>): Promise<string[]> => {
    const now = await fleet.startTimes(LIVE);
    return LIVE.filter((host) => now[host] !== started[host]);
  };

  beforeAll(async () => {
    fleet = await LabFleet.up({ hasPassphrase: true, relay: true });
    // Eight forwarders have to finish their handshakes in time, also on a busy machine.
    preferLab(fleet.lab.id);
    await fleet.stopQuickly(LIVE);
    before = await snapshots();
    await fleet.setSecret("p2p:clusterToken", TOKEN);
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
  });

  it("makes every reachable host healthy, and reports the dead one as pending", async () => {
    expect(await fleet.onBothEngines(() => fleet.steps())).not.toEqual([]);
    const { result, looks, seen } = await watchCommandLines(TOKEN, () => fleet.mustUp());
    expect(result).toContain("unreachable: no route to it");
    expect({ seen, looked: looks > 0 }).toEqual({ seen: [], looked: true });
    const { hosts, debt } = (await fleet.outputs()) as {
      hosts: Record<string, { state: string }>;
      debt: Record<string, { why: string }>;
    };
    expect(
      Object.fromEntries(Object.entries(hosts).map(([name, { state }]) => [name, state])),
    ).toEqual({
      ...Object.fromEntries(LIVE.map((name) => [name, "healthy"])),
      d1: "unreachable",
    });
    expect(Object.keys(debt)).toEqual(["d1"]);
    // The lab's status check times out after 3 s, which may be too short on a busy machine.
    const isHealthy = async () =>
      (await fleet.lab.status()).filter(({ daemon }) => daemon === "healthy").length ===
      LIVE.length;
    expect(await until(isHealthy, 120_000, 2_000)).toBe(true);
  });

  it("connects all hosts, also containers without a tailnet, with a leader that holds the voters' lease", async () => {
    expect(await fleet.leadership(LIVE)).toEqual({ leaders: ["h1"], granted: true });
  });

  it("finds no change in a second up", async () => {
    const started = await fleet.startTimes(LIVE);
    expect(await fleet.mustUp()).toMatch(NOTHING);
    expect(await fleet.startTimes(LIVE)).toEqual(started);
  });

  it("prints the daemon's log under every supervisor and login user", async () => {
    const command = [process.execPath, join(projectRoot(), "bin", "fleet.js"), "logs", "-n", "3"];
    const inventory = ["--file", fleet.lab.directory.inventory()];
    for (const host of ["h1", "h4", "c1", "c2"]) {
      const { code, stdout, stderr } = await fleet.lab.exec([...command, ...inventory, host]);
      expect([host, code, stderr]).toEqual([host, 0, ""]);
      expect(stdout.trim()).not.toBe("");
    }
  });

  it("exports peers, voters and node.conf of the plan for the orchestrator", async () => {
    const outputs = await fleet.onBothEngines(() => fleet.outputs());
    const { nodes } = outputs["p2pDiscovery"] as { nodes: Record<string, { loopback: string }> };
    const addresses = LIVE.slice(0, 5).map((host) => `${nodes[host]?.loopback}:8770`);
    expect(new Set(addresses.filter((address) => address.startsWith("127."))).size).toBe(5);
    expect(outputs).toMatchObject({
      peers: addresses,
      seeds: addresses,
      voters: ["h1", "h2", "h3", "h4", "h5"],
      quorum: { declared: 5, effective: 5, required: 3, margin: 2 },
    });
    const file = await fleet.on("h2", "grep -v '^#' /etc/ringrift/node.conf");
    expect(file).toBe((outputs["nodeConf"] as Record<string, string>)["h2"]?.trimEnd());
  });

  it("keeps the state small, and both engines read it", async () => {
    const resources = await fleet.onBothEngines(() => fleet.resources());
    const ofHosts = resources.filter(({ urn }) => urn.includes("P2pHost"));
    expect(JSON.stringify(ofHosts).length / (LIVE.length + 1)).toBeLessThan(40 * 1024);
    expect(await fleet.onEmbedded(() => fleet.steps())).toEqual([]);
  });

  it("leaves planted secrets only in one file with mode 0600", async () => {
    const places = await Promise.all(LIVE.map((host) => findOnHost(fleet.lab, host, TOKEN)));
    // Each token has a file of its own, named by its keyed digest.
    const file = await fleet.on("h1", "ls /etc/ringrift/cluster-token-*");
    expect(file).toMatch(/^\/etc\/ringrift\/cluster-token-[0-9a-f]{8}$/);
    expect(Object.fromEntries(LIVE.map((host, index) => [host, places[index]]))).toEqual(
      Object.fromEntries(LIVE.map((host) => [host, [file]])),
    );
    expect(await fleet.on("h1", `stat -c '%a %U' ${file}`)).toBe("600 root");
    expect(await fleet.on("h4", `stat -c '%a %U' ${file}`)).toBe("600 ubuntu");
    const key = readFileSync(join(fleet.lab.directory.path, "id_ed25519"), "utf8").split("\n")[2];
    if (key === undefined) throw new Error("no key");
    const exported = JSON.stringify(await fleet.resources());
    for (const secret of [TOKEN, key]) {
      expect(findInFolder(join(fleet.lab.directory.path, "state"), secret)).toEqual([]);
      expect(findInFolder(join(fleet.lab.directory.path, "project"), secret)).toEqual([]);
      expect(fleet.said.includes(secret) || exported.includes(secret)).toBe(false);
    }
  });

  it("detects a planted secret in each of the searched places", async () => {
    const text = "decoy-text-77ab21";
    await fleet.lab.inside("h1", ["sh"], {
      input: `echo ${text} > /root/decoy; echo ${text} > /run/decoy
echo ${text} | logger -t decoy
sh -c 'sleep 900; : ${text}' > /dev/null 2>&1 &
DECOY=${text} sleep 900 > /dev/null 2>&1 &
journalctl --sync`,
    });
    const places = ["/root/decoy", "/run/decoy", "journal", "process cmdline", "process environ"];
    // A process that has just been started may still show the command line of its shell.
    let found: string[] = [];
    await until(
      async () => (found = await findOnHost(fleet.lab, "h1", text)).length === places.length,
      120_000,
      500,
    );
    expect(found).toEqual(places);
    const { seen } = await watchCommandLines(text, () => fleet.lab.ssh("h1", `: ${text}; sleep 3`));
    expect(seen).not.toEqual([]);
    expect(findInFolder(fleet.lab.directory.path, TOKEN)).toEqual([]);
    expect(findInFolder(fleet.lab.directory.path, "p2p:inventory").length).toBeGreaterThan(0);
  });

  it.each(["h2", "c1", "c2"])("restarts the daemon after kill -9 on %s", async (host) => {
    const started = await fleet.startedAt(host);
    await fleet.killDaemon(host);
    expect(await fleet.restarted(host, started)).toBe(true);
  });

  it("recovers from a reboot of a machine and restarts of containers", async () => {
    const started = await fleet.startTimes(LEAVING);
    await Promise.all(LEAVING.map((host) => fleet.lab.restart(host)));
    for (const host of LEAVING)
      expect({ host, back: await fleet.restarted(host, started[host] ?? null) }).toEqual({
        host,
        back: true,
      });
  });

  it("shows edited files, a stopped service and a missing module in preview, and repairs only those", async () => {
    const copy = "~/ringrift/ai-service/config/distributed_hosts.yaml";
    await fleet.on("h3", "echo '# by hand' >> /etc/ringrift/node.conf");
    await fleet.on("h2", `echo '# in the copy' >> ${copy}`);
    await fleet.on("h6", "systemctl disable --now ringrift-p2p-node 2>&1");
    await fleet.on("h3", "chmod 644 /opt/ringrift-p2p/current/run");
    const dropIn = "/etc/systemd/system/ringrift-p2p-node.service.d";
    await fleet.on("h6", `mkdir ${dropIn} && printf '[Service]\\nNice=5\\n' > ${dropIn}/a.conf`);
    // Accepts connections but never responds: this host stays pending, and the others are not affected.
    await fleet.lab.break("h5", "stalled-sshd");
    await fleet.lab.break("c1", "daemon-missing-module");
    const started = await fleet.startTimes(LIVE);
    const preview = await fleet.pulumi("preview");
    expect(preview.stdout).toContain("/etc/ringrift/node.conf");
    expect(preview.stdout).toContain("-# by hand");
    expect(preview.stdout).toContain("-# in the copy");
    expect(preview.stdout).toMatch(
      /\/opt\/ringrift-p2p\/releases\/[0-9a-f]{16}\/run mode: 0644 root/,
    );
    expect(preview.stdout).toMatch(/a\.conf: removed\n.*\n +-Nice=5/);
    expect(preview.stdout).toMatch(/service: (stopped|failed).* → running/);
    expect(preview.stdout).toMatch(/import psutil: ModuleNotFoundError.* → works/);
    const steps = await fleet.onBothEngines(() => fleet.steps());
    expect(steps.map(({ op, urn }) => `${op} ${urn.split("::").at(-1)}`)).toEqual([
      "update c1-activate",
      "update c1-prepare",
      "update h2-prepare",
      "update h3-activate",
      "update h6-activate",
    ]);
    const healed = await fleet.mustUp();
    expect(healed).toMatch(/Resources:\n\s+~ 5 updated\n\s+\d+ unchanged/);
    expect(healed).toContain("stalled after accept");
    expect(Object.keys((await fleet.outputs())["debt"] as object)).toEqual(["d1", "h5"]);
    await fleet.lab.heal("h5");
    await fleet.lab.heal("c1");
    const { code, stdout } = await fleet.pulumi("preview", "--expect-no-changes");
    expect({ code, said: NOTHING.test(stdout) ? "nothing" : stdout }).toEqual({
      code: 0,
      said: "nothing",
    });
    expect(await restartedSince(started)).toEqual(["h6", "c1"]);
    expect(await fleet.on("h3", "grep -c 'by hand' /etc/ringrift/node.conf || true")).toBe("0");
    expect(await fleet.on("h6", "systemctl show -P DropInPaths ringrift-p2p-node")).toBe("");
    expect(await fleet.on("h2", `grep -c 'in the copy' ${copy} || true`)).toBe("0");
  });

  it("passes hostile values as data, and the daemon works with them", async () => {
    const folder = `/workspace/it's $(touch /tmp/pwned) \`id\` "q" %h; #`;
    const note = "two\nlines $(touch /tmp/pwned) 'q' \"q\" `id` ${HOME} %h\n";
    const quoted = folder.replaceAll("'", "'\\''");
    await fleet.on("h6", `mkdir -p '${quoted}' && cp -r ~/ringrift/ai-service '${quoted}/'`);
    fleet.edit(["hosts", "h6", "ringrift_path"], `${folder}/ai-service`);
    fleet.edit(["hosts", "h6", "note"], note);
    const started = await fleet.startTimes(LIVE);
    // The daemon may have made files since the copy.
    fleet.environment["P2P_LEAVE_DATA"] = "true";
    await fleet.mustUp();
    expect(await restartedSince(started)).toEqual(["h6"]);
    expect(await fleet.on("h6", "ls /tmp/pwned 2>/dev/null || true")).toBe("");
    expect(
      await fleet.on(
        "h6",
        "readlink /proc/$(systemctl show -P MainPID ringrift-p2p-node)/cwd; cd /",
      ),
    ).toBe(`${folder}/ai-service`);
    const read = `import json, yaml; print(json.dumps(yaml.safe_load(open("config/distributed_hosts.yaml"))["hosts"]["h6"]["note"]))`;
    const python = "/opt/ringrift-p2p/venv/bin/python";
    expect(
      JSON.parse(await fleet.on("h6", `cd '${quoted}/ai-service' && ${python} -c '${read}'`)),
    ).toBe(note);
    fleet.edit(["hosts", "h6", "ringrift_path"], "~/ringrift/ai-service");
    // The next run applies this change.
    fleet.edit(["hosts", "h6", "note"], undefined);
  });

  it("names a host whose key has changed, and reaches it again after fleet trust", async () => {
    const renew = `rm /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key`;
    await fleet.lab.inside("h4", ["sh", "-c", `${renew}; systemctl restart ssh`]);
    expect((await fleet.pulumi("preview")).stdout).toMatch(
      /unreachable +1 h4\s+the host key has changed: pinned ssh-ed25519\s+SHA256:/,
    );
    const file = ["--file", fleet.lab.inventory];
    expect(await fleet.command("trust", ...file, "--replace", "h4", "--yes")).toMatchObject({
      code: 0,
    });
    expect(await fleet.command("logs", ...file, "h4")).toMatchObject({ code: 0 });
  });

  it("removes everything from hosts of each kind, and destroys the stack once its dead host is given up", async () => {
    for (const host of LEAVING) fleet.edit(["hosts", host, "status"], "retired");
    await fleet.mustUp();
    // Made by these tests.
    await fleet.on("h6", "rm -rf /workspace");
    // A system timer may be running at that moment.
    let different: string[] = [];
    await until(
      async () => {
        const after = await snapshots();
        different = LEAVING.flatMap((host) =>
          difference(before[host] as HostSnapshot, after[host] as HostSnapshot).map(
            (line) => `${host} ${line}`,
          ),
        );
        return different.length === 0;
      },
      30_000,
      2_000,
    );
    expect(different).toEqual([]);
    for (const host of LEAVING) fleet.edit(["hosts", host], undefined);
    // The unreachable host is the only worker left, and the default share of one host rounds down to none.
    fleet.configure("p2p:policy", { maxUnreachable: 1 });
    await fleet.mustUp();
    const gone = new RegExp(`::(${LEAVING.join("|")})(-|$)`);
    expect((await fleet.resources()).some(({ urn }) => gone.test(urn))).toBe(false);
    const refused = await fleet.onEmbedded(() => fleet.pulumi("destroy", "--yes"));
    expect([refused.code === 0, refused.stdout + refused.stderr]).toEqual([
      false,
      expect.stringContaining("npx fleet destroy"),
    ]);
    fleet.edit(["hosts", "d1", "status"], "terminated");
    fleet.configure("p2p:state", "absent");
    await fleet.mustUp();
    const destroyed = await fleet.pulumi("destroy", "--yes");
    expect(destroyed.code).toBe(0);
    expect(await fleet.resources()).toEqual([]);
  });
});
