/** What a run refuses, holds and repeats, on simulated hosts. */

import { TOKEN_MISSING } from "../../components/fleet/converge/fleetToken";
import { clusterTokenPath } from "../../components/host/names";
import { requiredToken } from "../../components/host/render";
import { hostKeyOf } from "../../lab/simulation/inventory";
import { NO_FORWARDERS, SimulatedStack, sourceAt, withoutWaiting } from "./stack";

const HOSTS = ["h1", "h2", "h3", "h4", "h5"];

let stack: SimulatedStack;
const started = (): string[] => [...stack.hosts.started].sort();
const changeEveryHost = (): void => void (stack.settings["env"] = { STEP: String(Math.random()) });

async function install(settings: object = {}, hosts = HOSTS): Promise<void> {
  stack = new SimulatedStack(hosts);
  stack.settings = { source: sourceAt(1), policy: { maxUnreachable: "50%" }, ...settings };
  expect((await stack.up()).recap.light).toBe("green");
}

withoutWaiting();

describe("a voter that does not listen yet behind its forwarder, while no vote is spare", () => {
  /** Only the run's first probe finds h2 like this. It is up by the time of its turn. */
  const probedWith = (error: string): void => {
    let isFirst = true;
    stack.hosts.moreFacts = (name, { health }) => {
      if (name !== "h2" || !health || !isFirst) return {};
      isFirst = false;
      const port = [{ pid: 9, ours: true, name: "pid 9 (forwarder)" }];
      return { port, status: null, health: { ...health, status: 0, nodeId: null, error } };
    };
  };
  const REFUSED = "[Errno 111] Connection refused";

  beforeEach(async () => {
    await install();
    stack.hosts.faults.set("h3", "off");
  });

  it("is neither held nor restarted if it comes up by itself", async () => {
    probedWith(REFUSED);
    const { recap, said } = await stack.up();
    expect(said).not.toContain("held:");
    expect(recap.light).not.toBe("red");
    expect(started()).toEqual([]);
  });

  it("is held if its new settings need a restart, because it may vote by then", async () => {
    probedWith(REFUSED);
    stack.edit("h2", { p2p_env: { A: "1" } });
    expect((await stack.up()).said).toContain("held: restarting voter h2 would leave 1 of 2");
    expect(started()).toEqual([]);
  });

  it("differs from one that listens and answers late, which is held", async () => {
    probedWith("timed out");
    expect((await stack.up()).said).toContain("held: restarting voter h2 would leave 1 of 2");
  });
});

