/** A tailnet that the team has set up by hand, for simulated hosts. test/e2e/teamTailnet.test.ts has the real tailscaled. */

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { parse } from "jsonc-parser";
import { type Facts } from "../../components/host/facts";
import { type SimulatedRun, SimulatedStack } from "./stack";

export const OWNER = "operator@example.com";
export const LAPTOP = "100.100.0.99";
export const DEFAULT_POLICY = '{"grants": [{"src": ["*"], "dst": ["*"], "ip": ["*"]}]}';

const deviceAt = (name: string, address: string) => ({
  id: `n-${name}`,
  nodeId: `n-${name}`,
  name: `${name}.example.ts.net`,
  hostname: name,
  user: OWNER,
  os: "linux",
  addresses: [address],
  tags: [] as readonly string[],
  sshEnabled: false,
  blocksIncomingConnections: false,
  enabledRoutes: [] as string[],
});

type Device = ReturnType<typeof deviceAt>;

/** h1 leads, and only the tailnet reaches it. h2 and h3 are servers, and c4 is a rented container without a proxy. */
export class OwnTailnet {
  readonly stack = new SimulatedStack(["h1", "h2", "h3", "c4"]);
  policy = DEFAULT_POLICY;
  /** The tailnet's settings in the admin console. */
  settings = {};
  readonly devices = new Map([["laptop", deviceAt("laptop", LAPTOP)]]);
  /** Changes what a host reports. */
  readonly reports: Record<string, (facts: Facts) => Partial<Facts>> = {};

  private readonly server = createServer((request, reply) => {
    const path = request.url?.replace(/\?.*/, "").split("/").at(-1) ?? "";
    if (request.method === "DELETE")
      for (const [name, { id }] of this.devices) if (id === path) this.devices.delete(name);
    const answers: Record<string, object> = {
      devices: { devices: [...this.devices.values()] },
      settings: this.settings,
    };
    request
      .resume()
      .on("end", () =>
        reply.end(path === "acl" ? this.policy : JSON.stringify(answers[path] ?? {})),
      );
  });

  async start(): Promise<this> {
    const { stack } = this;
    await once(this.server.listen(0, "127.0.0.1"), "listening");
    for (const name of Object.keys(stack.entries)) {
      const address = `100.100.0.${name.slice(1)}`;
      this.devices.set(name, deviceAt(`box-${name}`, address));
      stack.edit(name, { tailscale_ip: address, provider: "lambda" });
    }
    stack.edit("h1", { ssh_host: "100.100.0.1", p2p_public_host: undefined, provider: "local" });
    stack.edit("c4", { provider: "vast", is_container: true, p2p_public_host: undefined });
    stack.settings = {
      takeover: true,
      "tailscale:baseUrl": `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`,
      "tailscale:apiKey": "key",
    };
    stack.hosts.redeem = () => Promise.resolve(undefined);
    stack.hosts.moreFacts = (name, facts) => {
      const own = this.factsOf(name);
      return { ...own, ...this.reports[name]?.({ ...facts, ...own }) };
    };
    return this;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  device(name: string): Device {
    const device = this.devices.get(name);
    if (!device) throw new Error(`${name} has no device`);
    return device;
  }

  /** Turns `p2p:tailnet` on. */
  manage(more: object = {}): void {
    this.stack.settings["tailnet"] = {
      version: "1.102.2",
      sha256: { x86_64: "0".repeat(64) },
      ...more,
    };
  }

  /** Makes a run, and applies its policy and its logins to the tailnet. */
  async up(variables: Record<string, string> = {}): Promise<SimulatedRun> {
    const { hosts } = this.stack;
    const run = await this.stack.up(variables);
    const acl = run.registered.find(({ type }) => type.endsWith(":Acl"));
    if (acl) this.policy = String(acl.inputs["acl"]);
    for (const [name, device] of this.devices) {
      const spec = hosts.calls.includes(`${name} join`) ? hosts.host(name).device?.spec : undefined;
      if (spec && spec.ownLogin !== "keep") device.tags = spec.tags;
      if (spec && !spec.keepsName)
        Object.assign(device, { hostname: spec.hostname, name: `${spec.hostname}.example.ts.net` });
    }
    return run;
  }

  grants(): { src: string[]; dst: string[]; ip: string[] }[] {
    return (parse(this.policy) as { grants: [] }).grants;
  }

  tagged(): string[] {
    return [...this.devices].flatMap(([name, { tags }]) => (tags.length > 0 ? name : []));
  }

  private factsOf(host: string): Partial<Facts> {
    const device = this.devices.get(host);
    if (!device) return {};
    const { nodeId, name, hostname, addresses, tags } = device;
    const userspace = host.startsWith("c");
    const isPublic = String(this.stack.entries[host]?.["ssh_host"]).startsWith("192.");
    return {
      tun: !userspace,
      ownTailscaled: { userspace, socks: null },
      sshSession: { tailnetPeer: isPublic ? null : LAPTOP, port: 22 },
      tailnet: {
        ours: false,
        joined: false,
        loggedIn: false,
        backend: "Running",
        version: "1.80.0",
        nodeId,
        name,
        hostname,
        addresses,
        tags: [...tags],
        keyExpiry: null,
        tun: !userspace,
        online: true,
        loginServer: null,
        acceptDns: true,
        health: [],
        error: null,
      },
    };
  }
}
