/**
 * A team whose hosts are on its own tailnet follows the printed commands: from the takeover to a managed tailnet, a new
 * rental, tagged servers, and back. After each step, real connections show who reaches whom.
 */

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { request } from "../../lab/fleet/onHosts";
import { type LabOptions } from "../../lab/fleet/options";
import { silent } from "../../lab/fleet/progress";
import { tailnetSettings } from "../../lab/fleet/tailnet";
import { until } from "../../lab/fleet/until";
import { startOldFleet } from "../../lab/inUse/start";
import { installPackage } from "../package/installed";
import { LabFleet } from "./labFleet";
import { preferLab } from "./preferLab";
import { editYaml, transcriptOf } from "./printedSteps";
import { Reader } from "./reader";
import { smallLab } from "./smallLab";
import { TailnetLab } from "./tailnetLab";

export interface Walk {
  /** The leader is a Mac in both cases. */
  readonly leader: "managed" | "self-managed";
  /** A short walk has no container with a proxy, and makes no previews. */
  readonly isShort?: boolean;
  /** `checkout` and `python` put other code in the place of the stand-in daemon. */
  readonly lab?: LabOptions;
}

const [LEADER, SERVER, RENTAL] = ["h1", "h4", "c3"];
const [DAEMON_PORT, FORWARDER_PORT] = [8770, 8779];

