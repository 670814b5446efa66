/** A takeover of hosts whose disks are at 80 %, so that the old leader and the team's own loop kill their daemons. */

import { withFlags } from "../../components/fleet/common/overrides";
import { type Facts } from "../../components/host/facts";
import { SUDO_REFUSED } from "../../components/host/sudoPassword";
import { type OldDaemon, withOldDaemons } from "./oldDaemons";
import { NO_FORWARDERS, type SimulatedRun, SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const HOSTS = ["h1", "h2", "h3", "w1"];
const FORWARDERS = { takeover: true };
const KILLED = { oldDaemon: null, port: [], health: null, status: null, succession: null };

let stack: SimulatedStack;
let old: Record<string, OldDaemon>;
let ofLeader: Partial<Facts>;

beforeEach(() => {
  stack = new SimulatedStack(HOSTS);
  stack.settings = { ...NO_FORWARDERS, takeover: true, inventoryCopy: "whole" };
  [old, ofLeader] = [withOldDaemons(stack), {}];
  for (const name of HOSTS) old[name] = { isUnhealthy: true };
  const before = stack.hosts.moreFacts;
  stack.hosts.moreFacts = (name, facts) => ({
    health: facts.health && { ...facts.health, healthy: false },
    ...before(name, facts),
    ...(name === "h1" && ofLeader),
  });
});

const warns = ({ recap }: SimulatedRun) =>
  recap.light !== "green" && recap.conditions?.some(({ code }) => code === "daemons-killed");

describe("a whole up", () => {
  it("takes the leader first, as its preview says", async () => {
    expect((await stack.preview()).said).toContain("so up takes the leader over first");
    expect((await stack.up()).recap.light).toBe("green");
    expect(stack.hosts.started).toEqual(["h1", "w1", "h2", "h3"]);
  });

  it.each<[string, () => unknown, string[]]>([
    ["is the only voter", () => (stack.voters = ["h1"]), ["h1"]],
    ["has no idle worker", () => stack.hosts.faults.set("w1", "training"), ["h1"]],
    ["needs the vote of a daemon with another ID", () => (old.h3 = { id: "ip-3" }), ["h3", "h1"]],
    ["needs the vote of a daemon that is down", () => (old.h3 = { more: KILLED }), ["h3", "h1"]],
    [
      "has just killed the only unhealthy daemon",
      () => {
        const disk = [{ path: "/", freeBytes: 20e9, totalBytes: 100e9 }];
        Object.assign(old, { h1: {}, h2: {}, h3: {}, w1: { more: { ...KILLED, disk } } });
      },
      ["h1"],
    ],
    [
      "hands over to another host",
      () => {
        stack.edit("h1", { role: "backbone" });
        stack.edit("h2", { role: "coordinator" });
      },
      ["h1", "h2"],
    ],
  ])("loses no time with a leader that %s", async (_, change, first) => {
    change();
    await stack.up();
    expect(stack.hosts.started.slice(0, first.length)).toEqual(first);
  });

  it.each([
    ["h1", "training"],
    ["h3", "off"],
  ] as const)("leaves the leader, and is not green, while %s is %s", async (host, fault) => {
    stack.hosts.faults.set(host, fault);
    expect([warns(await stack.preview()), warns(await stack.up())]).toEqual([true, true]);
    expect(stack.hosts.started).not.toContain("h1");
  });

  it("changes no other host after the leader has failed", async () => {
    stack.hosts.faults.set("h1", "bad release");
    expect(warns(await stack.up())).toBe(true);
    expect(stack.hosts.calls.filter((call) => call.endsWith("activate"))).toEqual(["h1 activate"]);
  });

  it("renews the guard of an earlier version without a restart or a warning", async () => {
    await stack.up();
    ofLeader = { killGuard: "outdated" };
    expect((await stack.up()).recap.light).toBe("green");
    expect([stack.hosts.calls.includes("h1 prepare"), stack.hosts.started]).toEqual([true, []]);
  });
});

describe("the printed steps", () => {
  const next = ({ recap }: SimulatedRun) =>
    withFlags(recap.next?.command ?? "").replace(/npx fleet | --stack \S+/g, "");

  it.each([
    ["installer", "install h1 && up --installed h1 --limit h1"],
    [false, "outputs --host h1 --format node"],
  ])("begin with a Mac that runs cannot change, with p2p_managed: %s", async (managed, step) => {
    stack.edit("h1", { p2p_managed: managed, supervisor: "launchd" });
    stack.hosts.run = () =>
      Promise.resolve({ ok: true, milliseconds: 1, stderr: "", stdout: "", code: SUDO_REFUSED });
    expect(next(await stack.preview())).toBe(`up --limit h1 && ${step}`);
    const made = await stack.up({ P2P_LIMIT: "h1" });
    expect([made.recap.light, warns(made), next(made)]).toEqual(["yellow", true, step]);
    expect([stack.hosts.started, "nodeFolders" in made.outputs]).toEqual([[], true]);
    const confirmed = await stack.up({ P2P_LIMIT: "h1", P2P_INSTALLED: "h1" });
    expect([warns(confirmed), next(confirmed)]).toEqual([false, "up --limit w1"]);
    expect(next(await stack.up())).toContain("p2p:paths.enabled true");
  });

  it("begin with a leader whose login fails", async () => {
    stack.hosts.faults.set("h1", "off");
    const run = await stack.preview();
    expect([warns(run), next(run)]).toEqual([true, "up --limit h1"]);
  });
});

describe("the team's own loop", () => {
  const startLoop = (startedAt?: number) =>
    (ofLeader = { ownLoops: [{ kind: "unit", id: "loop.service", variables: {}, startedAt }] });

  it("keeps runs yellow until it is restarted without the logins", async () => {
    startLoop(1000);
    expect((await stack.up()).recap.reasons.join()).toMatch(/loop.py on h1 kills .*: disable it/);
    stack.settings = FORWARDERS;
    const last = await stack.up();
    expect([warns(last), last.said.includes("is complete")]).toEqual([true, false]);
    stack.hosts.faults.set("h1", "off");
    await stack.up();
    stack.hosts.faults.delete("h1");
    stack.settings = { ...FORWARDERS, takeover: false };
    startLoop(1001);
    expect((await stack.up()).recap.reasons.join()).toContain("until you restart it");
    startLoop(5000);
    const { recap, outputs } = await stack.up();
    expect([recap.light, "loopsWithLogins" in outputs]).toEqual(["green", false]);
  });

  it("may be restarted while the last step still waits for another host", async () => {
    startLoop(1000);
    await stack.up();
    stack.settings = FORWARDERS;
    stack.hosts.faults.set("w1", "off");
    expect(warns(await stack.up())).toBe(true);
    startLoop(5000);
    expect(warns(await stack.up())).toBe(false);
  });

  it("is named while the daemon that it has killed does not answer yet", async () => {
    await stack.up();
    const disk = [{ path: "/", freeBytes: 20e9, totalBytes: 100e9 }];
    stack.hosts.moreFacts = (name) =>
      ({ h1: startLoop(1000), w1: { disk, health: null } })[name] ?? {};
    expect((await stack.up()).recap.reasons.join()).toContain("kills the unhealthy daemons of w1");
  });

  it("is also followed after a takeover in one step, until it has stopped", async () => {
    startLoop(1000);
    stack.settings = FORWARDERS;
    expect([warns(await stack.up()), warns(await stack.up())]).toEqual([true, true]);
    startLoop();
    expect((await stack.up()).recap.light).toBe("green");
  });
});
