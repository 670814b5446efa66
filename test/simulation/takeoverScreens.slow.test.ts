/** What the runs of a takeover say about kills, torch, variables, models and the way back. */

import { engineEnvironment } from "../../components/fleet/common/engineCommand";
import { renderText } from "../../components/fleet/report/text";
import { interruptedText } from "../../components/fleet/run/stepNotes";
import { type Facts } from "../../components/host/facts";
import { NO_OBSTACLE, type OldDaemon, withOldDaemons } from "./oldDaemons";
import { NO_FORWARDERS, SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const STAGE = { ...NO_FORWARDERS, takeover: true, inventoryCopy: "whole" };
const FORWARDERS = { takeover: true };
const CONDA = { interpreter: "/c/bin/python", losesTorch: false, torchPrefix: null, variables: [] };

let stack: SimulatedStack;
let old: Record<string, OldDaemon>;

beforeEach(() => {
  stack = new SimulatedStack(["h1", "h2", "h3", "w1"]);
  stack.settings = STAGE;
  old = withOldDaemons(stack);
});

/** Adds facts that a host keeps after its takeover. */
function always(host: string, more: (facts: Facts) => Partial<Facts>): void {
  const before = stack.hosts.moreFacts;
  stack.hosts.moreFacts = (name, facts) => ({
    ...before(name, facts),
    ...(name === host && more(facts)),
  });
}

describe("daemons that call themselves unhealthy", () => {
  const sicken = () =>
    always("h2", ({ health }) => ({ health: health && { ...health, healthy: false } }));
  const guardSwitch = () =>
    stack.hosts.host("h1").text("/opt/ringrift-p2p/kill-guard")?.split("\n").at(-2);

  it("make the old leader go first, with the voters that its restart needs", async () => {
    old.w1 = { isUnhealthy: true };
    old.h3 = { id: "ip-3" };
    const { said, recap } = await stack.preview();
    expect(said).toMatch(/old leader h1 runs, it kills the daemons of w1 .* leader over first/);
    expect(recap.next?.command).toMatch(/ --limit '?h1,h3'?$/);
    expect((await stack.up({ P2P_LIMIT: "h1,h3" })).said).not.toContain("kills");
    expect(stack.hosts.started).toEqual(["h3", "h1"]);
  });

  it("still count as old just after the leader has killed them", async () => {
    const more = { oldDaemon: null, port: [], health: null, status: null, succession: null };
    for (const name of stack.voters) old[name] = { more };
    expect((await stack.up({ P2P_LIMIT: "w1" })).recap.next?.text).toContain("over h1, h2, h3");
  });

  it("are safe under our leader, unless the team asks for the whole inventory outside a takeover", async () => {
    await stack.up();
    sicken();
    const { said, recap } = await stack.up();
    expect([recap.light, /kills|replaces/.test(said), guardSwitch()]).toEqual([
      "green",
      false,
      "on",
    ]);
    stack.settings = { ...NO_FORWARDERS, inventoryCopy: "whole" };
    expect((await stack.up()).said).toContain("it kills the daemons of h2");
    expect([guardSwitch(), stack.hosts.started]).toEqual(["off", []]);
  });

  it("are named while a leader of 0.6.0 runs without the guard", async () => {
    await stack.up();
    sicken();
    always("h1", () => ({ killGuard: "missing" }));
    expect((await stack.up()).recap.reasons.join()).toMatch(/daemons of h2 .* fleet restart h1/);
    expect([stack.hosts.calls.includes("h1 prepare"), stack.hosts.started]).toEqual([true, []]);
  });
});

describe("what the old daemon has", () => {
  it("holds a host that would lose torch, with its managers and the line that mends it", async () => {
    old.w1 = { more: { oldEnvironment: { ...CONDA, losesTorch: true, torchPrefix: "/c" } } };
    const { recap, said } = await stack.up();
    expect(renderText(recap, 60)).toMatch(/^ +venv_activate: source \/c\/bin\/activate$/m);
    expect(said).toContain("w1: its takeover will disable unit old.service");
    expect(stack.hosts.started).toEqual([]);
    await stack.up({ P2P_ALLOW_NO_TORCH: "true" });
    expect(stack.hosts.started).toContain("w1");
  });

  it("is named where no setting gives a variable to the new one", async () => {
    const variables = ["CUDA_VISIBLE_DEVICES", "OMP_NUM_THREADS", "PYTHONPATH"];
    old.w1 = { more: { oldEnvironment: { ...CONDA, variables } } };
    stack.edit("w1", { p2p_env: { OMP_NUM_THREADS: "4" } });
    expect((await stack.preview()).said).toContain(
      "w1: the new daemon does not get the old one's CUDA_VISIBLE_DEVICES;",
    );
  });

  it("takes three lines for a Mac's training loop", async () => {
    const job = "/Users/team/Library/LaunchAgents/com.ringrift.master-loop.plist";
    const ownLoops = [
      { kind: "launchd" as const, id: job, variables: {} },
      { kind: "process" as const, id: "77", variables: {} },
    ];
    old.h1 = { more: { ownLoops } };
    const { recap, said } = await stack.up();
    expect(said.slice(0, said.indexOf("Fleet:"))).not.toContain("loop");
    expect(recap.notes).toHaveLength(1);
    expect(renderText(recap, 80)).toMatch(/^ {2}h1: launchd .*\n( {4}.*\n){2}(?! {4})/m);
  });
});

describe("the last step", () => {
  const model = (modified: number, fingerprint: string) => ({ modified, fingerprint });

  it("is preceded by the models that are newer on a worker, which turn nothing yellow", async () => {
    const ofLeader = { a: model(5, "x"), b: model(5, "x"), c: model(5, "x") };
    const ofWorker = { a: model(9, "y"), b: model(9, "x"), c: model(1, "y"), d: model(9, "y") };
    always("h1", () => ({ holdings: { models: ofLeader, origin: null } }));
    always("w1", () => ({ holdings: { models: ofWorker, origin: null } }));
    await stack.up();
    for (stack.settings of [STAGE, FORWARDERS]) {
      const { said, recap } = await stack.preview();
      expect(said).toContain("w1: these models are newer here than on h1: models/a. Once");
      expect(recap.light).toBe("green");
    }
  });

  it("is complete only when no host is left, and then offers the leader's code for deploys", async () => {
    const source = { commit: "a".repeat(40), dirty: false };
    always("h1", () => ({ source, holdings: { models: {}, origin: "file:///r" } }));
    stack.hosts.faults.set("w1", "off");
    expect((await stack.up()).recap.next?.text).toContain("cuts off w1");
    stack.settings = FORWARDERS;
    const early = await stack.up();
    expect([early.said.includes("complete"), early.said.includes("still waits for w1")]).toEqual([
      false,
      true,
    ]);
    stack.hosts.faults.delete("w1");
    const { said, recap } = await stack.up();
    expect(said).toContain("the takeover is complete");
    expect(recap.next?.command).toMatch(/source.repository '?file:\/\/\/r.*source.commit a{40} /);
    expect((await stack.up()).said).not.toContain("takeover");
  });
});

describe("printed commands", () => {
  it("keep the run's overrides, but not for further hosts", async () => {
    old.h2 = { more: { succession: { ...NO_OBSTACLE, readOnly: "/srv" } } };
    const given = { P2P_CHOWN: "true", P2P_END_JOBS: "true" };
    const next = async (variables: Record<string, string>) =>
      (await stack.up(variables)).recap.next?.command;
    expect(await next({ ...given, P2P_LIMIT: "w1" })).toMatch(/^npx/);
    expect(await next(given)).toMatch(/^P2P_CHOWN=true P2P_END_JOBS=true npx/);
  });

  it("say where they propose new owners", async () => {
    const foreign = { path: "/srv/r/ai-service/data", owner: "root" };
    old.h2 = { more: { succession: { ...NO_OBSTACLE, foreign } } };
    const { next } = (await stack.up({ P2P_LIMIT: "w1" })).recap;
    expect(`${next?.text} ${next?.command}`).toMatch(/daemon's files on h2: P2P_CHOWN=true npx/);
  });

  it.each([
    ["--target", "**w1-*"],
    ["--exclude", "**h2-*"],
    ["--target", "**w1-*", "--target-dependents"],
  ])("lose them after a run with %s %s", async (...words) => {
    stack.hosts.faults.set("h2", "off");
    const given = { P2P_END_JOBS: "true", ...engineEnvironment(["up", ...words]) };
    expect((await stack.up(given)).recap.next?.command).toMatch(/^npx fleet up/);
  });

  it("lose them for a retry outside the stack's own limit", async () => {
    await stack.up();
    stack.settings = { ...NO_FORWARDERS, takeover: true, limit: "w1" };
    stack.hosts.faults.set("h2", "off");
    expect((await stack.up({ P2P_END_JOBS: "true" })).said).toContain("on h2: P2P_LIMIT=h2 pulumi");
  });

  it("keep them after Ctrl-C only with the same targets", () => {
    jest.replaceProperty(process, "env", { P2P_END_JOBS: "true" });
    const after = (isExact: boolean) =>
      interruptedText([], "npx fleet up", { targets: ["**a"], excluded: [], isExact })
        .split(/\n +/)
        .at(-1);
    expect([after(true), after(false)]).toEqual([
      "npx fleet up --end-jobs --target '**a'",
      "npx fleet up --target '**a'",
    ]);
  });

  it("keep them for a retry", async () => {
    stack.settings = { ...NO_FORWARDERS, takeover: true };
    stack.hosts.faults.set("w1", "off");
    expect((await stack.up({ P2P_CHOWN: "true" })).said).toContain(
      "P2P_CHOWN=true P2P_LIMIT=w1 pulumi up",
    );
  });

  it("keep them, and the limit, after Ctrl-C", () => {
    jest.replaceProperty(process, "env", { P2P_CHOWN: "true", P2P_LIMIT: "w*" });
    expect(interruptedText([], "npx fleet up")).toMatch(/\n +npx fleet up --chown --limit 'w\*'$/);
  });
});

describe("the way back", () => {
  beforeEach(async () => {
    await stack.up();
    for (const name of Object.keys(stack.entries))
      stack.hosts.host(name).oldDaemonStarts = name === "h1";
  });

  it("is yellow for each old daemon that stays away", async () => {
    stack.settings = { ...STAGE, state: "absent" };
    expect((await stack.up()).recap).toMatchObject({
      light: "yellow",
      reasons: [expect.stringMatching(/^h2, h3, w1: .* old daemon does not answer/)],
      voters: { alive: 1 },
    });
  });

  it("restores the leader last, whose deployer would replace the daemons that are not back yet", async () => {
    stack.settings = { ...STAGE, state: "absent" };
    await stack.up();
    const order = stack.hosts.calls.filter((call) => /activate|absent/.test(call));
    expect(order.map((call) => call.startsWith("h1"))).toEqual([false, false, false, true]);
  });

  it("waits for none on a retired host", async () => {
    stack.edit("w1", { status: "retired" });
    expect([(await stack.up()).recap.light, stack.states().w1]).toEqual(["green", "absent"]);
  });
});