describe("a run", () => {
  beforeEach(() => install({ clusterToken: "planted-token" }));

  it("sends no secret and no change to a host without a pinned key", async () => {
    stack.edit("h6", { ssh_host_key: undefined });
    expect((await stack.up()).said).toContain("untrusted: no ssh_host_key is pinned");
    expect(stack.states()["h6"]).toBe("untrusted");
    expect(stack.hosts.calls.filter((call) => call.startsWith("h6"))).toEqual([]);
  });

  it("leaves out only the host whose key has changed, and names it", async () => {
    stack.edit("h5", { ssh_host_key: hostKeyOf("another host") });
    changeEveryHost();
    expect((await stack.up()).said).toMatch(/h5 .*the host key has changed/);
    expect(started()).toEqual(["h1", "h2", "h3", "h4"]);
  });

  it("holds voters whose restart would break the quorum, names the votes, and can be overridden", async () => {
    stack.hosts.faults.set("h3", "off");
    stack.edit("h1", { p2p_env: { A: "1" } });
    stack.edit("h2", { p2p_env: { A: "1" } });
    expect((await stack.preview()).said).toMatch(
      /Fleet: red .*2 of 3 are alive, and none may fail/,
    );
    const held = await stack.up();
    expect(held.recap.light).toBe("red");
    expect(held.said).toContain(
      "held: restarting voter h1 would leave 1 of 2 votes that the quorum needs (alive: h1, h2); P2P_ALLOW_QUORUM_LOSS=true overrides this for one run",
    );
    expect(started()).toEqual([]);
    expect((await stack.up({ P2P_ALLOW_QUORUM_LOSS: "true" })).said).toContain(
      "allowed by p2p:allowQuorumLoss: restarting voter h1 would leave 1 of 2 votes",
    );
    expect(started()).toEqual(["h1", "h2"]);
  });

  it("starts a fleet in which every daemon is stopped", async () => {
    for (const host of HOSTS) stack.hosts.faults.set(host, "stopped");
    expect((await stack.up()).said).not.toContain("held:");
    expect(started()).toEqual(HOSTS);
    expect(await stack.pending()).toEqual([]);
  });

  it("names the commit that a failed one was rolled back to, and no release ID", async () => {
    for (const host of HOSTS) stack.hosts.faults.set(host, "bad release");
    changeEveryHost();
    expect((await stack.up()).said).toContain("rolled back to its previous release, which is");
    stack.settings["source"] = { ...sourceAt(1), commit: "b".repeat(40) };
    expect((await stack.up()).said).toContain("rolled back to commit aaaaaaa, which is healthy");
  });

  it("rolls back a bad release on the canary, and holds all other hosts", async () => {
    for (const host of HOSTS) stack.hosts.faults.set(host, "bad release");
    changeEveryHost();
    const { recap, said } = await stack.up();
    expect([recap.light, started()]).toEqual(["red", ["h4"]]);
    expect(said).toContain("held: canary h4 failed");
    expect(stack.hosts.host("h4").answers).toBe(true);
  });

  it("takes another canary in place of a host whose disk is full", async () => {
    stack.hosts.faults.set("h4", "full disk");
    stack.settings["source"] = sourceAt(2);
    const { recap, said } = await stack.up();
    expect([recap.light, started()]).toEqual(["yellow", ["h1", "h2", "h3", "h5"]]);
    expect(said).toMatch(/h4 .*No space left on device/);
  });

  it("fails only the host whose session is lost, if the policy allows one", async () => {
    stack.settings["policy"] = { maxFailed: 1 };
    stack.hosts.faults.set("h5", "lost session");
    changeEveryHost();
    await stack.up();
    expect(stack.states()).toMatchObject({ h1: "healthy", h4: "healthy", h5: "failed" });
    expect(await stack.pending()).toEqual([]);
  });

  it("does not restart a host whose new firewall rules keep the controller out", async () => {
    stack.hosts.faults.set("h5", "locked out");
    stack.settings["firewall"] = { allow: ["203.0.113.0/24"] };
    changeEveryHost();
    expect((await stack.up()).said).toContain("the host reverts firewall");
    expect(started()).not.toContain("h5");
  });
});

describe("the cluster token", () => {
  const VOTERS = HOSTS.slice(0, 3);
  const each = <T>(value: T): T[] => VOTERS.map(() => value);
  /** The token that each daemon requires. */
  const required = () =>
    VOTERS.map((name) => {
      const host = stack.hosts.host(name);
      const digest = host.active && requiredToken(host.active.release);
      return digest ? host.text(clusterTokenPath(digest))?.trim() : null;
    });
  const held = () =>
    VOTERS.map((name) =>
      stack.hosts
        .host(name)
        .secrets.flatMap(({ path, content }) => (path.includes("cluster") ? [content.trim()] : []))
        .join(),
    );

  it("is on every host before it is required, and is turned on and off in waves", async () => {
    await install({ clusterToken: "first-token", requireAuth: false }, VOTERS);
    expect([held(), required()]).toEqual([each("first-token"), each(null)]);
    for (const requireAuth of [true, false]) {
      stack.settings["requireAuth"] = requireAuth;
      expect((await stack.up()).said).not.toContain("at once");
      expect(stack.hosts.started).toEqual(["h2", "h3", "h1"]);
      expect(required()).toEqual(each(requireAuth ? "first-token" : null));
      expect(await stack.pending()).toEqual([]);
    }
  });

  it("is rotated by a later run where a wave has failed", async () => {
    await install({ clusterToken: "first-token", requireAuth: true }, VOTERS);
    stack.hosts.faults.set("h3", "bad release");
    stack.settings["clusterToken"] = "second-token";
    expect((await stack.up()).recap.light).toBe("red");
    expect(required()).toEqual(["first-token", "second-token", "first-token"]);
    stack.hosts.faults.clear();
    await stack.up();
    expect(started()).toEqual(["h1", "h3"]);
    expect([held(), required()]).toEqual([each("second-token"), each("second-token")]);
    expect(await stack.pending()).toEqual([]);
  });

  it("is not rotated without forwarders while a host is unreachable, and the host is named", async () => {
    await install({ ...NO_FORWARDERS, clusterToken: "first-token", requireAuth: true }, VOTERS);
    stack.hosts.faults.set("h3", "no SSH");
    stack.settings["clusterToken"] = "second-token";
    const { said } = await stack.up();
    expect(said).toContain("p2p:requireAuth waits for hosts that do not have the token yet: h3");
    expect(said).toContain(TOKEN_MISSING);
    expect(said).toContain("the old cluster token still works on: h1, h2, h3");
    expect([started(), required()]).toEqual([[], each("first-token")]);
    stack.hosts.faults.clear();
    await stack.up();
    expect([started(), required()]).toEqual([VOTERS, each("second-token")]);
  });

  it("is switched by all daemons at once without forwarders, and the run warns of that", async () => {
    await install({ ...NO_FORWARDERS, clusterToken: "first-token" }, VOTERS);
    stack.settings["requireAuth"] = true;
    expect((await stack.up()).said).toContain(
      "the cluster token is switched by all daemons at once, since p2p:paths is off",
    );
    expect([started(), required()]).toEqual([VOTERS, each("first-token")]);
  });
});

