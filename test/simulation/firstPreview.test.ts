/** What a new user's first previews say, and that `up` keeps to it. test/payload/agent/test_refusals.py has the refusals. */

import { recapOf, screensOf } from "../components/fleet/plan/screens";
import { OwnTailnet } from "./ownTailnet";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

const NO_VENV = { step: "venv", text: "/v/bin/python does not exist; remove venv_activate" };
const screenOf = async (stack: SimulatedStack) =>
  screensOf(await recapOf(stack, "preview")).terminal;

describe("a fleet without a network service", () => {
  let stack: SimulatedStack;
  const refuse = (...refusals: (typeof NO_VENV)[]) =>
    (stack.hosts.moreFacts = (name) => (name === "w1" ? { refusals } : {}));
  beforeEach(() => {
    stack = new SimulatedStack(["h1", "w1", "w2"], ["h1"]);
    stack.settings = { source: sourceAt(1) };
  });

  it("gets its warnings and one line with one command while no host is trusted", async () => {
    for (const name of ["h1", "w1", "w2"]) stack.edit(name, { ssh_host_key: undefined });
    expect(await screenOf(stack)).toMatch(
      /^Warnings:\n.*p2p_voters.*\nFleet: red \(3 untrusted hosts\)\. To record the SSH keys: npx fleet trust --all\n$/,
    );
  });

  it("gets the same line if its leader is a Mac, and the whole recap if the policy tolerates all", async () => {
    for (const name of ["h1", "w1", "w2"]) stack.edit(name, { ssh_host_key: undefined });
    stack.edit("h1", { p2p_managed: "installer", supervisor: "launchd" });
    expect((await screenOf(stack)).match(/^Fleet: .*\n$|^Voters/m)?.[0]).toContain("trust --all");
    stack.settings["policy"] = { maxUnreachable: "100%" };
    expect(await screenOf(stack)).toContain("\nVoters: ");
  });

  it("does not call an untrusted host unreachable, or its fleet unchanged", async () => {
    await stack.up();
    stack.edit("w3", { ssh_host_key: undefined });
    expect(await screenOf(stack)).toContain("1 of 3 workers is untrusted");
    await stack.up();
    expect(await screenOf(stack)).toMatch(/^Plan: no changes, but 1 host could not be probed/);
  });

  it("holds a new host that prepare would refuse, in the preview and in up", async () => {
    refuse(NO_VENV);
    const screen = await screenOf(stack);
    expect(screen).toContain("First installations:\n  h1, w2:\n    install\n");
    expect(screen).not.toContain("Restarts");
    expect(screen).toMatch(new RegExp(`Fleet: red[^]*held +1 w1\\s+${NO_VENV.text}`));
    await stack.up();
    expect(stack.states()).toEqual({ h1: "healthy", w1: "held", w2: "healthy" });
    expect(stack.hosts.calls.filter((call) => call.startsWith("w1"))).toEqual([]);
    refuse();
    expect((await stack.up()).recap.light).toBe("green");
  });

  it("foretells the refusal of a running host, but only if prepare has work there", async () => {
    await stack.up();
    refuse(NO_VENV);
    expect(await screenOf(stack)).toContain("Fleet: green");
    stack.settings["source"] = sourceAt(2);
    expect(await screenOf(stack)).toMatch(/failed +1 w1\s+prepare: would fail: \/v\/bin\/python/);
  });
});

describe("a fleet with a tailnet", () => {
  let tailnet: OwnTailnet;
  beforeEach(async () => {
    tailnet = await new OwnTailnet().start();
    for (const name of ["h2", "h3"]) {
      tailnet.devices.delete(name);
      tailnet.stack.edit(name, { tailscale_ip: undefined });
    }
    tailnet.manage();
    tailnet.stack.settings["source"] = sourceAt(1);
  });
  afterEach(() => tailnet.close());

  it("shows the rules that come and go, and the tags", async () => {
    const screen = await screenOf(tailnet.stack);
    expect(screen).toContain("come (+)\n    - everybody → everybody: all ports\n");
    expect(screen).toMatch(/^ {4}\+ tag:lambda-nodes, .* → .*: tcp:8779$/m);
    expect(screen).toMatch(/^ {2}new tailnet tags: tag:lambda-nodes, /m);
    expect(screen).toContain("h2, h3: joins the tailnet as tag:lambda-nodes, tag:p2p-voters\n");
  });

  it("does not try to join after a failed prepare, and remembers the one cause", async () => {
    const { stack } = tailnet;
    stack.hosts.faults.set("h3", "no fetch");
    await tailnet.up();
    expect(stack.hosts.calls).toContain("h2 join");
    expect(stack.hosts.calls).not.toContain("h3 join");
    expect(stack.outputs.hosts?.["h3"]?.detail).toMatch(/^prepare: source: [^;]*$/);
    expect(await screenOf(stack)).toMatch(
      /Fleet: yellow \(the last up failed on h3[^]*h3: up repeats its prepare, which failed last time/,
    );
  });
});
