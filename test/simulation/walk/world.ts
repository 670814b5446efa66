/** Holds everything that a walk changes: machines, fleets with their stacks, one tailnet and one Cloudflare account. */

import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LAB_ACCOUNT_ID, LAB_ZONE } from "../../../lab/cloudflare/names";
import { type Entry } from "../../../lab/simulation/inventory";
import { SimulatedStack } from "../stack";
import { API_TOKEN, Cloudflare } from "./cloudflare";
import { type State } from "./engine";
import { type Caller, Machine } from "./machine";
import { Tailnet } from "./tailnet";

export type Service = "tailnet" | "tunnels";

/** The name of prod's second stack. Every other stack has the name of its fleet. */
export const SHARD = "shard";

const sha256 = { x86_64: "0".repeat(64) };

/** An inventory with its settings, and the machines that its entries mean or have meant. */
export class Fleet extends SimulatedStack {
  readonly machines = new Map<string, Machine>();

  constructor(
    readonly name: string,
    leader: string,
  ) {
    super([], [leader]);
    this.leader = leader;
    this.hosts.moreFacts = (host, facts) => this.machines.get(host)?.facts(facts) ?? {};
  }

  hasLeft(host: string): boolean {
    return /^(undefined|retired|terminated)$/.test(String(this.entries[host]?.["status"]));
  }

  /** Lets the next command find each machine, with its present disk, at its entry's address. */
  connect(): void {
    for (const [name, { ssh_host }] of Object.entries(this.entries)) {
      const { host } = this.machines.get(name) as Machine;
      this.hosts["machines"].set(`${String(ssh_host)}:22`, host);
    }
    this.hosts.beginRun();
  }
}

export class World {
  readonly folder = mkdtempSync(join(tmpdir(), "walk-"));
  readonly machines: Machine[] = [];
  readonly tailnet = new Tailnet();
  readonly cloudflare = new Cloudflare(this.machines);
  readonly fleets = new Map<string, Fleet>();
  readonly states = new Map<string, State>();
  /** The command that is running. Requests that match `failing` are refused. */
  caller: (Caller & { readonly failing?: Pick<RegExp, "test"> }) | undefined;

  private readonly server = createServer((request, reply) => {
    const line = `${request.method} ${request.url}`;
    const isChange = !/^GET|validate$/.test(line);
    if (this.caller?.failing?.test(line)) reply.writeHead(503, { "retry-after": "0" }).end("{}");
    else if (isChange && this.caller?.mayChange() === false) reply.writeHead(400).end("{}");
    else if (line.includes("/api/v2/")) this.tailnet.listener(request, reply);
    else this.cloudflare.server.emit("request", request, reply);
  });

  constructor(readonly services: readonly Service[]) {}

  async start(): Promise<void> {
    // On a busy machine, an idle connection could otherwise be closed just as a client uses it again.
    this.server.keepAliveTimeout = 0;
    await once(this.server.listen(0, "127.0.0.1"), "listening");
  }

  close(): void {
    this.server.close().closeAllConnections();
    rmSync(this.folder, { recursive: true });
  }

  get prod(): Fleet {
    return this.fleetOf("prod");
  }

  get credentials(): Record<string, string> {
    const url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
    return {
      "tailscale:baseUrl": url,
      "tailscale:apiKey": "key",
      "cloudflare:baseUrl": `${url}/client/v4`,
      "cloudflare:apiToken": API_TOKEN,
    };
  }

  fleetOf(stack: string): Fleet {
    return this.fleets.get(stack === SHARD ? "prod" : stack) as Fleet;
  }

  /** Adds a fleet without hosts. All fleets have the same secrets, as if their settings had been copied. */
  addFleet(name: string, leader: string): Fleet {
    const fleet = new Fleet(name, leader);
    this.fleets.set(name, fleet);
    this.states.set(name, new Map());
    return fleet;
  }

  turnServicesOn({ settings }: Fleet): void {
    if (this.services.includes("tailnet"))
      settings["tailnet"] = { version: "1.102.2", sha256, policy: { existing: "adopt" } };
    if (!this.services.includes("tunnels")) return;
    const cloudflared = { version: "2026.8.2", sha256 };
    settings["cloudflare"] = { accountId: LAB_ACCOUNT_ID, zone: LAB_ZONE, cloudflared };
    settings["cloudflareSecret"] = "c".repeat(40);
  }

  /** Adds a machine and its entry. Names that begin with `c` are rented containers behind NAT. */
  addHost(fleet: Fleet, name: string, entry: Entry): Machine {
    const machine = new Machine(name, this.tailnet, () => this.caller as Caller);
    const number = this.machines.push(machine);
    fleet.machines.set(name, machine);
    fleet.edit(name, {
      ssh_host: `192.0.2.${number}`,
      p2p_public_host: machine.isRental ? undefined : `198.51.100.${number}`,
      is_container: machine.isRental || undefined,
      ...entry,
    });
    return machine;
  }
}