describe("the leader", () => {
  const flagged = () =>
    HOSTS.filter((name) => stack.hosts.host(name).setting("RINGRIFT_IS_COORDINATOR") === "true");
  // With the rules for copies, a move restarts no other daemon.
  beforeEach(() => install());

  it("moves in one run, the old one first, while a worker trains on", async () => {
    stack.hosts.faults.set("h4", "training");
    stack.leader = "h2";
    expect((await stack.preview()).said).toContain("Leader: h1 now; up makes h2 the leader");
    expect((await stack.up()).said).toContain("Leader: h2");
    expect([stack.hosts.started, flagged()]).toEqual([["h1", "h2"], ["h2"]]);
  });

  it("moves while the old one is dead, which loses its flag in the first run that reaches it", async () => {
    stack.hosts.faults.set("h1", "off");
    stack.leader = "h2";
    expect((await stack.up()).said).toContain("h1, the old leader, still has its flag");
    expect(flagged()).toEqual(["h1", "h2"]);
    stack.hosts.faults.clear();
    expect((await stack.up()).said).not.toContain("the old leader");
    expect(stack.outputs.leader).toMatchObject({ node: "h2", term: 2, pending: [] });
    expect([flagged(), await stack.pending()]).toEqual([["h2"], []]);
  });

  it("is not promised to step down once its entry is deleted", async () => {
    stack.hosts.faults.set("h1", "off");
    stack.leader = "h2";
    expect((await stack.up()).said).toContain("makes it step down");
    delete stack.entries["h1"];
    stack.voters = ["h2", "h3", "h4"];
    const { said } = await stack.up();
    expect(said).not.toContain("makes it step down");
    expect(said).toContain("if the machine returns, stop its daemon yourself");
    expect((await stack.up()).said).not.toContain("the old leader");
  });

  it("is not taken for a lost old leader when it is renamed", async () => {
    stack.hosts.moreFacts = (name) =>
      name === "h0" ? { installation: { machine: "one", nodes: ["h1"], checkout: null } } : {};
    const { h1 = {}, ...others } = stack.entries;
    stack.entries = { ...others, h0: h1 };
    [stack.leader, stack.voters] = ["h0", ["h0", "h2", "h3"]];
    const { said } = await stack.preview();
    expect(said).toContain("h1 cannot be renamed while it leads");
    expect(said).not.toContain("still has its flag");
  });

  it("stays where it is in a run that leaves the old one out", async () => {
    stack.leader = "h2";
    await stack.up({ P2P_LIMIT: "h2" });
    expect(flagged()).toEqual(["h1"]);
  });
});
