import { NODES } from "../../components/host/forwarderNames";
import { type SimulatedRun, SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const NATS = {
  open: true,
  kind: "nats",
  nats: { version: "2.10.0", sha256: { x86_64: "c".repeat(64) } },
};

/** The leader h1 and the container w1 are behind NAT, so that the relays h2 and h3 are their only path. */
async function relayed(settings: object = {}): Promise<SimulatedStack> {
  const stack = new SimulatedStack(["h1", "h2", "h3", "w1", "w2"]);
  stack.edit("h1", { p2p_public_host: undefined, ssh_host: "192.168.1.5" });
  stack.edit("w1", { p2p_public_host: undefined, is_container: true, nat_blocked: true });
  const secrets = { identitySecret: "a".repeat(64), relaySecret: "b".repeat(64) };
  stack.settings = { ...secrets, relay: "open", ...settings };
  expect((await stack.up()).recap.light).toBe("green");
  return stack;
}

const isHeld = ({ recap }: SimulatedRun): boolean =>
  recap.conditions?.some(({ code }) => code === "network-cut-off") === true;
const set = (settings: object) => (stack: SimulatedStack) =>
  Object.assign(stack.settings, settings);

describe("a change that takes the last path", () => {
  let stack: SimulatedStack;
  let original: Pick<SimulatedStack, "settings" | "entries">;
  beforeAll(async () => {
    stack = await relayed();
    original = { settings: stack.settings, entries: stack.entries };
  });

  it.each<[string, string, (stack: SimulatedStack) => unknown]>([
    ["a broker on the relays", "p2p:relay", set({ relay: NATS })],
    ["a closed relay", "p2p:relay", set({ relay: "on" })],
    ["no relay", "p2p:relay", set({ relay: "off" })],
    [
      "hosts that refuse to relay",
      "the inventory's relays or methods",
      () => ["h2", "h3", "w2"].map((name) => stack.edit(name, { relay_capable: false })),
    ],
  ])("by %s is held, and leaves the relay as it is", async (_, what, change) => {
    Object.assign(stack, { settings: { ...original.settings }, entries: { ...original.entries } });
    const relay = stack.hosts.host("h2");
    const installed = () => [relay.text(NODES), relay.prepared?.firewall, relay.prepared?.services];
    const before = installed();
    change(stack);
    const { recap, said } = await stack.up();
    expect(said).toContain(`the change of ${what} is held`);
    expect([recap.light, stack.hosts.started, installed()]).toEqual(["red", [], before]);
  });
});

it("revokes access while a change is held, and applies it with --allow-cut-off", async () => {
  const stack = await relayed({ firewall: { allow: ["203.0.113.9"] } });
  const relay = stack.hosts.host("h2");
  const listed = () => (JSON.parse(relay.text(NODES) ?? "") as { nodes: object }).nodes;
  set({ relay: NATS, firewall: "on" })(stack);
  stack.edit("w2", { status: "retired" });
  stack.edit("w1", { p2p_key_generation: 2 });
  expect(isHeld(await stack.up())).toBe(true);
  expect(listed()).not.toHaveProperty("w2");
  expect(listed()).toHaveProperty("w1.keyGeneration", 2);
  expect(relay.prepared?.firewall?.ipv4).not.toContain("203.0.113.9");
  expect(relay.prepared?.firewall?.openPort).toBe(8779);

  expect((await stack.up({ P2P_ALLOW_CUT_OFF: "true" })).said).toContain("our firewall would drop");
  expect(relay.prepared?.services.map(({ name }) => name).join()).toContain("nats");
  expect(isHeld(await stack.preview())).toBe(false);
  set({ relay: "open" })(stack);
  expect(isHeld(await stack.preview())).toBe(false);
});

it("lets a broker in without a firewall, but neither on some hosts alone, nor the firewall afterwards", async () => {
  const stack = await relayed({ firewall: "off" });
  set({ relay: NATS })(stack);
  expect(isHeld(await stack.preview({ P2P_LIMIT: "h2,h3" }))).toBe(true);
  expect(isHeld(await stack.up())).toBe(false);
  set({ firewall: "on" })(stack);
  expect((await stack.preview()).said).toContain("the change of p2p:firewall is held");
  set({ relay: "off" })(stack);
  delete stack.settings["relaySecret"];
  await expect(stack.up()).rejects.toThrow(
    /former p2p:relaySecret.*no host was retired.*Set that secret again/,
  );
});

it("holds a second partial run that takes the other relay of hosts that were left out twice", async () => {
  const stack = await relayed({ firewall: "off" });
  const limit = { P2P_LIMIT: "h2,h3,w2" };
  stack.edit("h2", { relay_capable: false });
  for (const name of ["h3", "w2"]) stack.edit(name, { relay_capable: true });
  expect(isHeld(await stack.up(limit))).toBe(false);
  stack.edit("h3", { relay_capable: false });
  expect(isHeld(await stack.up(limit))).toBe(true);
  expect(isHeld(await stack.up())).toBe(false);
  expect(stack.outputs["network"]).not.toHaveProperty("earlier");
});

it("names dropped paths in the first up after 0.8.0", async () => {
  const stack = await relayed();
  stack.outputs = { ...stack.outputs, network: undefined };
  set({ relay: "on" })(stack);
  expect((await stack.up()).said).toMatch(/our firewall on .* drops/);
  expect((await stack.up()).said).not.toMatch(/our firewall on .* drops/);
});

it("lets the firewall in once its list has the container's address", async () => {
  const stack = new SimulatedStack(["h1", "w1"], ["h1"]);
  stack.edit("w1", { is_container: true, ssh_host: "203.0.113.9", p2p_public_host: undefined });
  stack.settings = { firewall: "off" };
  await stack.up();
  set({ firewall: { allow: ["198.51.100.0/24", "2001:db8::1"] } })(stack);
  expect(isHeld(await stack.preview())).toBe(true);
  set({ firewall: { allow: ["203.0.113.0/24"] } })(stack);
  expect(isHeld(await stack.preview())).toBe(false);
});

describe("a relay that does not answer", () => {
  /** The container w1 has no path but its relays, and h4 is switched off. */
  async function withRelays(...relays: string[]) {
    const stack = new SimulatedStack(["h1", "h2", "h3", "h4", "h5", "w1"]);
    stack.edit("w1", { p2p_public_host: undefined, is_container: true, nat_blocked: true });
    stack.settings = { identitySecret: "a".repeat(64), relay: "open" };
    const moveTo = (...names: string[]) => {
      for (const name of ["h2", "h4", "h5"])
        stack.edit(name, { relay_capable: names.includes(name) });
      return stack.up();
    };
    await moveTo(...relays);
    stack.hosts.faults.set("h4", "off");
    const list = (): unknown => JSON.parse(stack.hosts.host("w1").text(NODES) ?? "");
    return { stack, moveTo, list };
  }

  it("replaces a working one only once it is back", async () => {
    const { stack, moveTo, list } = await withRelays("h2");
    expect((await moveTo("h4")).said).toMatch(
      /is held, .* \(this run cannot reach h4, which would/,
    );
    expect(list()).toHaveProperty("nodes.w1.relay", ["h2"]);
    stack.hosts.faults.clear();
    expect((await stack.up()).recap.light).toBe("green");
    expect(list()).toHaveProperty("nodes.w1.relay", ["h4"]);
  });

  it.each([
    [["h2", "h4"], ["h4"], true],
    [["h2"], ["h4", "h5"], false],
    [["h4"], ["h5"], false],
  ])("holds a move from %j to %j: %s", async (before, after, expected) => {
    const { moveTo } = await withRelays(...before);
    expect(isHeld(await moveTo(...after))).toBe(expected);
  });
});
