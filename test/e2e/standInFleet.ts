/**
 * Fifty hosts for the unmodified program: SSH servers in this process that answer as the agent on each host would. They
 * are behind jump hosts on loopback, so that the inventory has realistic addresses, but no other machine is contacted.
 */

import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Server, type ServerChannel, utils } from "ssh2";
import { stringify } from "yaml";
import { makeGoals } from "../../components/fleet/resources/goals";
import { readConfig } from "../../components/fleet/resources/config";
import { loadInventory } from "../../hosts/inventory";
import { projectRoot } from "../../components/projectRoot";
import { pulumiEnv } from "../../lab/fleet/program";
import { run, type RunResult } from "../../lab/fleet/run";
import { type Facts } from "../../components/host/facts";
import { factsInOrder } from "../../lab/simulation/factsInOrder";
import { makeKeys, pinOf } from "../components/ssh/sshServer";
import { NO_SETTINGS } from "../components/noSettings";

export interface Engine {
  readonly name: string;
  /** The command; undefined: the project's launcher with the embedded engine. */
  readonly pulumi: string | undefined;
}

const HOSTS = 50;
/** Hosts behind one jump host are contacted one after the other. */
const GATEWAYS = 10;
const NOT_LINKED: ReadonlySet<string> = new Set([".git", ".cache", "Pulumi.lab.yaml"]);

const hostName = (index: number): string => `gpu-${index + 1}`;

export class StandInFleet {
  /** Hosts whose daemon is down until it is activated. */
  readonly down = new Set<string>();
  readonly #folder = mkdtempSync(join(tmpdir(), "stand-in-fleet-"));
  readonly #operator = makeKeys();
  readonly #hostKey = makeKeys();
  readonly #gateways: Server[] = [];
  #facts: ReadonlyMap<string, Facts> = new Map();

  private constructor(private readonly engine: Engine) {}

  static async start(engine: Engine): Promise<StandInFleet> {
    const fleet = new StandInFleet(engine);
    await fleet.open();
    return fleet;
  }