export function teamTailnetTests({ leader, isShort = false, lab: options }: Walk): void {
  /** The last container has no proxy. */
  const followers = [SERVER, ...(isShort ? [] : ["c1"]), "c2"];
  const team = [LEADER, ...followers];
  let folder: string;
  let fleet: LabFleet;
  let tailnet: TailnetLab;
  let reader: Reader;
  let inventory: string;
  const addresses: Record<string, string> = {};
  let devicesAtFirst: string[];

  const { run, printed, nextSteps } = transcriptOf(() => reader);
  const sh = async (host: string, script: string) =>
    (await fleet.lab.inside(host, ["bash", "-c", script])).stdout;
  const devices = async () =>
    Object.values(await tailnet.devices()).map(
      ({ hostname, nodeId, tags = [] }) => `${hostname} ${nodeId} [${tags.join()}]`,
    );

  /** Does what the team does with a self-managed leader's folder. */
  async function installLeader(flags = ""): Promise<void> {
    if (leader === "managed") return;
    if (flags === "") await run(`rm -rf h1 && npx fleet outputs --format node --host h1 --out h1`);
    const ssh = `ssh -F ${fleet.lab.directory.sshConfig()} h1`;
    await run(`tar -c h1 | ${ssh} 'rm -rf h1 && tar -x && cd h1 && sudo sh install.sh ${flags}'`);
  }

  /** Opens a connection through the host's tailscaled, and returns the first bytes of the answer. */
  function answerTo(from: string, to: string, port: number): Promise<string> {
    const nc = `PATH=$PATH:/opt/ringrift-p2p/bin timeout 4 tailscale nc ${addresses[to]} ${port}`;
    return sh(
      from,
      `head -c 4 <((printf 'GET /health HTTP/1.0\\r\\n\\r\\n'; sleep 4) 2>&- | ${nc} 2>&-)`,
    );
  }

  async function laptopReaches(host: string): Promise<boolean> {
    const { stdout } = await fleet.lab.exec([
      "timeout",
      "5",
      "bash",
      "-c",
      `head -c 4 < /dev/tcp/${addresses[host]}/22`,
    ]);
    return stdout === "SSH-";
  }

  /** Asks for the leader at the address at which the host's daemon does, which is its forwarder's. */
  async function followsLeader(host: string): Promise<boolean> {
    const health = await request<{ leader_id: string }>(
      fleet.lab,
      fleet.lab.machine(host),
      "/health",
    );
    const answer = await sh(
      host,
      '. /etc/ringrift/node.conf; curl -s -m 10 "$COORDINATOR_URL/health"',
    );
    return health?.leader_id === LEADER && /"node_id": ?"h1"/.test(answer);
  }

  async function expectConnected(nodes: readonly string[], port: number): Promise<void> {
    const checks = [
      ...[LEADER, ...nodes].map(
        (host) => [`the laptop reaches ${host}`, () => laptopReaches(host)] as const,
      ),
      ...nodes.map(
        (host) =>
          [
            `${host} reaches the leader`,
            async () => (await answerTo(host, LEADER, port)) === "HTTP",
          ] as const,
      ),
      ...(port === FORWARDER_PORT ? nodes : []).map(
        (host) => [`${host} follows the leader`, () => followsLeader(host)] as const,
      ),
    ];
    const failed = await Promise.all(
      checks.map(async ([name, check]) => ((await until(check, 180_000, 1000)) ? [] : name)),
    );
    expect(failed.flat()).toEqual([]);
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "team-tailnet-"));
    installPackage(folder);
    const files = smallLab(folder, { hosts: team, voters: [LEADER], mac: LEADER });
    editYaml(files.inventory, ["hosts", SERVER, "provider"], "lambda");
    editYaml(files.inventory, ["hosts", RENTAL], {
      ssh_host: "10.77.0.23",
      ringrift_path: "/root/ringrift/ai-service",
      provider: "runpod",
      is_container: true,
      status: "ready",
      p2p_enabled: false,
    });
    editYaml(files.machines, [RENTAL], { kind: "bare" });
    fleet = await LabFleet.up({ ...files, ...options, inUse: true, with: ["tailnet"] });
    preferLab(fleet.lab.id);
    tailnet = new TailnetLab(fleet);
    const knobs = "STOP_SECONDS=1 START_SECONDS=1 JOBS_SECONDS=9999 DEPLOY_SECONDS=9999";
    for (const { name, checkout } of fleet.lab.machines)
      await sh(name, `printf 'RINGRIFT_STANDIN_%s\\n' ${knobs} > ${checkout}/.env.local`);
    await startOldFleet(fleet.lab, silent);
    for (const host of team) addresses[host] = String(fleet.get(["hosts", host, "tailscale_ip"]));
    devicesAtFirst = await devices();

    reader = new Reader(fleet.lab, join(folder, "home"), folder);
    reader.useVault();
    reader.replacements["fleet up"] = "fleet up --skip-preview";
    reader.secrets["tailscale:apiKey"] = fleet.lab.tailnet()?.apiKey ?? "";
    inventory = join(reader.project, "distributed_hosts.yaml");
    cpSync(fleet.lab.inventory, inventory);
    if (leader === "managed") return;
    editYaml(inventory, ["hosts", LEADER, "p2p_managed"], false);
    editYaml(inventory, ["hosts", LEADER, "supervisor"], "launchd");
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("begins with a leader that only the tailnet reaches", async () => {
    await expectConnected(followers, DAEMON_PORT);
    expect(await sh(SERVER, "curl -s -m 2 10.77.0.11:8770/health; echo $?")).toBe("28\n");
  });

  it("takes the fleet over, and a container without a proxy then follows the leader", async () => {
    await run(
      "pulumi login --local && npx fleet init --takeover && npx fleet secrets --create-stack",
    );
    reader.configure(["p2p:rollout"], { soakSeconds: 1 });
    const recap = await run("npx fleet up --chown");
    expect(recap).toContain("Fleet: yellow");
    expect(recap).toContain("c2: its own tailscaled has no proxy");
    await expectConnected(followers, DAEMON_PORT);
    if (leader === "self-managed") {
      await installLeader();
      // Without a proxy or a forwarder, c2 has no peer, which counts as a failure after its first minute.
      reader.configure(["p2p:policy", "maxFailed"], 1);
      expect(await run("npx fleet up --installed h1")).toMatch(/healthy \d c1, (c2, )?h4/);
      reader.configure(["p2p:policy", "maxFailed"], 0);
    }
    const steps = nextSteps().flatMap((line) => line.split(" && "));
    const up = steps.pop() ?? "";
    for (const line of steps) await run(line);
    if (leader === "self-managed") {
      // This run only prepares the leader's folder, and the others wait until they miss its old daemon.
      await reader.run(up);
      await installLeader();
      await until(() => run(up).then(Boolean, () => false), 400_000, 20_000);
    }
    await run(up);
    await expectConnected(followers, FORWARDER_PORT);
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
    const recap = await run(up);
    expect(recap).toContain(
      `with their owner's access to the tailnet: ${[...followers].sort().join(", ")}.`,
    );
    expect(await tailnet.policy()).not.toContain('"dst": ["*"]');
    expect(await devices()).toEqual(devicesAtFirst);
    await expectConnected(followers, FORWARDER_PORT);
  });

  it("joins a new rental with its tag, which reaches the leader and nobody's SSH", async () => {
    editYaml(inventory, ["hosts", RENTAL, "p2p_enabled"], true);
    if (leader === "self-managed") {
      // The only voter admits the rental once its folder lists it.
      await reader.run("npx fleet up");
      await installLeader();
      await until(() => followsLeader(RENTAL), 180_000, 1000);
    }
    await run("npx fleet up");
    const { [RENTAL]: device } = await tailnet.devices();
    expect(device?.tags).toEqual(["tag:runpod-nodes"]);
    addresses[RENTAL] = device?.addresses[0] ?? "";
    await expectConnected([...followers, RENTAL], FORWARDER_PORT);
    expect(await Promise.all(team.map((host) => answerTo(RENTAL, host, 22)))).toEqual(
      team.map(() => ""),
    );
    expect(await answerTo(SERVER, LEADER, 22)).toBe("SSH-");
  });

  it("tags the servers as a step of its own, which the plan calls irreversible", async () => {
    const [setting = "", up = ""] = printed("which no run can undo:", 2);
    await run(setting);
    if (!isShort) {
      const plan = await run("npx fleet preview");
      expect(plan).toContain(
        "Cannot be undone: c1, c2, h4: tailnet: your own device gets the fleet's tags",
      );
      expect(plan).toMatch(/laptop → c1, c2, h4: all ports except tcp:22 /);
    }
    await run(up);
    expect((await tailnet.devices())["box-0-14"]?.tags).toEqual(["tag:lambda-nodes"]);
    expect((await devices()).filter((line) => line.endsWith("[]"))).toEqual(
      devicesAtFirst.filter((line) => /^(laptop|box-0-11) /.test(line)),
    );
    await expectConnected([...followers, RENTAL], FORWARDER_PORT);
    expect(await answerTo(SERVER, LEADER, 22)).toBe("");
    if (!isShort) await run("pulumi preview --expect-no-changes");
  });

  it("goes back to the old daemons, and the team's devices stay logged in", async () => {
    const own = (await devices()).filter((line) => !line.startsWith(RENTAL));
    const [setting = "", up = ""] = printed("the old managers back:", 2);
    await run(setting);
    expect(await run(up)).not.toContain("old-daemon-down");
    await installLeader("--uninstall");
    expect(await devices()).toEqual(own);
    await expectConnected(followers, DAEMON_PORT);
  });
}
