/** What a takeover does about old daemons that the others hear, and that no run can replace. */

import { type OldDaemon, withOldDaemons } from "./oldDaemons";
import { NO_FORWARDERS, SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const FORWARDERS = { takeover: true };
const HELD = "the forwarders would cut off the old daemon of";

let stack: SimulatedStack;
let old: Record<string, OldDaemon>;

const changes = () => stack.hosts.calls.filter((call) => /prepare|activate/.test(call));

/** Lets every daemon list this node as alive, whatever runs. */
function listEverywhere(id: string): void {
  const { moreFacts } = stack.hosts;
  stack.hosts.moreFacts = (name, facts) => {
    const { status, ...rest } = moreFacts(name, facts);
    return { ...rest, status: status ? { ...status, alive: [...status.alive, id] } : null };
  };
}

beforeEach(() => {
  stack = new SimulatedStack(["h1", "w1", "laptop"], ["h1"]);
  stack.edit("laptop", { ssh_host: "localhost", role: "coordinator" });
  stack.settings = { ...NO_FORWARDERS, takeover: true, inventoryCopy: "whole" };
  old = withOldDaemons(stack);
});

it("names a laptop's daemon in the preview, and waits with the forwarders until it is stopped", async () => {
  stack.voters = ["h1", "w1", "laptop"];
  const { said, recap } = await stack.preview();
  expect(said).toMatch(
    /old daemon of laptop, which runs skip.* over SSH.* laptop out of p2p_voters/,
  );
  expect(recap.conditions?.map(({ code }) => code)).toContain("old-daemon-left");
  stack.voters = ["h1"];
  expect((await stack.up()).said).toContain("The next step is held");
  expect(stack.hosts.calls.filter((call) => call.startsWith("laptop"))).toEqual([]);
  stack.settings = FORWARDERS;
  expect((await stack.up()).said).toContain(`${HELD} laptop.`);
  expect(changes()).toEqual([]);
  stack.hosts.faults.set("laptop", "off");
  // Daemons that have just started would not have heard it yet.
  const { moreFacts } = stack.hosts;
  stack.hosts.moreFacts = (name, facts) => ({
    ...moreFacts(name, facts),
    health: facts.health && { ...facts.health, uptimeSeconds: 20 },
  });
  expect((await stack.preview()).said).toContain(`${HELD} laptop.`);
  stack.hosts.moreFacts = moreFacts;
  const last = await stack.up();
  expect(last.recap.light).toBe("green");
  expect(last.said).toMatch(/takeover is complete\..*no node hears the old daemon of laptop/);
  expect(last.outputs).not.toHaveProperty("heardDaemons");
});

it("cuts it off when asked, and names it for as long as it is heard, but no guest", async () => {
  await stack.up();
  // Otherwise, the new worker below would ask for a restart of the only voter.
  stack.settings = { ...FORWARDERS, onboarding: "manual" };
  const { said } = await stack.up({ P2P_ALLOW_CUT_OFF: "true" });
  expect(said).toContain("complete, except for the old daemon of laptop.");
  listEverywhere("laptop");
  listEverywhere("vast-7");
  stack.edit("w2", {});
  await stack.up();
  expect(changes()).toContain("w2 activate");
  const later = (await stack.preview()).said;
  expect(later).toContain("hear the old daemon of laptop, which runs skip");
  expect(later).not.toContain("old daemon of vast-7");
});

it("goes on once the laptop is a member whose installation is confirmed", async () => {
  stack.edit("laptop", { p2p_managed: false, role: "backbone" });
  expect((await stack.up()).said).toContain("old daemon of laptop, unless its folder");
  await stack.up({ P2P_INSTALLED: "laptop" });
  stack.settings = FORWARDERS;
  await stack.up({ P2P_LIMIT: "w1" });
  expect((await stack.up()).said).toContain("the takeover still waits for laptop");
  expect(changes()).toContain("h1 activate");
});

it.each<[string, string, () => void]>([
  ["is switched off", "laptop", () => stack.edit("laptop", { p2p_enabled: false })],
  ["has a longer ID", "laptop", () => (old["laptop"] = { id: "Laptop.local" })],
  ["has another ID", "mbp.local", () => (old["laptop"] = { id: "mbp.local" })],
  [
    "is unreachable",
    "laptop, w1",
    () => {
      stack.hosts.faults.set("w1", "off");
      listEverywhere("w1");
    },
  ],
])("also waits for a host that %s", async (_, names, arrange) => {
  arrange();
  stack.settings = FORWARDERS;
  expect((await stack.up()).said).toMatch(new RegExp(`cut off the old daemons? of ${names}\\.`));
  expect(changes()).toEqual([]);
});

it("waits neither for a retired host, nor for the former ID of a daemon that it has replaced", async () => {
  stack.edit("laptop", { status: "terminated" });
  old["w1"] = { id: "ip-7" };
  await stack.up();
  listEverywhere("ip-7");
  stack.settings = FORWARDERS;
  expect((await stack.up()).said).toContain("complete, except for the old daemon of laptop.");
});