  async close(): Promise<void> {
    await Promise.all(
      this.#gateways.map((server) => new Promise((resolve) => server.close(resolve))),
    );
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Runs the `fleet` command in the project. */
  fleet(...args: string[]): Promise<RunResult> {
    return this.run([process.execPath, join(projectRoot(), "bin", "fleet.js"), ...args]);
  }

  /** Runs Pulumi directly, for users who do not use the `fleet` command. */
  plainUp(): Promise<RunResult> {
    return this.run([this.pulumi, "up", "--stack", "lab", "--yes", "--skip-preview"]);
  }

  private get pulumi(): string {
    return this.engine.pulumi ?? join(projectRoot(), "lab", "bin", "pulumi");
  }

  private run(argv: readonly string[]): Promise<RunResult> {
    const { pulumi } = this.engine;
    const [own, path] = [join(projectRoot(), "lab", "bin"), process.env["PATH"] ?? ""];
    const engine =
      pulumi === undefined
        ? { PULUMI_ENGINE: "embedded", PATH: `${own}:${path}` }
        : { FLEET_PULUMI: pulumi, PATH: `${dirname(pulumi)}:${path}:${own}` };
    const env = pulumiEnv(this.#folder, "passphrase of a test", { ...process.env, ...engine });
    return run(argv, { cwd: join(this.#folder, "project"), env: { ...env, NO_COLOR: "1" } });
  }

  private async open(): Promise<void> {
    const project = join(this.#folder, "project");
    mkdirSync(project);
    mkdirSync(join(this.#folder, "state"));
    for (const name of readdirSync(projectRoot()))
      if (!NOT_LINKED.has(name)) symlinkSync(join(projectRoot(), name), join(project, name));
    writeFileSync(join(this.#folder, "key"), this.#operator.private, { mode: 0o600 });
    const ports = await Promise.all(
      Array.from({ length: GATEWAYS }, (_, index) => this.listen(`127.5.0.${index + 1}`)),
    );
    const text = stringify(this.inventory(ports));
    const file = join(this.#folder, "hosts.yaml");
    writeFileSync(file, text);
    // Minimal hosts: without our firewall, the watchdog, a copy of the inventory, or the files that withhold providers.
    const config = {
      "p2p:inventory": file,
      "p2p:firewall": "off",
      "p2p:inventoryCopy": "none",
      "p2p:watchdog": "off",
      "p2p:providerAccess": true,
    };
    writeFileSync(join(project, "Pulumi.lab.yaml"), stringify({ config }));
    this.#facts = soundFacts(text);
    await this.run([this.pulumi, "stack", "select", "lab", "--create", "--non-interactive"]);
  }

  private inventory(ports: readonly number[]): object {
    const login = { ssh_key: join(this.#folder, "key"), ssh_host_key: pinOf(this.#hostKey) };
    const hosts = Array.from({ length: HOSTS }, (_, index) => [
      hostName(index),
      {
        ssh_host: `198.51.100.${index + 1}`,
        tailscale_ip: `100.64.0.${index + 1}`,
        ...login,
        ssh_jump: `jump-${(index % GATEWAYS) + 1}`,
        status: "ready",
        p2p_enabled: true,
        ringrift_path: "/srv/ringrift/ai-service",
        ...(index === 0 ? { role: "coordinator" } : {}),
      },
    ]);
    const jumps = ports.map((port, index) => [
      `jump-${index + 1}`,
      { ssh_host: `127.5.0.${index + 1}`, ssh_port: port, ...login, status: "offline" },
    ]);
    return {
      p2p_voters: [0, 1, 2].map(hostName),
      hosts: Object.fromEntries([...hosts, ...jumps]) as object,
    };
  }

  /** A jump host that answers for every host behind it. */
  private async listen(address: string): Promise<number> {
    const server = this.server();
    this.#gateways.push(server);
    await new Promise<void>((resolve) => server.listen(0, address, resolve));
    return (server.address() as AddressInfo).port;
  }

  private server(): Server {
    const allowed = utils.parseKey(this.#operator.public);
    if (allowed instanceof Error) throw allowed;
    return new Server({ hostKeys: [this.#hostKey.private] }, (client) => {
      client.on("error", () => undefined);
      client.on("authentication", (context) => {
        const isAllowed =
          context.method === "publickey" &&
          context.key.data.equals(allowed.getPublicSSH()) &&
          (context.signature === undefined ||
            allowed.verify(context.blob as Buffer, context.signature, context.hashAlgo) === true);
        if (isAllowed) context.accept();
        else context.reject(["publickey"]);
      });
      client.on("tcpip", (accept) => void this.server().injectSocket(accept() as never));
      client.on("session", (accept) => {
        accept().on("exec", (acceptExec, _reject, { command }) =>
          this.answer(acceptExec(), command),
        );
      });
    });
  }

  private answer(channel: ServerChannel, command: string): void {
    let stdin = "";
    channel.on("error", () => undefined);
    channel.on("data", (chunk: Buffer) => (stdin += chunk.toString()));
    // These hosts keep no agent running, so each command comes on a channel of its own.
    if (command.includes(" resident ")) {
      channel.exit(1);
      channel.end();
      return;
    }
    channel.on("end", () => {
      channel.write(`${JSON.stringify(this.reply(command, stdin))}\n`);
      channel.exit(0);
      channel.end();
    });
  }

  private reply(command: string, stdin: string): object {
    const phase = /(facts|stage|prepare|activate)\b(?!.*\b(facts|stage|prepare|activate)\b)/.exec(
      command,
    )?.[1];
    const said = JSON.parse(stdin.trimEnd().split("\n").at(-1) ?? "") as {
      node?: string;
      want?: { node: string };
    };
    const node = said.node ?? said.want?.node ?? "";
    const sound = this.#facts.get(node);
    if (phase === "facts" && sound) {
      if (!this.down.has(node)) return sound;
      const service = sound.service && { ...sound.service, state: "failed", detail: "failed" };
      const lastError = "ModuleNotFoundError: No module named 'psutil'";
      return { ...sound, service, lastError, port: [], health: null, status: null };
    }
    if (phase === "activate") this.down.delete(node);
    return { phase, node, ok: true, steps: phase === "activate" ? ["service restart"] : [] };
  }
}

/** Facts of hosts that need no changes. */
function soundFacts(inventory: string): Map<string, Facts> {
  const { plan } = loadInventory(inventory, "hosts.yaml");
  if (!plan) throw new Error("no plan");
  const config = { ...readConfig(NO_SETTINGS), firewall: null };
  const wishes = makeGoals(plan, { config, inventory: null, token: null, firewall: () => null });
  return new Map(
    wishes.map(({ name, prepare, activate }) => {
      if (prepare.state !== "present" || activate.state !== "present") throw new Error(name);
      return [name, factsInOrder(prepare, activate)];
    }),
  );
}
