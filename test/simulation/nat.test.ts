import { type Facts } from "../../components/host/facts";
import { NODES } from "../../components/host/forwarderNames";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

const NAMES = ["h1", "h2", "h3", "w1", "w2"];
const SECRET = "0123456789abcdef".repeat(4);

/** The leader is at home, w1 is a rented container, and the others are public servers. */
function team(relay: unknown): SimulatedStack {
  const stack = new SimulatedStack(NAMES);
  NAMES.forEach((name, index) => stack.edit(name, { tailscale_ip: `100.64.0.${index + 1}` }));
  stack.edit("h1", { ssh_host: "100.64.0.1", p2p_public_host: undefined });
  stack.edit("w1", { is_container: true, nat_blocked: true, p2p_public_host: undefined });
  stack.settings = { identitySecret: SECRET, relay };
  return stack;
}

const openPorts = ({ hosts }: SimulatedStack): string[] =>
  NAMES.flatMap((name) => {
    const port = hosts.host(name).prepared?.firewall?.openPort;
    return port ? `${name}:${port}` : [];
  });

it("gives no warning about the firewall if the tailnet carries a fleet without relays", async () => {
  const stack = team("off");
  expect((await stack.preview()).said).not.toContain("drops");
  stack.edit("w1", { tailscale_ip: undefined });
  expect((await stack.preview()).said).toMatch(/drops direct connections from w1,/);
});

describe("p2p:relay: open", () => {
  it("is the remedy that a preview gives, and changes no daemon", async () => {
    const stack = team("on");
    const { peers } = (await stack.up()).outputs;
    expect(openPorts(stack)).toEqual([]);
    expect((await stack.preview()).said).toMatch(
      /firewall on h2, h3, w2 drops direct and relayed connections from h1, w1, .* run `pulumi config set p2p:relay open`/,
    );
    stack.settings["relay"] = "open";
    const { said } = await stack.preview();
    expect(said).toContain("the relay's port 8779 open to any address");
    expect(said).not.toContain("drops");
    expect((await stack.up()).outputs.peers).toEqual(peers);
    expect([stack.hosts.started, openPorts(stack)]).toEqual([[], ["h2:8779", "h3:8779"]]);
    const relay = ["h2", "h3"];
    expect(JSON.parse(stack.hosts.host("w1").text(NODES) ?? "")).toMatchObject({
      nodes: { h1: { relay }, w1: { relay }, w2: { relay } },
    });
  });

  it("closes the port again when the relay is no longer open", async () => {
    const stack = team({ open: true });
    expect((await stack.preview()).said).toContain("port 8779 open to any address");
    await stack.up();
    Object.assign(stack.settings, { relay: "on" });
    expect((await stack.preview()).said).toContain(
      "by their certificates, run `pulumi config set p2p:relay open`",
    );
    await stack.up();
    expect(openPorts(stack)).toEqual([]);
  });
});

describe("nodes that miss the leader", () => {
  function cut(stack: SimulatedStack, missed: Record<string, number>): void {
    stack.hosts.moreFacts = (name, { paths }): Partial<Facts> => {
      if (!paths || name === "h1") return {};
      const missedSeconds = missed[name] ?? 0;
      const up = name in missed ? [] : ["tailscale"];
      const h1 = { active: "tailscale", up, down: {}, daemon: "up" };
      const absence = { leader: "h1", missedSeconds, heardSecondsAgo: missedSeconds };
      return { paths: { ...paths, watched: { h1 }, absence } };
    };
  }
  const stack = team("open");
  stack.settings["source"] = sourceAt(1);
  beforeAll(() => stack.up());

  it.each<[Record<string, number>, string, string]>([
    [{ h2: 200, h3: 70 }, "red", "the leader h1 is cut off: h2, h3 have had no path to it"],
    [{ h2: 200, w1: 200, w2: 200 }, "yellow", "h2, w1, w2 have had no path to the leader h1"],
    [{ h2: 30, h3: 30 }, "green", ""],
  ])("for %j seconds make the run %s", async (missed, light, reason) => {
    cut(stack, missed);
    for (const { recap } of [await stack.preview(), await stack.up()])
      expect([recap.light, recap.reasons]).toEqual([
        light,
        reason ? [expect.stringContaining(reason)] : [],
      ]);
  });

  it("do not include a voter that cannot be asked", async () => {
    cut(stack, { h2: 200, h3: 200, w1: 200, w2: 200 });
    stack.hosts.faults.set("h3", "no SSH");
    const { said } = await stack.up();
    stack.hosts.faults.clear();
    expect(said).toContain("h2, w1, w2 have had no path to the leader");
  });

  it("hold no rollout back, and are asked again after it", async () => {
    cut(stack, { h2: 200, h3: 200 });
    const whileCut = stack.hosts.moreFacts;
    stack.hosts.moreFacts = (name, facts) =>
      stack.hosts.started.length < NAMES.length ? whileCut(name, facts) : {};
    stack.settings["source"] = sourceAt(2);
    expect((await stack.up()).recap.light).toBe("green");
  });

  it("make the run red if they are all, and the leader is the only voter", async () => {
    const small = team("open");
    small.voters = ["h1"];
    await small.up();
    cut(small, { h2: 90, h3: 90, w1: 90 });
    expect((await small.up()).recap.light).toBe("yellow");
    cut(small, { h2: 90, h3: 90, w1: 90, w2: 90 });
    expect((await small.up()).recap.light).toBe("red");
    for (const name of ["w1", "w2"]) small.hosts.faults.set(name, "off");
    expect((await small.up()).said).not.toContain("is cut off");
  });
});
