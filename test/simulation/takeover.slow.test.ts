/** What runs do with daemons that work already: those of old managers, and ours under another user or folder. */

import { renderText } from "../../components/fleet/report/text";
import { NO_OBSTACLE, type OldDaemon, withOldDaemons } from "./oldDaemons";
import { NO_FORWARDERS, SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const STAGE = { ...NO_FORWARDERS, takeover: true, inventoryCopy: "whole" };
const FORWARDERS = { takeover: true };
const FOREIGN = { ...NO_OBSTACLE, foreign: { path: "/srv/r/ai-service/data", owner: "root" } };

let stack: SimulatedStack;
let old: Record<string, OldDaemon>;

function fleetOf(names: readonly string[], voters?: readonly string[]): void {
  stack = new SimulatedStack(names, voters);
  stack.settings = STAGE;
  old = withOldDaemons(stack);
}

/** Returns the commands of the last run that a daemon would notice. */
const changes = () => stack.hosts.calls.filter((call) => /prepare|activate/.test(call));
const inTurn = (...names: string[]) =>
  names.flatMap((one) => [`${one} prepare`, `${one} activate`]);

beforeEach(() => fleetOf(["h1", "h2", "h3", "w1"]));

describe("the order of a takeover", () => {
  it.each([STAGE, FORWARDERS])(
    "is a worker, then one voter's host at a time, the leader last: %j",
    async (settings) => {
      stack.settings = settings;
      await stack.up();
      expect(changes()).toEqual(inTurn("w1", "h2", "h3", "h1"));
    },
  );

  it("begins with voters of another ID, which are no votes, and which the preview names", async () => {
    old.h1 = { id: "ip-1" };
    expect((await stack.preview()).said).toContain("ID from ip-1 to h1");
    const { recap } = await stack.up({ P2P_LIMIT: "w1" });
    expect(recap).toMatchObject({ voters: { alive: 2 }, leader: { leaders: ["h1"] } });
    await stack.up();
    expect(changes()).toEqual(inTurn("h1", "h2", "h3"));
  });

  it("also works if no voter has its ID", async () => {
    for (const name of stack.voters) old[name] = { id: `${name}.internal` };
    expect((await stack.up()).recap).toMatchObject({ light: "green", voters: { alive: 3 } });
  });

  it.each(["h2", "ip-2"])("leaves the last majority alone, also a daemon called %s", async (id) => {
    old.h2 = { id };
    stack.hosts.faults.set("h3", "off");
    await stack.up();
    expect(changes()).toEqual(inTurn("w1"));
  });

  it.each(["bad release", "training"] as const)(
    "changes no voter after a worker with %s",
    async (fault) => {
      stack.hosts.faults.set("w1", fault);
      await stack.up();
      expect(changes()).toEqual(fault === "training" ? [] : inTurn("w1"));
    },
  );

  it.each([[["h1"]], [["h1", "h2"]]])("includes the voters %j, with a warning", async (voters) => {
    fleetOf(["h1", "h2"], voters);
    expect((await stack.up()).said).toContain("with fewer than three voters, there is no quorum");
    expect(changes()).toEqual(inTurn("h2", "h1"));
  });
});

describe("a host gets nothing", () => {
  it("while it is blocked", async () => {
    stack.settings = { ...FORWARDERS, takeover: false };
    const { recap } = await stack.up();
    expect([stack.hosts.calls, recap.voters.alive]).toEqual([[], 3]);
    expect(recap.next?.command).toMatch(/^npx fleet init --takeover/);
  });

  it("until one command has allowed new owners on all such hosts", async () => {
    old.h2 = old.h3 = { more: { succession: FOREIGN } };
    expect((await stack.up()).recap.next?.command).toMatch(/^P2P_CHOWN=true npx fleet up/);
    expect(changes()).toEqual(inTurn("w1", "h1"));
    await stack.up({ P2P_CHOWN: "true" });
    expect(changes()).toEqual(inTurn("h2", "h3"));
  });

  it("if its daemon's manager also runs the training loop", async () => {
    const keptManagers = [
      { file: "/srv/all.sh", why: "also runs master_loop.py", runsDaemon: true },
    ];
    old.h1 = { more: { keptManagers } };
    expect((await stack.up()).said).toContain("/srv/all.sh runs the old daemon");
    expect(changes()).toEqual(inTurn("w1", "h2", "h3"));
  });

  it("while its data would stay in its former folder", async () => {
    await stack.up();
    stack.edit("h1", { ringrift_path: "/srv/new/ai-service" });
    const succession = { ...NO_OBSTACLE, leftBehind: { path: "models/a.pth", canRename: true } };
    stack.hosts.moreFacts = (name) => (name === "h1" ? { succession } : {});
    expect((await stack.up()).said).toContain("mv /srv/r /srv/new && ln -s /srv/new /srv/r");
    expect(changes()).not.toContain("h1 prepare");
    await stack.up({ P2P_LEAVE_DATA: "true" });
    expect(changes()).toEqual(inTurn("h1"));
  });

  it("with the command that moves its data on one line, however long that is", async () => {
    await stack.up();
    const to = `/srv/${"long".repeat(30)}`;
    stack.edit("h1", { ringrift_path: `${to}/ai-service` });
    const succession = { ...NO_OBSTACLE, leftBehind: { path: "models/a.pth", canRename: true } };
    stack.hosts.moreFacts = (name) => (name === "h1" ? { succession } : {});
    expect(renderText((await stack.up()).recap, 80)).toMatch(
      new RegExp(`^ +mkdir -p /srv && mv /srv/r ${to} && .* && chown -R \\w+: ${to}$`, "m"),
    );
  });
});

describe("a run that would cut hosts off from the leader", () => {
  beforeEach(() => void (stack.settings = FORWARDERS));

  it.each(["w1", "h*"])(
    "is held with the limit %s, until that is overridden",
    async (P2P_LIMIT) => {
      expect((await stack.up({ P2P_LIMIT })).said).toContain("cut hosts off from the leader h1");
      expect(changes()).toEqual([]);
      await stack.up({ P2P_LIMIT, P2P_ALLOW_CUT_OFF: "true" });
      expect(changes()).not.toEqual([]);
    },
  );

  it("still makes a self-managed leader's folder, and goes on once that leader has changed", async () => {
    stack.edit("h1", { p2p_managed: false });
    const { recap, outputs } = await stack.up();
    expect([recap.light, changes(), "nodeFolders" in outputs]).toEqual(["red", [], true]);
    // Behind its forwarder, no old daemon hears it any more.
    stack.hosts.faults.set("h1", "off");
    await stack.up();
    expect(changes()).toEqual(inTurn("w1", "h2", "h3"));
  });

  it("names the worker on whose word alone it is held, with a remedy besides the override", async () => {
    stack.edit("h1", { p2p_managed: false });
    expect((await stack.up()).said).not.toContain("Only the worker");
    const { moreFacts } = stack.hosts;
    stack.hosts.moreFacts = (name, facts) => {
      const found = moreFacts(name, facts);
      const isDeaf = name !== "w1" && found.status;
      return isDeaf ? { ...found, status: { ...isDeaf, heard: {} } } : found;
    };
    expect((await stack.up()).said).toMatch(
      /Next: .*Only the worker w1 says that h1 leads\. If that is wrong, restart or stop the daemon on w1/,
    );
    stack.hosts.faults.set("w1", "off");
    expect((await stack.up()).said).not.toContain("would-cut-off");
    expect(changes()).toEqual(expect.arrayContaining(inTurn("h2")));
  });

  it("is held if the old daemons have a token that ours would lack", async () => {
    stack.settings = STAGE;
    for (const name of Object.keys(stack.entries)) old[name] = { hasToken: true };
    expect((await stack.up()).said).toContain("set p2p:clusterToken");
    expect(changes()).toEqual([]);
  });

  it("is not held if it uninstalls", async () => {
    await stack.up();
    stack.settings = { ...FORWARDERS, state: "absent" };
    const { said } = await stack.up({ P2P_LIMIT: "w1" });
    expect(stack.states().w1).toBe("absent");
    expect(said).toContain("Voters: 3 of 3 can vote");
  });
});

describe("the stage with the whole inventory", () => {
  it("names the daemons that the leader would kill", async () => {
    old.w1 = { isUnhealthy: true };
    expect((await stack.preview()).said).toContain("it kills the daemons of w1 every five minutes");
  });

  it("has a next step after each run, and ends with one restart of the leader", async () => {
    expect((await stack.preview()).recap.next?.command).toMatch(/ --limit w1$/);
    expect((await stack.up({ P2P_LIMIT: "w1" })).recap.next?.text).toContain("h1, h2, h3");
    expect((await stack.up()).recap.next?.command).toContain("p2p:paths.enabled true");
    stack.settings = { ...NO_FORWARDERS, takeover: true };
    await stack.up({ P2P_LIMIT: "w1" });
    expect((await stack.up()).recap.next).toBeUndefined();
    expect(stack.hosts.started).toEqual(["h1"]);
    expect(await stack.pending()).toEqual([]);
  });
});
