/**
 * Fifty hosts for the unmodified program: SSH servers in this process, each in front of a simulated host. They
 * are behind jump hosts on loopback, so that the inventory has realistic addresses, but no other machine is contacted.
 */

import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Server, type ServerChannel, utils } from "ssh2";
import { stringify } from "yaml";
import { type ProbeTarget } from "../../components/host/probe/types";
import { type Phase } from "../../components/host/remoteText";
import { projectRoot } from "../../components/shared/projectRoot";
import { pulumiEnv } from "../../lab/fleet/program";
import { run, type RunResult } from "../../lab/fleet/run";
import { factsOf } from "../../lab/simulation/facts";
import { type Answer, SimulatedHost } from "../../lab/simulation/host";
import { SimulatedHosts } from "../../lab/simulation/hosts";
import { makeKeys, pinOf } from "../components/ssh/sshServer";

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
const addressOf = (index: number): string => `198.51.100.${index + 1}`;

export class StandInFleet {
  readonly #world = new SimulatedHosts();
  readonly faults = this.#world.faults;
  readonly #folder = mkdtempSync(join(tmpdir(), "stand-in-fleet-"));
  readonly #operator = makeKeys();
  readonly #hostKey = makeKeys();
  readonly #gateways: Server[] = [];
  readonly #hosts = new Map(
    Array.from({ length: HOSTS }, (_, index) => [
      addressOf(index),
      new SimulatedHost(hostName(index), pinOf(this.#hostKey), this.#world),
    ]),
  );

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
    // Minimal hosts: without forwarders, our firewall, the watchdog, a copy of the inventory, or the files that withhold providers.
    const config = {
      "p2p:inventory": file,
      "p2p:paths": { enabled: false },
      "p2p:firewall": "off",
      "p2p:inventoryCopy": "none",
      "p2p:watchdog": "off",
      "p2p:providerAccess": true,
    };
    writeFileSync(join(project, "Pulumi.lab.yaml"), stringify({ config }));
    await this.run([this.pulumi, "stack", "select", "lab", "--create", "--non-interactive"]);
  }

  private inventory(ports: readonly number[]): object {
    const login = { ssh_key: join(this.#folder, "key"), ssh_host_key: pinOf(this.#hostKey) };
    const hosts = Array.from({ length: HOSTS }, (_, index) => [
      hostName(index),
      {
        ssh_host: addressOf(index),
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

  /** Without a host, this is a jump host, which runs no commands. */
  private server(host?: SimulatedHost): Server {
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
      client.on(
        "tcpip",
        (accept, _reject, { destIP }) =>
          void this.server(this.#hosts.get(destIP)).injectSocket(accept() as never),
      );
      if (!host) return;
      client.on("session", (accept) => {
        accept().on("exec", (acceptExec, _reject, { command }) =>
          this.answer(host, acceptExec(), command),
        );
      });
    });
  }

  private answer(host: SimulatedHost, channel: ServerChannel, command: string): void {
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
      void this.reply(host, command, stdin).then((reply) => {
        channel.write(`${JSON.stringify(reply)}\n`);
        channel.exit(0);
        channel.end();
      });
    });
  }

  private async reply(host: SimulatedHost, command: string, stdin: string): Promise<object> {
    const phase = /(facts|stage|prepare|activate)\b(?!.*\b(facts|stage|prepare|activate)\b)/.exec(
      command,
    )?.[1];
    const request: unknown = JSON.parse(stdin.trimEnd().split("\n").at(-1) ?? "");
    if (phase === "facts") {
      const running = [...this.#hosts.values()].filter((one) => one.answers);
      return factsOf(host, request as ProbeTarget["request"], { running, isNew: false });
    }
    if (phase !== "stage")
      return { phase, node: host.name, ...(await host.run(phase as Phase, request as Answer)) };
    const { digest, contents } = request as { digest: string; contents: Record<string, string> };
    host.agent = digest;
    host.receive(contents);
    return { phase, node: host.name, ok: true, steps: [] };
  }
}
