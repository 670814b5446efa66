/**
 * The team's whole shape: a Mac that leads behind NAT, a laptop with an old daemon, and a container that their own
 * script has tagged. Printed commands and the manual lead from the takeover to a rental that joins by itself, and back.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { inCheckout, request } from "../../lab/fleet/onHosts";
import { silent } from "../../lab/fleet/progress";
import { tailnetSettings } from "../../lab/fleet/tailnet";
import { until } from "../../lab/fleet/until";
import { startOldFleet } from "../../lab/inUse/start";
import { onLab } from "../onLab";
import { installPackage } from "../package/installed";
import { LabFleet } from "./labFleet";
import { preferLab } from "./preferLab";
import { editYaml, flat, transcriptOf } from "./printedSteps";
import { linesOf, Reader } from "./reader";
import { smallLab } from "./smallLab";
import { TailnetLab } from "./tailnetLab";

jest.setTimeout(900_000);

const [LEADER, LAPTOP, SERVER, SPARE, TAGGED, RENTAL] = ["h1", "h2", "h4", "h5", "c1", "c2"];
const INSTANCE = 4711;
const NODE = `vast-${INSTANCE}`;
const PAGE = "docs/operate/self-provisioning.md";

onLab("a new rental in a fleet of the team's own devices", () => {
  let folder: string;
  let fleet: LabFleet;
  let reader: Reader;
  let inventory: string;
  let devicesAtFirst: string[];
  const { run, printed, nextSteps } = transcriptOf(() => reader);

  const sh = async (host: string, script: string, input = "") =>
    (await fleet.lab.inside(host, ["bash", "-c", script], { input })).stdout;
  const devices = async () =>
    Object.values(await new TailnetLab(fleet).devices()).map(
      ({ hostname, nodeId, tags = [] }) => `${hostname} [${tags.join()}] ${nodeId}`,
    );
  const soon = (check: () => Promise<boolean>) => until(check, 300_000, 2000);
  const laptopState = () => sh(LAPTOP, "ls /opt /etc/cron.d; cat /etc/ringrift/node.conf");

  async function hears(host: string, node: string): Promise<boolean> {
    type Status = { peers: Record<string, { seconds_since_heartbeat: number }> };
    const status = await request<Status>(fleet.lab, fleet.lab.machine(host), "/status");
    return (status?.peers[node]?.seconds_since_heartbeat ?? Infinity) <= 60;
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "team-rental-"));
    installPackage(folder);
    const files = smallLab(folder, {
      hosts: [LEADER, LAPTOP, SERVER, SPARE, TAGGED, RENTAL],
      voters: [LEADER, LAPTOP, SERVER],
      mac: LEADER,
      nat: [LAPTOP, TAGGED, RENTAL],
    });
    editYaml(files.machines, [LAPTOP, "laptop"], true);
    editYaml(files.inventory, ["preferred_leader"], LEADER);
    editYaml(files.inventory, ["hosts", TAGGED, "provider"], "vast");
    editYaml(files.inventory, ["hosts", RENTAL, "p2p_enabled"], false);
    editYaml(files.inventory, ["hosts", RENTAL, "ringrift_path"], "/workspace/ringrift/ai-service");
    fleet = await LabFleet.up({ ...files, inUse: true, with: ["tailnet"] });
    preferLab(fleet.lab.id);
    const knobs =
      "STOP_SECONDS=1 START_SECONDS=1 CLAIM_SECONDS=2 JOBS_SECONDS=9999 DEPLOY_SECONDS=9999";
    // A stopped daemon is then listed for 72 seconds, and not for 216.
    const timeout = "echo RINGRIFT_P2P_PEER_TIMEOUT=60";
    for (const { name, checkout } of fleet.lab.machines)
      await sh(
        name,
        `(${timeout}; printf 'RINGRIFT_STANDIN_%s\\n' ${knobs}) > ${checkout}/.env.local`,
      );
    await startOldFleet(fleet.lab, silent);
    devicesAtFirst = await devices();

    reader = new Reader(fleet.lab, join(folder, "home"), folder);
    reader.program("fleet", 'exec npx fleet "$@"');
    reader.replacements["fleet up"] = "fleet up --skip-preview";
    reader.replacements["sync vast"] = "sync vast --from instances.json";
    reader.secrets["tailscale:apiKey"] = fleet.lab.tailnet()?.apiKey ?? "";
    inventory = join(reader.project, "distributed_hosts.yaml");
    const document = parseDocument(readFileSync(fleet.lab.inventory, "utf8"));
    document.deleteIn(["hosts", RENTAL]);
    writeFileSync(inventory, document.toString({ lineWidth: 0 }));
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("names the laptop's old daemon in the first preview", async () => {
    expect(devicesAtFirst.join()).toContain("vast-c1 [tag:vast-nodes]");
    expect(await soon(() => hears(LEADER, LAPTOP))).toBe(true);
    await run(
      "pulumi login --local && npx fleet init --takeover && npx fleet secrets --create-stack",
    );
    reader.configure(["p2p:rollout"], { soakSeconds: 1 });
    const { stdout, stderr } = await reader.run("npx fleet preview");
    const said = flat(stdout + stderr);
    expect(said).toContain("other nodes hear the old daemon of h2, which runs skip");
    expect(said).toMatch(/Deal with the old daemon of h2\. [^.]* over SSH/);
  });

  it("completes the takeover only after the team has stopped that daemon", async () => {
    const before = await laptopState();
    editYaml(inventory, ["p2p_voters"], [LEADER, SERVER, SPARE]);
    // The manual asks for this, because the loop kills daemons that call themselves unhealthy.
    await fleet.lab.ssh(LEADER, "sudo launchctl bootout gui/$(id -u)/com.ringrift.master-loop");
    await fleet.lab.ssh(LEADER, "sudo rm Library/LaunchAgents/com.ringrift.master-loop.plist");
    // A voter may have to wait for a second run, because one old daemon has another ID, and so no vote.
    await run("npx fleet up --chown").catch(() => run(nextSteps().join(" && ")));
    const steps = nextSteps().flatMap((line) => line.split(" && "));
    const up = steps.pop() ?? "";
    for (const line of steps) await run(line);
    const { stdout, stderr } = await reader.run(up);
    expect(flat(stdout + stderr)).toContain("would cut off the old daemon of h2.");
    expect(await laptopState()).toBe(before);
    expect(await soon(() => hears(LEADER, LAPTOP))).toBe(true);

    await sh(LAPTOP, "rm /etc/cron.d/team; fuser -k 8770/tcp");
    const isComplete = async () => (await run(up).catch(String)).includes("takeover is complete.");
    expect(await until(isComplete, 600_000, 40_000)).toBe(true);
  });

  it("manages the tailnet, and leaves every device as it is", async () => {
    const [key = "", pin = "", up = ""] = printed("your own devices stay as they are:", 3);
    const { config } = tailnetSettings(fleet.lab.directory);
    for (const [name, value] of Object.entries(config)) reader.configure([name], value);
    const { version } = config["p2p:tailnet"] as { version: string };
    await run(key);
    await run(
      pin.replace("tailscale", `tailscale@${version} --mirror ${String(config["p2p:mirror"])}`),
    );
    // The team has edited its policy, for its containers' tag.
    expect(flat(await run(up).catch(String))).toMatch(/policy\.existing.* adopt/);
    await run("pulumi config set --path p2p:tailnet.policy.existing adopt");
    await run(up);
    expect(await devices()).toEqual(devicesAtFirst);
  });

  it("lets a container behind NAT join from its start script, at an untagged voter", async () => {
    const lines = linesOf(PAGE, "# Letting machines join");
    const printVariables = lines.pop() ?? "";
    for (const line of lines) await run(line);
    const { stdout: variables } = await reader.run(printVariables);
    const script = readFileSync(join(reader.project, "onstart.sh"), "utf8");
    await sh(RENTAL, "touch /.dockerenv; cat > /root/onstart.sh", script);
    await sh(
      RENTAL,
      'set -a; eval "$(cat)"; sh /root/onstart.sh > /dev/null 2>&1',
      `CONTAINER_ID=${INSTANCE}\n${variables}`,
    );
    const log = () => sh(RENTAL, "cat /var/log/p2p-*.log");
    await soon(async () => (await log()).includes("is a node of the fleet"));
    expect(await log()).toContain(`${NODE} is a node of the fleet`);
    expect(await soon(() => hears(LEADER, NODE))).toBe(true);
    expect((await devices()).filter((line) => !line.startsWith(NODE))).toEqual(devicesAtFirst);
    expect(flat((await reader.run("npx fleet status")).stdout)).toContain(`${NODE} is unmanaged`);
  });

  it("adopts it, and its game reaches the leader", async () => {
    const instances = [TAGGED, RENTAL].map((host) => ({
      id: host === RENTAL ? INSTANCE : 1,
      actual_status: "running",
      ssh_host: fleet.lab.machine(host).address,
      ssh_port: 22,
    }));
    writeFileSync(join(reader.project, "instances.json"), JSON.stringify(instances));
    for (const line of linesOf(PAGE, "Adopting a machine")) await run(line);
    const leader = fleet.lab.machine(LEADER);
    const config = { board_type: "square8", num_players: 2, target_node: NODE };
    await request(fleet.lab, leader, "/work/add", { work_type: "selfplay", config });
    const find = `find data -path '*/${NODE}/*' -name games.db | grep .`;
    expect(await soon(async () => (await inCheckout(fleet.lab, leader, find)) !== null)).toBe(true);
  });

  it("goes back to the old daemons, and the team's devices stay as they were", async () => {
    const [setting = "", up = ""] = printed("the old managers back:", 2);
    await run(setting);
    expect(await run(up)).not.toContain("old-daemon-down");
    expect((await devices()).filter((line) => !line.startsWith(NODE))).toEqual(devicesAtFirst);
    expect(await request(fleet.lab, fleet.lab.machine(RENTAL), "/health")).toBeNull();
    expect(await soon(() => hears(SERVER, LEADER))).toBe(true);
    const address = String(fleet.get(["hosts", LEADER, "tailscale_ip"]));
    const ask = `(printf 'GET /health HTTP/1.0\\r\\n\\r\\n'; sleep 4) | timeout 5 tailscale nc ${address} 8770`;
    expect(await soon(async () => (await sh(TAGGED, ask)).startsWith("HTTP"))).toBe(true);
  });
});
