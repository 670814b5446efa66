/** A typing error that replaces what the last `up` applied must not take it from running hosts. */

import { comparePlans } from "../../components/features/declared/compare";
import { declare } from "../../components/program/declare";
import { loadInventory } from "../../hosts/inventory";
import { sourcesOf } from "./diffClaims";
import { SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

let stack: SimulatedStack;
beforeEach(() => {
  stack = new SimulatedStack(["h1", "h2", "h3", "w1", "w2"]);
});

it.each([
  ["a misspelt key", { p2p_env: undefined, p2p_evn: { A: "1" } }],
  ["an invalid value", { p2p_env: "A=1" }],
])("holds only the host with %s, in every run", async (_, typo) => {
  stack.edit("w1", { p2p_env: { A: "1" } });
  await stack.up();
  stack.edit("w1", typo);
  stack.edit("w2", { p2p_env: { B: "1" } });
  await stack.up();
  expect(stack.hosts.started).toEqual(["w2"]);
  const { said } = await stack.up();
  expect([stack.hosts.started, stack.states()["w1"]]).toEqual([[], "held"]);
  expect(said).toMatch(/Next:.*Fix w1: .*\.yaml:\d+:\d+ hosts\.w1\.p2p_e/);
  stack.edit("w1", { p2p_env: undefined, p2p_evn: undefined });
  expect([(await stack.up()).recap.light, stack.hosts.started]).toEqual(["green", ["w1"]]);
});

it("names a run on all hosts if a change of the whole fleet waits for the held one", async () => {
  stack.edit("w1", { p2p_env: { A: "1" } });
  await stack.up();
  stack.edit("w1", { p2p_env: "A=1" });
  stack.settings["identitySecret"] = "b".repeat(64);
  expect((await stack.up()).said).toMatch(/Next:.*Fix w1.*all hosts\. To make them: pulumi up/);
});

it("only warns of keys that have replaced nothing", async () => {
  stack.edit("w1", { p2p_env: "theirs" });
  await stack.up();
  stack.edit("w2", { p2p_evn: { A: "1" }, owner: "ml" });
  expect((await stack.up()).recap.light).toBe("green");
});

it.each([
  [{ p2p_manged: false }, "refused"],
  [{ p2p_managed: "flase" }, "refused"],
  [{ managed: false }, "deploy"],
  [{ p2p_managed: "ansible" }, "deploy"],
])("plans a new host with %j as %s", (entry, action) => {
  stack.edit("w1", entry);
  expect(loadInventory(stack.inventoryText(), "").plan?.hosts.get("w1")?.action).toBe(action);
});

describe("an unknown word in p2p_managed", () => {
  it("holds a host that has never been installed, and no other, until it is corrected", async () => {
    stack.edit("w2", { p2p_managed: "never" });
    await stack.up();
    const { said } = await stack.up();
    const healthy = { h1: "healthy", h2: "healthy", h3: "healthy", w1: "healthy" };
    expect(stack.states()).toEqual({ ...healthy, w2: "held" });
    expect(stack.hosts.host("w2").prepared).toBeFalsy();
    expect(said).toMatch(/Next:.*Fix w2: .*\.yaml:\d+:\d+ hosts\.w2\.p2p_managed/);
    stack.edit("w2", { p2p_managed: true });
    expect([(await stack.up()).recap.light, stack.hosts.started]).toEqual(["green", ["w2"]]);
  });

  it("holds every new host that has it from one anchor", async () => {
    const shared = { p2p_managed: "ansible" };
    for (const name of ["w1", "w2"]) stack.edit(name, { "<<": shared });
    expect(stack.inventoryText()).toMatch(/<<: \*/);
    await stack.up();
    expect(stack.states()).toMatchObject({ h1: "healthy", w1: "held", w2: "held" });
  });

  it("is only a warning for an installed host", async () => {
    await stack.up();
    stack.edit("w2", { p2p_managed: "never", p2p_env: { A: "1" } });
    expect([(await stack.up()).recap.light, stack.hosts.started]).toEqual(["green", ["w2"]]);
  });
});

describe("a name in a setting that matches no host", () => {
  const service = (hosts: unknown) => ({ services: { sync: { command: "sync-games", hosts } } });

  it.each([
    [service("leader"), service("leeder"), 'p2p:services.sync.hosts: "leeder"'],
    [{ standby: "h2" }, { standby: "h22" }, 'p2p:standby: "h22"'],
    [{ firewall: { hosts: { w1: "off" } } }, { firewall: { hosts: { wl: "off" } } }, '"wl"'],
  ])("is refused if it has replaced one that did: %j", async (before, after, text) => {
    Object.assign(stack.settings, before);
    await stack.up();
    Object.assign(stack.settings, after);
    await expect(stack.up()).rejects.toThrow(`${text} matches no host, and has replaced`);
    expect(stack.hosts.calls).toEqual([]);
  });

  it("is not assumed of a setting that has been encrypted", async () => {
    stack.settings["standby"] = "h2";
    await stack.up();
    stack.encrypted = ["standby"];
    expect((await stack.up()).recap.light).toBe("green");
  });

  it("may be added, or outlast its host", async () => {
    Object.assign(stack.settings, service(["w1", "w2"]));
    await stack.up();
    Object.assign(stack.settings, service(["w1", "w2", "gpu-*"]));
    delete stack.entries["w2"];
    expect((await stack.up()).recap.light).toBe("green");
  });
});

it("names the hosts that leave and enter the peer list, in the plan and in fleet diff", async () => {
  await stack.up();
  const before = await declare(sourcesOf(stack));
  stack.voters = ["h1", "h2", "w1"];
  const { entries } = comparePlans(before, await declare(sourcesOf(stack), before));
  const change = entries.find(({ name }) => name === "peer list");
  expect([change?.text, change?.isDetail]).toEqual(["-h3 +w1", undefined]);
  expect((await stack.preview()).said).toContain("peer list: -h3 +w1");
});
