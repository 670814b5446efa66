/** A run on some hosts takes nothing from the others. test/e2e/partialRuns.test.ts does the same with tunnels. */

import { engineEnvironment } from "../../components/fleet/common/engineCommand";
import { NODES } from "../../components/host/forwarderNames";
import { fingerprintOf } from "../../lab/simulation/facts";
import { NO_FORWARDERS, SimulatedStack, sourceAt, withoutWaiting } from "./stack";

const HOSTS = ["h1", "h2", "h3", "h4", "h5"];
const secret = (digit: number): string => `${digit}f3c`.repeat(4) + "0123456789abcdef".repeat(3);
const IDENTITY = { paths: { enabled: true }, identitySecret: secret(1) };

let stack: SimulatedStack;

async function install(settings: object): Promise<void> {
  stack = new SimulatedStack(HOSTS);
  stack.settings = { source: sourceAt(1), ...settings };
  expect((await stack.up()).recap.light).toBe("green");
}

/** Whether the leader's list has the certificate that the host has. */
function isAdmitted(name: string, fingerprint = fingerprintOf(stack.hosts.host(name))): boolean {
  const { nodes } = JSON.parse(stack.hosts.host("h1").text(NODES) ?? "") as {
    nodes: Record<string, { fingerprint: string }>;
  };
  return nodes[name]?.fingerprint === fingerprint;
}

withoutWaiting();

/** The three ways to leave out h5. They end in the same limit, so each change is tried with one of them. */
const LIMIT = { P2P_LIMIT: "h1,h2,h3,h4" };
const EXCLUDE = engineEnvironment(["up", "--exclude", "**::h5-*"]);
const TARGET = engineEnvironment(["up", ...[1, 2, 3, 4].map((one) => `-t**::h${one}-*`)]);

describe("a run that leaves out h5", () => {
  it.each([
    ["retired", () => stack.edit("h5", { status: "retired" }), EXCLUDE],
    ["dropped from the inventory", () => delete stack.entries["h5"], LIMIT],
    ["to get a new key", () => stack.edit("h5", { p2p_key_generation: 2 }), TARGET],
  ])("keeps its certificate and its firewall rule if it is %s", async (_, change, withoutH5) => {
    await install({ ...IDENTITY, firewall: { enabled: true } });
    const before = fingerprintOf(stack.hosts.host("h5"));
    change();
    stack.edit("h4", { p2p_env: { A: "1" } });
    for (const restarted of [["h4"], []]) {
      const { recap, said } = await stack.up(withoutH5);
      expect([recap.light, stack.hosts.started]).toEqual(["yellow", restarted]);
      expect(said).toContain("leaves out h5: the certificates of h5 are not revoked yet");
      expect(isAdmitted("h5", before)).toBe(true);
      expect(stack.hosts.host("h1").prepared?.firewall?.ipv4.join()).toContain("198.51.100.5");
    }
    expect((await stack.up()).said).not.toContain("complete run");
    expect(isAdmitted("h5", before)).toBe(false);
    expect(await stack.pending()).toEqual([]);
  });

  it.each([
    ["the nodes' certificates change", IDENTITY, { identitySecret: secret(2) }, LIMIT],
    ["the forwarders are turned off", IDENTITY, { paths: { enabled: false } }, EXCLUDE],
    [
      "switch their cluster token together",
      { ...NO_FORWARDERS, clusterToken: "first-token" },
      { requireAuth: true },
      TARGET,
    ],
  ])("changes no host while %s", async (text, before, after, withoutH5) => {
    await install(before);
    Object.assign(stack.settings, after);
    const { recap, said } = await stack.up(withoutH5);
    expect([recap.light, stack.hosts.calls]).toEqual(["yellow", []]);
    expect(said).toContain(`${text}; no host is changed until then`);
    await stack.up();
    expect(await stack.pending()).toEqual([]);
  });
});

it("revokes a retired host that the run includes", async () => {
  await install(IDENTITY);
  const before = fingerprintOf(stack.hosts.host("h5"));
  stack.edit("h5", { status: "retired" });
  expect((await stack.up({ P2P_LIMIT: "h1,h5" })).said).toContain("revoked certificates: h5");
  expect(isAdmitted("h5", before)).toBe(false);
});
