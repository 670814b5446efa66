/** A fleet of SSH servers in this process. Each answers like a host's agent, and really runs the search for data. */

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type ServerChannel } from "ssh2";
import { stringify } from "yaml";
import { type RepairRecord, RECORDS_FOLDER } from "../../components/features/repair/records";
import { packAgent } from "../../components/host/agent";
import { type Facts } from "../../components/host/facts";
import { type ActivatePresent, type PreparePresent } from "../../components/host/spec";
import { factsInOrder } from "../../lab/simulation/factsInOrder";
import { makeKeys, pinOf, startServer, type TestServer } from "../components/ssh/sshServer";
import { fleet } from "./inProcess";

export const VOTERS = ["v1", "v2", "v3"];
export const NAMES = [...VOTERS, "w1", "w2"];
export const [OLDER, OLD, BAD] = ["a".repeat(40), "b".repeat(40), "c".repeat(40)] as const;

/** A healthy node. v1 leads. */
export function healthy(node: string): Facts {
  const facts = factsInOrder(
    { node, files: [] } as unknown as PreparePresent,
    {
      digest: "d1",
      release: { service: "", files: [], launch: { argv: [], environment: {} }, secrets: {} },
    } as unknown as ActivatePresent,
  );
  const view = { role: node === "v1" ? "leader" : "follower", leaderId: "v1" };
  const alive = NAMES.filter((name) => name !== node);
  return {
    ...facts,
    installedAgent: packAgent().digest,
    health: facts.health && { ...facts.health, ...view },
    status: facts.status && { ...facts.status, ...view, alive },
  };
}

export class MockFleet {
  readonly folder = mkdtempSync(join(tmpdir(), "mock-fleet-"));
  facts: Record<string, Facts> = {};
  /** The phases that ran, as `host phase`, and their requests. */
  calls: string[] = [];
  requests: Record<string, unknown>[] = [];
  /** Hosts on which no command answers. */
  broken = new Set<string>();
  /** The notes of `fleet repair` that every host keeps. */
  notes: RepairRecord[] = [];
  /** Fields of a phase's verdict, other than those of a success. */
  onPhase: (host: string) => Promise<object> | object = () => ({});
  /** Where the gateway forwards to: a host's `address:port` → that of its server here. */
  readonly standIns: Record<string, string> = {};
  private readonly servers: TestServer[] = [];

  /** Runs `fleet` for these hosts, in the test's own process. */
  run(args: readonly string[], env: NodeJS.ProcessEnv = {}): ReturnType<typeof fleet> {
    return fleet(args, "", this.folder, { XDG_CACHE_HOME: this.folder, ...env });
  }

  async start(): Promise<void> {
    const [operator, keys] = [makeKeys(), makeKeys()];
    writeFileSync(join(this.folder, "key"), operator.private, { mode: 0o600 });
    const listen = async (more: object) => {
      const server = await startServer({
        address: "127.0.0.1",
        hostKeys: [keys],
        operator,
        ...more,
      });
      this.servers.push(server);
      return server.port;
    };
    const login = {
      ssh_key: join(this.folder, "key"),
      ssh_host_key: pinOf(keys),
      ssh_user: "root",
    };
    const { standIns } = this;
    const hosts: Record<string, object> = {};
    for (const [index, name] of NAMES.entries()) {
      const run = (channel: ServerChannel, command: string) => this.serve(name, channel, command);
      standIns[`192.0.2.${index + 1}:22`] = `127.0.0.1:${await listen({ run })}`;
      hosts[name] = {
        ...login,
        ssh_host: `192.0.2.${index + 1}`,
        ssh_jump: "gateway",
        tailscale_ip: `100.64.0.${index + 1}`,
        p2p_enabled: true,
        ringrift_path: this.service(name),
        supervisor: "systemd",
        ...(name === "v1" ? { role: "coordinator" } : {}),
        ...(name === "w2" ? { p2p_port: 8780 } : {}),
      };
    }
    // The inventory rejects loopback addresses, so the hosts are reached through a gateway.
    const port = await listen({ forwards: true, standIns });
    hosts["gateway"] = { ...login, ssh_host: "127.0.0.1", ssh_port: port, p2p_enabled: false };
    const write = (name: string, value: object) =>
      writeFileSync(join(this.folder, name), stringify(value, { aliasDuplicateObjects: false }));
    write("distributed_hosts.yaml", { p2p_voters: VOTERS, hosts });
    write("Pulumi.prod.yaml", {
      config: { "p2p:source": { repository: "/srv/r.git", commit: BAD } },
    });
  }

  reset(): void {
    this.facts = Object.fromEntries(NAMES.map((name) => [name, healthy(name)]));
    this.calls = [];
    this.requests = [];
    this.broken.clear();
    this.notes = [];
    this.onPhase = () => ({});
    for (const name of NAMES) {
      rmSync(this.service(name), { recursive: true, force: true });
      mkdirSync(this.service(name), { recursive: true });
    }
  }

  change(host: string, changes: Partial<Facts>): void {
    this.facts[host] = { ...(this.facts[host] as Facts), ...changes };
  }

  service(host: string): string {
    return join(this.folder, host, "ai-service");
  }

  write(host: string, path: string, content: string): void {
    const file = join(this.service(host), path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content);
  }

  async close(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.close()));
    rmSync(this.folder, { recursive: true });
  }

  serve(host: string, channel: ServerChannel, command: string): void {
    let stdin = "";
    channel.on("data", (chunk: Buffer) => (stdin += chunk.toString()));
    channel.on("end", () => {
      void this.reply(host, command, stdin).then((output) => {
        channel.write(output);
        channel.exit(0);
        channel.end();
      });
    });
  }

  /** Like the agent, it finds no service if it is asked about the wrong supervisor. */
  private probe(host: string, input: string): Facts {
    const facts = this.facts[host] as Facts;
    const { manager } = JSON.parse(input) as { manager: string };
    const isRight = manager === (facts.init === "none" ? "own" : facts.init);
    return isRight ? facts : { ...facts, service: null, health: null, status: null };
  }

  private async reply(host: string, command: string, input: string): Promise<string> {
    if (this.broken.has(host)) return "";
    if (command.endsWith(" -IB -"))
      return execFileSync("python3", ["-IB", "-"], { input }).toString();
    if (/" facts\b/.test(command)) return `${JSON.stringify(this.probe(host, input))}\n`;
    if (command.includes(`cat ${RECORDS_FOLDER}/`))
      return [...this.notes.map((note) => JSON.stringify(note)), "notes-done\n"].join("\n");
    if (command.includes("copier.py accept"))
      return this.facts[host]?.transfers.loss ? `accepted: ${host}\n` : "error: no loss\n";
    const phase = /start\.sh (\w+)/.exec(command)?.[1] ?? "stage";
    this.calls.push(`${host} ${phase}`);
    if (phase === "stage") return `${JSON.stringify({ phase, ok: true })}\n`;
    const request = JSON.parse(input) as Record<string, unknown>;
    this.requests.push(request);
    if (phase === "drain") {
      const forwarder = this.facts[host]?.paths ? "enforcing" : "absent";
      const drain = { since: "2026-01-02T03:04:05Z", operator: "ada", forwarder } as const;
      this.change(host, { drain: request["action"] === "begin" ? drain : null });
    }
    return `${JSON.stringify({ phase, ok: true, ...(await this.onPhase(host)) })}\n`;
  }
}
