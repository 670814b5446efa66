/** The commands of docs/start/tutorial.md and docs/start/production.md, from the installed package and on the real CLI. */

import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { type Check } from "../../cli/doctor/check";
import { projectRoot } from "../../components/projectRoot";
import { fillMonitoringCache } from "../../lab/fleet/monitoringCache";
import { MIRROR } from "../../lab/fleet/network";
import { silent } from "../../lab/fleet/progress";
import { TAILNET_URL } from "../../lab/fleet/tailnet";
import { until } from "../../lab/fleet/until";
import { LabFleet } from "./labFleet";
import { giveTemplates } from "./monitoringLab";
import { linesOf, Reader } from "./reader";
import { Receiver } from "./receiver";
import { isSoak } from "./soak";

const MINUTES = 60_000;

const HUBS = ["hub-1", "hub-2", "hub-3"];
const RENTED = "vast-4711003";
const CODE = "/root/ringrift/ai-service";

/** Boots machines; the last octet of their addresses counts from 11. */
function boot(folder: string, names: readonly string[], hasServices = false): Promise<LabFleet> {
  const entry = (name: string, index: number) => {
    const ssh_host = `10.77.0.${11 + index}`;
    const role = index === 0 ? "coordinator" : "backbone";
    const kind = name === RENTED ? { is_container: true } : { p2p_public_host: ssh_host };
    return [name, { ssh_host, ...kind, role, ringrift_path: CODE, p2p_enabled: true }] as const;
  };
  const machine = (name: string) =>
    [name, { modules: true, ...(name === RENTED ? { kind: "supervisord" } : SERVER) }] as const;
  const files = { inventory: join(folder, "fleet.yaml"), machines: join(folder, "machines.yaml") };
  const hosts = Object.fromEntries(names.map(entry));
  const voters = HUBS.filter((name) => names.includes(name));
  writeFileSync(files.inventory, stringify({ p2p_voters: voters, hosts }));
  writeFileSync(files.machines, stringify(Object.fromEntries(names.map(machine))));
  return LabFleet.up({ ...files, with: hasServices ? ["tailnet", "cloudflare"] : [] });
}
const SERVER = { kind: "systemd", tun: true };

