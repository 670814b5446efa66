/** The machines and the repository of a reader of docs/start/tutorial.md, who has the installed package and the real CLI. */

import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { RINGRIFT_PACKAGES } from "../../components/ringrift/packages";
import { projectRoot } from "../../components/shared/projectRoot";
import { fillMonitoringCache } from "../../lab/fleet/monitoringCache";
import { MIRROR } from "../../lab/fleet/network";
import { silent } from "../../lab/fleet/progress";
import { TAILNET_URL } from "../../lab/fleet/tailnet";
import { LabFleet } from "./labFleet";
import { giveTemplates } from "./monitoringLab";
import { linesOf, Reader } from "./reader";
import { Receiver } from "./receiver";

export const HUBS = ["hub-1", "hub-2", "hub-3"];
export const RENTED = "vast-4711003";
const CODE = "/root/ringrift/ai-service";

/** The lab's index has no torch, so the hosts claim to have the packages that `fleet init` lists. */
const AS_AN_IMAGE = `python3 - <<'END'
import importlib.metadata, pathlib, site
have = {one.name.lower().replace("-", "_") for one in importlib.metadata.distributions()}
for name in ${JSON.stringify(RINGRIFT_PACKAGES.map((line) => /^[\w-]+/.exec(line)?.[0]))}:
    key = name.lower().replace("-", "_")
    if key not in have:
        folder = pathlib.Path(site.getsitepackages()[0], key + "-2.9.dist-info")
        folder.mkdir(parents=True)
        (folder / "METADATA").write_text(f"Metadata-Version: 2.1\\nName: {name}\\nVersion: 2.9\\n")
END`;

/** Boots machines; the last octet of their addresses counts from 11. */
function boot(folder: string, names: readonly string[], hasServices: boolean): Promise<LabFleet> {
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

export const chapter = (number: number): string[] =>
  linesOf("docs/start/tutorial.md", `${number}.`);

export class Tutorial {
  /** These are set by `start`. */
  folder!: string;
  fleet!: LabFleet;
  reader!: Reader;
  firstCommit!: string;

  /** @param hasServices gives the lab a tailnet and Cloudflare */
  constructor(
    private readonly hosts: readonly string[],
    private readonly hasServices = false,
  ) {}

  /** @param installation a folder in which the package is installed */
  async start(installation: string): Promise<void> {
    this.folder = mkdtempSync(join(tmpdir(), "tutorial-"));
    this.fleet = await boot(this.folder, this.hosts, this.hasServices);
    this.reader = new Reader(this.fleet.lab, join(this.folder, "home"), installation);
    const { folder, fleet, reader, hosts } = this;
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
    this.firstCommit = this.commit("first");
    symlinkSync(
      join(folder, "RingRift", ".git"),
      join(fleet.lab.directory.mirror(), "RingRift.git"),
    );
    reader.replacements["https://HOST/RingRift.git"] = `${MIRROR.replace(/\/$/, "")}/RingRift.git`;
    for (const name of hosts) await fleet.on(name, `rm -rf ~/ringrift\n${AS_AN_IMAGE}`);
  }

  /** Points the reader's project at the lab's mirror and tailnet. */
  useTailnet(): void {
    const { fleet, reader } = this;
    reader.configure(["p2p:mirror"], MIRROR);
    reader.configure(["p2p:packageIndex"], new URL("/simple/", MIRROR).href);
    reader.configure(["p2p:tailnet"], { loginServer: TAILNET_URL });
    reader.environment["TAILSCALE_BASE_URL"] = TAILNET_URL;
    reader.secrets["tailscale:apiKey"] = fleet.lab.tailnet()?.apiKey ?? "";
  }

  /** Points the reader's project at the lab's Cloudflare account. */
  useCloudflare(): void {
    const { fleet, reader } = this;
    const { apiUrl = "", apiToken = "", accountId = "", zone = "" } = fleet.lab.cloudflare() ?? {};
    reader.replacements["ACCOUNT_ID"] = accountId;
    reader.replacements["zone example.com"] = `zone ${zone}`;
    reader.secrets["cloudflare:apiToken"] = apiToken;
    reader.configure(["cloudflare:baseUrl"], apiUrl);
  }

  /** Serves the monitors' programs, and gives the reader the URLs of a receiver, which the caller has to stop. */
  async useMonitors(): Promise<Receiver> {
    const { fleet, reader } = this;
    const cache = await fillMonitoringCache(silent);
    await giveTemplates(fleet, join(cache, "share"), HUBS);
    symlinkSync(join(cache, "prometheus"), join(fleet.lab.directory.mirror(), "prometheus"));
    const receiver = await Receiver.start(fleet.lab);
    reader.secrets["p2p:slackWebhook"] = receiver.url("/slack");
    reader.secrets["p2p:watchdogUrl"] = receiver.url("/watchdog");
    return receiver;
  }

  async down(): Promise<void> {
    await (this.fleet as LabFleet | undefined)?.lab.down();
    rmSync(this.folder, { recursive: true });
  }

  /** Commits the working folder, which the lab's file server serves. */
  commit(message: string, branch = "main"): string {
    const cwd = join(this.folder, "RingRift");
    const git = (...args: string[]) =>
      execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@example.org", ...args], {
        cwd,
        encoding: "utf8",
      }).trim();
    git("init", "--quiet", "--initial-branch=main");
    writeFileSync(join(cwd, "ai-service", "version.txt"), message);
    git("add", "--all", "--force");
    if (branch !== "main") git("switch", "--quiet", "--create", branch);
    git("commit", "--quiet", "-m", message);
    git("switch", "--quiet", "main");
    git("update-server-info");
    return git("rev-parse", branch);
  }

  commitsOnHosts(): Promise<string[]> {
    return Promise.all(
      this.hosts.map((name) =>
        this.fleet.on(
          name,
          `git -C ${name === RENTED ? "/workspace" : "~"}/ringrift rev-parse HEAD`,
        ),
      ),
    );
  }
}
