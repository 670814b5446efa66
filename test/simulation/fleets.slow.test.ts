/** Two stacks in one tailnet, and previews with less access. test/e2e/staging.soak.test.ts has the real engine and APIs. */

import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type FleetOutputs } from "../../components/fleet/run/outputs";
import { SimulatedHosts } from "../../lab/simulation/hosts";
import { DEFAULT_POLICY } from "./ownTailnet";
import { type SimulatedRun, SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const TAILNET = { version: "1.102.2", sha256: { x86_64: "a".repeat(64) } };
let policy: string;
let devices: Map<string, object>;
const server = createServer((request, reply) => {
  const path = request.url?.replace(/\?.*/, "").split("/").at(-1) ?? "";
  if (request.method === "DELETE") devices.delete(path);
  const answer = path === "devices" ? { devices: [...devices.values()] } : {};
  request.resume().on("end", () => reply.end(path === "acl" ? policy : JSON.stringify(answer)));
});
beforeAll(() => once(server.listen(0, "127.0.0.1"), "listening"));
afterAll(() => void server.close());

function stackOf(
  providers: Record<string, string>,
  settings = {},
  hosts?: SimulatedHosts,
): SimulatedStack {
  const stack = new SimulatedStack(Object.keys(providers), ["h1"], hosts);
  for (const [name, provider] of Object.entries(providers)) stack.edit(name, { provider });
  const net = devices.size;
  if (!hosts) stack.hosts.addressOf = (name) => `100.64.${net}.${name.slice(1)}`;
  stack.hosts.redeem = () => Promise.resolve(undefined);
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  stack.settings = {
    tailnet: TAILNET,
    "tailscale:baseUrl": url,
    "tailscale:apiKey": "key",
    ...settings,
  };
  return stack;
}

/** Runs `up`, and does what Tailscale's provider and control server would. */
async function up(stack: SimulatedStack, variables = {}): Promise<SimulatedRun> {
  const run = await stack.up(variables);
  policy = String(
    run.registered.find(({ type }) => type.endsWith(":Acl"))?.inputs["acl"] ?? policy,
  );
  for (const call of stack.hosts.calls.filter((one) => one.includes("join"))) {
    const { spec, address } = stack.hosts.host(/[hw]\d/.exec(call)?.[0] ?? "").device ?? {};
    const id = `n${spec?.hostname}`;
    devices.set(id, {
      ...spec,
      id,
      nodeId: id,
      name: `${spec?.hostname}.lab.ts.net`,
      addresses: [address],
      connectedToControl: true,
    });
  }
  return run;
}

const PROD = { h1: "hetzner", w2: "lambda" };
let prod: SimulatedStack;
beforeEach(async () => {
  [policy, devices] = [DEFAULT_POLICY, new Map()];
  prod = stackOf(PROD);
  await up(prod);
});

describe("a fleet with an ID", () => {
  it("has its own tags and devices, and leaves nothing to do for the other one", async () => {
    const { tailnet } = prod.outputs;
    const staging = stackOf({ h1: "hetzner" }, { fleetId: "staging" });
    expect((await up(staging)).recap.light).toBe("green");
    expect(devices.get("nstaging-h1")).toMatchObject({
      tags: ["tag:staging-hetzner-nodes", "tag:staging-p2p-voters"],
    });
    expect(policy).toContain("// p2p-fleet[staging]: every node reaches");
    await up(staging);
    staging.settings["state"] = "absent";
    await up(staging);
    const shared = policy;
    expect([...devices.keys()].sort()).toEqual(["nh1", "nw2"]);
    expect(await prod.pending()).toEqual([]);
    await up(prod);
    expect([policy, prod.outputs["tailnet"]]).toEqual([shared, tailnet]);
  });

  it("keeps its entries when the other one writes its base policy", async () => {
    const folder = mkdtempSync(join(tmpdir(), "fleets-"));
    const base = join(folder, "policy.hujson");
    writeFileSync(base, '{"grants": [], "hosts": {"printer": "192.0.2.9"}}');
    await up(stackOf({ h1: "vultr" }, { fleetId: "staging" }));
    const linesOfStaging = () =>
      policy
        .split("\n")
        .filter((line) => line.includes("staging"))
        .map((line) => line.trim())
        .sort();
    const before = linesOfStaging();
    prod.settings["tailnet"] = { ...TAILNET, policy: { base } };
    await up(prod);
    rmSync(folder, { recursive: true });
    expect([policy.includes("printer"), linesOfStaging()]).toEqual([true, before]);
  });

  it("ignores a copy of the settings that hold for the whole tailnet", async () => {
    const tailnet = {
      ...TAILNET,
      dns: {},
      policy: { base: "unread.hujson", existing: "overwrite" },
    };
    const { recap, said, registered } = await up(
      stackOf({ h1: "vultr" }, { fleetId: "staging", tailnet }),
    );
    expect(said).toMatch(/policy.base is ignored.*dns is ignored/);
    expect([recap.light, registered.some(({ type }) => /Dns/.test(type))]).toEqual([
      "green",
      false,
    ]);
  });

  it("has its own root of certificates, also with a copy of the secret", async () => {
    const settings = { identitySecret: "i".repeat(40) };
    const first = await stackOf({ h1: "vultr" }, { ...settings, fleetId: "one" }).up();
    const second = await stackOf({ h1: "vultr" }, { ...settings, fleetId: "two" }).up();
    const roots = [first, second].flatMap(
      ({ outputs }) => (outputs as FleetOutputs).identity?.roots,
    );
    expect(new Set(roots).size).toBe(2);
  });

  it.each(["present", "absent"])("holds the other one's hosts with p2p:state %s", async (state) => {
    const { said } = await up(stackOf(PROD, { fleetId: "staging", state }, prod.hosts));
    expect(said).toMatch(/belongs to the fleet without a p2p:fleetId.*P2P_CLAIM_HOSTS=true/);
    expect([prod.hosts.calls.filter((call) => !call.includes("probe")), devices.size]).toEqual([
      [],
      2,
    ]);
    expect(await prod.pending()).toEqual([]);
  });

  it("takes a host with the override, and then cannot change its ID", async () => {
    const staging = stackOf({ h1: "hetzner" }, { fleetId: "staging" }, prod.hosts);
    await up(staging, { P2P_CLAIM_HOSTS: "true" });
    expect((await prod.preview()).said).toContain("it belongs to the fleet staging");
    staging.settings["fleetId"] = "test";
    await expect(staging.preview()).rejects.toThrow("this stack runs the fleet staging");
  });

  it("is no shelter for a retired host that claims to belong to it", async () => {
    prod.hosts.moreFacts = (name) => (name === "w2" ? { fleetId: "staging" } : {});
    prod.edit("w2", { status: "retired" });
    const { recap } = await up(prod, { P2P_CLAIM_HOSTS: "true" });
    expect([...devices.keys()]).toEqual(["nh1"]);
    expect([recap.light, prod.hosts.host("w2").active?.state]).toEqual(["green", "present"]);
  });
});

describe("the first run of a stack with the same ID", () => {
  it.each([
    [{ h1: "hetzner" }, /held.*would take access from .*w2.*p2p:fleetId/],
    [PROD, /held.*would share its tags with the running voters h1/],
  ])("is held for the other machines %j", async (hosts, message) => {
    const copy = stackOf(hosts);
    await expect(copy.up()).rejects.toThrow(message);
    expect(copy.registered).toEqual([]);
    expect((await copy.up({ P2P_ALLOW_CUT_OFF: "true" })).recap.light).toBe("green");
  });

  it("goes ahead for the same machines, as after a lost state", async () => {
    const again = stackOf(PROD, {}, prod.hosts);
    again.edit("w2", { status: "retired" });
    expect((await up(again)).recap.light).toBe("green");
  });
});

describe("a preview with less access", () => {
  it("does not call hosts unreachable that it has not asked", async () => {
    prod.edit("w3", { p2p_managed: false });
    prod.settings["probe"] = "off";
    const { recap, said } = await prod.preview();
    expect([recap.light, recap.debts]).toEqual(["yellow", []]);
    expect(new Set(recap.groups.map(({ kind }) => kind))).toEqual(new Set(["unchecked"]));
    expect(said).not.toMatch(/unreachable|no changes/);
    expect((await prod.up()).recap.light).toBe("red");
  });

  it("says what it has left out without credentials", async () => {
    const stack = new SimulatedStack(["h1"], ["h1"], new SimulatedHosts());
    const cloudflared = { ...TAILNET, version: "2026.8.2" };
    const cloudflare = { accountId: "a".repeat(32), zone: "example.com", cloudflared };
    stack.settings = { tailnet: TAILNET, cloudflare, cloudflareSecret: "c".repeat(40) };
    stack.hosts.faults.set("h1", "off");
    expect((await stack.preview()).said).toMatch(
      /Plan: 2 parts not checked. Left out of this plan: the tailnet's auth keys, policy, devices: there are no credentials.* tunnels, DNS names and Access: there is no API token/,
    );
  });
});