/** @param installation a folder in which the package is installed by the time the tests run */
export function tutorialTests(installation: string): void {
  const chapter = (number: number) => linesOf("docs/start/tutorial.md", `${number}.`);
  const hosts = isSoak ? [...HUBS, RENTED] : HUBS;
  let folder: string;
  let fleet: LabFleet;
  let reader: Reader;
  let firstCommit: string;

  /** Commits the working folder, which the lab's file server serves. */
  const commit = (message: string, branch = "main"): string => {
    const cwd = join(folder, "RingRift");
    const git = (...args: string[]) =>
      execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@example.org", ...args], {
        cwd,
        encoding: "utf8",
      }).trim();
    git("init", "--quiet", "--initial-branch=main");
    writeFileSync(join(cwd, "version.txt"), message);
    git("add", "--all", "--force");
    if (branch !== "main") git("switch", "--quiet", "--create", branch);
    git("commit", "--quiet", "-m", message);
    git("switch", "--quiet", "main");
    git("update-server-info");
    return git("rev-parse", branch);
  };
  const commitsOnHosts = (names = hosts) =>
    Promise.all(
      names.map((name) =>
        fleet.on(name, `git -C ${name === RENTED ? "/workspace" : "~"}/ringrift rev-parse HEAD`),
      ),
    );
  const expectNoChanges = () => reader.paste("npx fleet preview --expect-no-changes");

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "tutorial-"));
    fleet = await boot(folder, hosts, isSoak);
    reader = new Reader(fleet.lab, join(folder, "home"), installation);
    const sections = HUBS.map(
      (name) => `Host ${name}\n  HostName ${fleet.lab.machine(name).address}`,
    );
    writeFileSync(
      join(reader.home, ".ssh", "config"),
      ["Host git.example.com\n  User git", ...sections, "Host *\n  User root\n"].join("\n"),
    );
    const service = join(folder, "RingRift", "ai-service");
    cpSync(join(projectRoot(), "lab", "daemon"), service, {
      recursive: true,
      filter: (path) => !path.endsWith("__pycache__"),
    });
    writeFileSync(join(service, ".env.local"), "RINGRIFT_STANDIN_STOP_SECONDS=1\n");
    firstCommit = commit("first");
    symlinkSync(
      join(folder, "RingRift", ".git"),
      join(fleet.lab.directory.mirror(), "RingRift.git"),
    );
    reader.replacements["https://HOST/RingRift.git"] = `${MIRROR.replace(/\/$/, "")}/RingRift.git`;
    for (const name of hosts) await fleet.on(name, "rm -rf ~/ringrift");
  }, 15 * MINUTES);
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it(
    "leads from an ssh_config to three healthy hosts in five commands, without an edit",
    async () => {
      const lines = chapter(1);
      const first = lines.slice(0, 5);
      expect(
        linesOf("README.md", "Your own fleet").map((line) => line.replace(/ +#.*/, "")),
      ).toEqual([linesOf("docs/start/tutorial.md", "Install").at(-1), ...first]);
      await reader.paste(...first);
      expect(await commitsOnHosts(HUBS)).toEqual(HUBS.map(() => firstCommit));
      expect(await fleet.leadership(HUBS)).toEqual({ leaders: ["hub-1"], granted: true });
      const [status = "", why = ""] = lines.slice(5);
      expect(lines).toHaveLength(7);
      // Exit code 0: every node is healthy, with one leader.
      const isHealthy = async () => (await reader.run(status)).code === 0;
      expect(await until(isHealthy, 5 * MINUTES, 2_000)).toBe(true);
      expect(await reader.paste(why)).toMatch(/hub-2.*HEALTHY/s);
    },
    15 * MINUTES,
  );

  if (isSoak)
    it(
      "adds the tailnet",
      async () => {
        reader.configure(["p2p:mirror"], MIRROR);
        reader.configure(["p2p:packageIndex"], new URL("/simple/", MIRROR).href);
        reader.configure(["p2p:rollout"], { soakSeconds: 2 });
        reader.configure(["p2p:tailnet"], { loginServer: TAILNET_URL });
        reader.environment["TAILSCALE_BASE_URL"] = TAILNET_URL;
        reader.environment["TAILSCALE_API_KEY"] = fleet.lab.tailnet()?.apiKey ?? "";
        await reader.paste(...chapter(2));
        expect(await reader.paste("grep -c 'tailscale_ip: 100' distributed_hosts.yaml")).toBe(
          "3\n",
        );
      },
      30 * MINUTES,
    );

  if (isSoak)
    it(
      "adds a rented container",
      async () => {
        const ssh_host = fleet.lab.machine(RENTED).address;
        const list = [{ id: 4711003, actual_status: "running", ssh_host, ssh_port: 22 }];
        writeFileSync(join(reader.home, "vast.json"), JSON.stringify(list));
        reader.replacements["sync vast"] = "sync vast --from ~/vast.json";
        const [sync = "", up = "", ...more] = chapter(3);
        expect(more).toEqual([]);
        await reader.paste(sync);
        const restart = `the leader hub-1 last, so that its queue gives work to ${RENTED}`;
        expect(await reader.paste("npx fleet preview")).toContain(`up restarts ${restart}`);
        expect(await reader.paste(up)).toContain(`up has restarted ${restart}`);
        // It needs no GPU, and only the container may claim it.
        const job = JSON.stringify({ work_type: "tournament", config: { target_node: RENTED } });
        const queue = (path: string) => fleet.on("hub-1", `curl -sf 127.0.0.1:8770/work/${path}`);
        await queue(`add -H 'content-type: application/json' -d '${job}'`);
        const isServed = async () => /"attempts": [1-9]/.test(await queue("history"));
        expect(await until(isServed, 5 * MINUTES, 2_000)).toBe(true);
        await expectNoChanges();
        expect(await fleet.leadership(hosts)).toEqual({ leaders: ["hub-1"], granted: true });
      },
      30 * MINUTES,
    );

  if (isSoak)
    it(
      "adds monitors, which report to the dead man's switch",
      async () => {
        const cache = await fillMonitoringCache(silent);
        await giveTemplates(fleet, join(cache, "share"), HUBS);
        symlinkSync(join(cache, "prometheus"), join(fleet.lab.directory.mirror(), "prometheus"));
        const receiver = await Receiver.start(fleet.lab);
        try {
          reader.secrets["p2p:slackWebhook"] = receiver.url("/slack");
          reader.secrets["p2p:watchdogUrl"] = receiver.url("/watchdog");
          await reader.paste(...chapter(4));
          expect(await until(() => receiver.told("/watchdog").length > 0, 10 * MINUTES)).toBe(true);
        } finally {
          receiver.stop();
        }
      },
      30 * MINUTES,
    );

  if (isSoak)
    it(
      "ships a branch and takes it back, with one command each",
      async () => {
        const second = commit("second", "trial");
        reader.replacements["BRANCH"] = "trial";
        // The reader's --yes answers the first question, and this the second.
        reader.replacements["fleet rollback"] = "fleet rollback --write";
        expect([chapter(5).length, chapter(6).length]).toEqual([1, 1]);
        await reader.paste(...chapter(5));
        expect(await commitsOnHosts()).toEqual(hosts.map(() => second));
        await reader.paste(...chapter(6));
        expect(await commitsOnHosts()).toEqual(hosts.map(() => firstCommit));
        await expectNoChanges();
      },
      30 * MINUTES,
    );

  if (isSoak)
    it(
      "leads on to production, where the doctor misses nothing",
      async () => {
        const step = (number: number) => linesOf("docs/start/production.md", `${number}.`);
        const [doctor = ""] = step(7);
        const lacking = async () => {
          const { checks } = JSON.parse((await reader.run(`${doctor} --json`)).stdout) as {
            checks: Check[];
          };
          return checks.flatMap(({ name, status }) => (status === "failed" ? [name] : []));
        };
        expect(await lacking()).toEqual([
          "network",
          "torch",
          "standby",
          "repair",
          "timer",
          "failover",
        ]);

        const {
          apiUrl = "",
          apiToken = "",
          accountId = "",
          zone = "",
        } = fleet.lab.cloudflare() ?? {};
        mkdirSync(join(reader.home, "bucket"));
        Object.assign(reader.replacements, {
          "s3://BUCKET": "file://$HOME/bucket",
          ACCOUNT_ID: accountId,
          "zone example.com": `zone ${zone}`,
        });
        reader.secrets["cloudflare:apiToken"] = apiToken;
        reader.configure(["cloudflare:baseUrl"], apiUrl);
        await reader.paste(...step(1));
        await expectNoChanges();
        await reader.paste(...step(2));

        // The lab's index has no torch.
        writeFileSync(join(folder, "RingRift", "ai-service", "requirements-jobs.txt"), "psutil\n");
        const third = commit("third");
        // This machine's systemd is not the lab's, so one pass stands in for the timer.
        reader.replacements["sudo systemctl enable --now fleet-repair.timer"] = "npx fleet repair";
        await reader.paste(...[3, 4, 5, 6].flatMap(step));
        expect(await commitsOnHosts()).toEqual(hosts.map(() => third));
        expect(await lacking()).toEqual([]);
        await reader.paste(doctor);
        expect(await fleet.leadership(hosts)).toEqual({ leaders: ["hub-1"], granted: true });
      },
      90 * MINUTES,
    );
}
