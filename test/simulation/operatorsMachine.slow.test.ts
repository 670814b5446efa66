/** What a run says if the operator's state is behind the fleet, or their network is gone. */

import { parse } from "yaml";
import { type Facts } from "../../components/host/facts";
import { NO_FORWARDERS, SimulatedStack, sourceAt, withoutWaiting } from "./stack";

const HOSTS = ["h1", "h2", "h3", "h4"];
const LEAVES = /h5:? leaves the fleet, because the inventory lacks it/;

let stack: SimulatedStack;

/** Reports a host's list of nodes, or else its peers that its copy of the inventory has. */
function listedOn(name: string, { files, status }: Facts): Partial<Facts> {
  const namesIn = (file: string, key: string) => {
    const text = stack.hosts
      .host(name)
      .text(Object.keys(files).find((one) => one.endsWith(file)) ?? "");
    return text ? Object.keys((parse(text) as Record<string, object>)[key] ?? {}) : undefined;
  };
  const peers = namesIn("hosts.yaml", "hosts")?.filter((one) => status?.alive.includes(one));
  return { listedNodes: namesIn("nodes.json", "nodes") ?? peers };
}

async function install(settings: object): Promise<void> {
  stack = new SimulatedStack(HOSTS);
  stack.hosts.moreFacts = listedOn;
  stack.settings = { source: sourceAt(1), ...settings };
  await stack.up();
}

withoutWaiting();

describe("a node that only the hosts list", () => {
  it.each([
    ["an outdated state", {}, true],
    ["a new state", {}, false],
    ["a new state and no forwarders", NO_FORWARDERS, false],
  ])("is named as dropped with %s, until it is gone", async (_, settings, hasState) => {
    await install(settings);
    const outputs = hasState ? stack.outputs : {};
    stack.edit("h5", {});
    await stack.up();
    delete stack.entries["h5"];
    stack.outputs = outputs;
    expect((await stack.preview()).said).toMatch(LEAVES);
    expect((await stack.up()).said).toContain("dropped from the inventory, but not stopped: h5;");
    expect((await stack.preview()).said).not.toContain("h5");
  });

  it("is not named again for a worker that has missed its removal", async () => {
    await install({});
    stack.edit("h5", {});
    await stack.up();
    delete stack.entries["h5"];
    stack.hosts.faults.set("h4", "off");
    await stack.up();
    stack.hosts.faults.clear();
    expect((await stack.preview()).said).not.toMatch(LEAVES);
    expect((await stack.preview({ P2P_LIMIT: "h4" })).said).not.toMatch(LEAVES);
  });
});

describe("a run that loses its network", () => {
  const cutOff = (hosts = HOSTS) => hosts.forEach((name) => stack.hosts.faults.set(name, "no SSH"));

  it.each(["probe", "stage", "runPhase"] as const)("suspects it first, at %s", async (step) => {
    await install({});
    stack.settings["source"] = sourceAt(2);
    for (const name of HOSTS) stack.hosts.host(name).agent = null;
    const original = stack.hosts[step];
    stack.hosts[step] = (...given: unknown[]) => {
      cutOff();
      return Reflect.apply(original, stack.hosts, given) as never;
    };
    const { said, recap } = await stack.up();
    expect(said).toContain("Fleet: red (no host answers, so check this machine's network and VPN");
    expect(said).toContain("Voters: unknown: no host could be asked Leader: unknown");
    expect(said).toMatch(/Codes: .*no-contact/);
    expect(recap.voters).not.toHaveProperty("alive");
  });

  it("is not assumed while one host answers", async () => {
    await install({});
    cutOff(HOSTS.slice(0, 3));
    expect((await stack.up()).said).not.toContain("this machine's");
  });
});
