/** What runs do about the daemon's clean-up, and about its kills by name. */

import { withoutFatalWords } from "../../components/ringrift/fatalWords";
import { NO_FORWARDERS, SimulatedStack, sourceAt, withoutWaiting } from "./stack";

const HOSTS = ["h1", "h2", "h3", "h4", "h5"];

let stack: SimulatedStack;

withoutWaiting();
beforeEach(() => {
  stack = new SimulatedStack(HOSTS);
  stack.settings = { source: sourceAt(1) };
});

describe("hosts without the data guard", () => {
  const unguarded = () => HOSTS.filter((name) => stack.hosts.host(name).lacksDataGuard);
  /** Voters that share no host with the running ones hold every host. */
  const holdAll = () => (stack.voters = ["h4", "h5"]);

  beforeEach(async () => {
    await stack.up();
    for (const name of HOSTS) stack.hosts.host(name).lacksDataGuard = true;
  });

  it("have drift, and get the guard without a restart, also while they train", async () => {
    stack.hosts.faults.set("h5", "training");
    expect(await stack.pending()).toEqual(HOSTS.map((name) => `${name}-prepare: runs`));
    stack.edit("h5", { p2p_env: { A: "1" } });
    await stack.up();
    expect([unguarded(), stack.hosts.started, stack.states()["h5"]]).toEqual([[], [], "deferred"]);
  });

  it("get it although they are held, but not from a preview", async () => {
    holdAll();
    expect((await stack.preview()).said).toContain("up installs the data guard, although");
    expect(unguarded()).toEqual(HOSTS);
    await stack.up();
    expect(Object.values(stack.states())).toEqual(HOSTS.map(() => "held"));
    expect([unguarded(), stack.hosts.started]).toEqual([[], []]);
  });

  it("are named if they refuse it after its trial", async () => {
    holdAll();
    stack.hosts.moreFacts = () => ({ lacksDataGuard: true });
    expect((await stack.up()).said).toContain("the new guard has failed its trial on the host");
  });

  it("are named if it cannot be written", async () => {
    holdAll();
    stack.hosts.faults.set("h5", "full disk");
    expect((await stack.up()).said).toContain(
      "ai-service/data; it could not be installed: No space",
    );
    expect(unguarded()).toEqual(["h5"]);
  });

  it("stay untouched outside the limit, with a warning", async () => {
    const { said } = await stack.up({ P2P_LIMIT: "h1,h2,h3,h4" });
    expect(said).toContain("can delete all of ai-service/data; run up with this host");
    expect(unguarded()).toEqual(["h5"]);
  });
});

it("says why a self-managed node of 0.5.0 has to be installed again", async () => {
  stack.edit("h5", { p2p_managed: false });
  await stack.up();
  expect((await stack.preview()).said).not.toContain("data guard");
  stack.outputs = { ...stack.outputs, writtenBy: { version: "0.5.0", format: 6 } };
  expect((await stack.up()).said).toContain(
    "until h5 is installed again, the data guard is missing",
  );
});

describe("a word for which the daemon kills", () => {
  const service = (name: string, command: string) =>
    (stack.settings["services"] = { [name]: { command, hosts: "all" } });

  it.each<[string, () => unknown]>([
    [
      `on selfplay-6, the daemon kills itself after 15 minutes, because the host's name puts "selfplay"`,
      () => stack.edit("selfplay-6", {}),
    ],
    [
      'on h4, the daemon kills itself after 15 minutes, because ringrift_path puts "gumbel"',
      () => stack.edit("h4", { ringrift_path: "/gumbel/ai-service" }),
    ],
    [
      "on h5, the daemon kills itself after 15 minutes, because ringrift_path",
      () => stack.edit("h5", { ringrift_path: "/gumbel/ai-service", p2p_managed: false }),
    ],
    [
      "because a voter's or relay's address",
      () => {
        // With forwarders, command lines have only loopback addresses.
        Object.assign(stack.settings, NO_FORWARDERS);
        stack.edit("h2", { p2p_public_host: "selfplay.example.com" });
      },
    ],
    [
      "kills our SSH sessions after 15 minutes, because ssh_user",
      () => stack.edit("h4", { ssh_user: "selfplay" }),
    ],
    [
      'on h1, h2, h3 and 2 more, the daemon kills the service soak after 15 minutes, because p2p:services.soak.command puts "run_self_play"',
      () => service("soak", "python scripts/run_self_play_soak.py"),
    ],
  ])("gets the warning: %s", async (warning, change) => {
    change();
    expect((await stack.preview()).said).toContain(warning);
  });

  it("gets none where it stays out of all command lines", async () => {
    service("selfplay-report", "python report.py");
    stack.settings = { ...stack.settings, ringrift: true, env: { MODE: "gumbel" } };
    stack.edit("h4", { role: "gpu_selfplay" });
    expect((await stack.preview()).said).not.toContain("the daemon kills");
  });

  it("is encoded in the node's name that a drain passes to the copier", () => {
    expect(withoutFatalWords("gumbel-selfplay-1")).toBe("%67umbel-%73elfplay-1");
  });
});
