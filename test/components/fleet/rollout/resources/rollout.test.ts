import * as pulumi from "@pulumi/pulumi";
import { type CommandDecision } from "../../../../../components/fleet/conditions/commandDecision";
import { missingContents } from "../../../../../components/fleet/resources/stage";
import { Steps } from "../../../../../components/fleet/resources/steps";
import { type RolloutOptions } from "../../../../../components/fleet/rollout/rolloutOptions";
import { type Task } from "../../../../../components/fleet/run/task";
import { type Facts, NOTHING_FOUND } from "../../../../../components/host/facts";
import { type Verdict } from "../../../../../components/host/verdict";
import {
  type Answer,
  isSecret,
  type Registered,
  startMocks,
  unwrapSecret,
  quietly,
  CONNECTION,
  dialled,
  ON_MOCKS,
} from "../../../mocks";
import { waiting } from "../../decisions";
import { rollOut } from "../rollOut";

const NEEDED: CommandDecision = {
  kind: "needed",
  drift: [{ kind: "daemon", what: "service", want: "running", is: "failed: no psutil" }],
  nonce: "2026-01-01T00:00:00.000Z",
};
const WAITING: CommandDecision = waiting("unreachable", "unreachable: refused");
const IN_ORDER: CommandDecision = { kind: "in-order" };

const spec = (node: string) => ({ state: "absent" as const, node, agent: "a1" });

function facts(node: string, alive: readonly string[], isUp = true): Facts {
  return {
    ...NOTHING_FOUND,
    service: { state: isUp ? "running" : "failed" },
    port: [],
    health: { status: 200, nodeId: node },
    status: { alive, heard: {} },
  } as unknown as Facts;
}

function task(name: string, decision: CommandDecision, more: Partial<Task> = {}): Task {
  return {
    name,
    connection: CONNECTION,
    isVoter: false,
    prepare: { spec: spec(name), decision },
    secrets: undefined,
    activate: { spec: spec(name), decision },
    facts: undefined,
    contents: new Map(),
    warnings: [],
    ...more,
  };
}

const verdict = (phase: string, more: Partial<Verdict> = {}): string =>
  JSON.stringify({
    phase,
    node: "n",
    ok: true,
    outcome: "ok",
    steps: [],
    notes: [],
    ...more,
  });

/** A running daemon, which a restart interrupts. */
const live = (name: string, more: Partial<Task> = {}): Task =>
  task(name, NEEDED, { facts: facts(name, []), ...more });

/** Every command succeeds except these. */
const answers =
  (failing: readonly string[]): Answer =>
  (name) => ({
    stdout: verdict(name.endsWith("prepare") ? "prepare" : "activate", {
      ...(failing.includes(name) ? { ok: false, outcome: "failed", error: "boom" } : {}),
    }),
  });

const options = (more: Partial<RolloutOptions> = {}): RolloutOptions => ({
  ...ON_MOCKS,
  maxParallel: 8,
  allowQuorumLoss: false,
  quorum: 2,
  voterReturnMilliseconds: 1,
  probe: () => Promise.resolve(new Map()),
  ...more,
});

const stdinOf = (registered: readonly Registered[], name: string): unknown =>
  JSON.parse(registered.find((entry) => entry.name === name)?.inputs["stdin"] as string);

quietly();

describe("rollOut", () => {
  it("registers every prepare before the first activate, and the canary first", async () => {
    await startMocks(answers([]));
    const results = await rollOut([live("w1"), live("w2"), live("w3")], options());
    expect(dialled()).toEqual([
      "w1-prepare",
      "w2-prepare",
      "w3-prepare",
      "w1-activate",
      "w2-activate",
      "w3-activate",
    ]);
    expect([...results.keys()].sort()).toEqual(["w1", "w2", "w3"]);
  });

  it("does not count resources excluded by --target as done, known or new", async () => {
    const old = { stdin: "{}", stdout: verdict("activate") };
    const outputs: Record<string, object> = {
      "w2-prepare": old,
      "w3-prepare": { stdout: undefined },
      "w4-activate": old,
    };
    await startMocks((name, inputs) => ({
      ...answers([])(name, inputs),
      ...outputs[name],
    }));
    const tasks = ["w1", "w2", "w3", "w4"].map((name) => task(name, NEEDED));
    const results = await rollOut(tasks, options());
    const held = {
      ...waiting("limited", "skipped: left out by --target or --exclude"),
      code: "limited",
      scope: "host",
    };
    expect(
      [...results].map(([name, { activateDecision }]) => [name, activateDecision]).sort(),
    ).toEqual([
      ["w1", NEEDED],
      ["w2", held],
      ["w3", held],
      ["w4", held],
    ]);
    expect(dialled()).not.toContain("w2-activate");
  });

  it("shows the drift under a nonce, keeps the connection secret, and logs no output", async () => {
    const registered = await startMocks(answers([]));
    await rollOut([task("w1", NEEDED)], options());
    const command = registered.find(({ name }) => name === "w1-activate");
    expect(stdinOf(registered, "w1-activate")).toEqual({
      ...spec("w1"),
      drift: { "2026-01-01T00:00:00.000Z": { service: "failed: no psutil → running" } },
    });
    expect(isSecret(command?.inputs["connection"])).toBe(true);
    expect(unwrapSecret(command?.inputs["connection"])).toEqual({
      host: "192.0.2.1",
      port: 22,
      user: "root",
      hostKey: "ssh-ed25519 AAAA",
      // The SDK's defaults.
      dialErrorLimit: 10,
      perDialTimeout: 15,
    });
    expect(command?.inputs["logging"]).toBe("none");
    expect(command?.inputs["addPreviousOutputInEnv"]).toBe(false);
    // With a script, the plugin would connect, and its failure would end the whole run.
    expect("create" in (command?.inputs ?? {})).toBe(false);
    expect("delete" in (command?.inputs ?? {})).toBe(false);
    expect("triggers" in (command?.inputs ?? {})).toBe(false);
  });

  it("runs nothing on a waiting host", async () => {
    const registered = await startMocks(answers([]));
    const results = await rollOut([task("d1", WAITING), task("w1", NEEDED)], options());
    expect(dialled()).toEqual(["w1-prepare", "w1-activate"]);
    expect(stdinOf(registered, "d1-activate")).toEqual({
      ...spec("d1"),
      waiting: "unreachable: refused",
    });
    expect(results.get("d1")?.activate).toEqual({ kind: "not run" });
  });

  it("holds all other hosts after the canary failed", async () => {
    await startMocks(answers(["w1-activate"]));
    const results = await rollOut(
      [live("w1"), live("w2"), live("v1", { isVoter: true })],
      options(),
    );
    expect(dialled().filter((name) => name.endsWith("activate"))).toEqual(["w1-activate"]);
    expect(results.get("w2")?.activateDecision).toMatchObject({
      kind: "waiting",
      cause: "held",
      code: "rollout-stopped",
      scope: "restart",
      why: "held: canary w1 failed",
    });
    expect(results.get("v1")?.activateDecision).toEqual(results.get("w2")?.activateDecision);
  });

  it("uses the next worker as canary when the first one's prepare failed, without a restart there", async () => {
    await startMocks(answers(["w1-prepare"]));
    const results = await rollOut([live("w1"), live("w2")], options());
    expect(dialled()).toEqual(["w1-prepare", "w2-prepare", "w2-activate"]);
    expect(results.get("w1")?.activateDecision).toMatchObject({
      kind: "waiting",
      cause: "held",
      code: "unprepared",
      scope: "restart",
      why: "held: prepare failed",
    });
  });

  it("starts all stopped daemons at once, and still tries one live worker first", async () => {
    await startMocks(answers(["d1-activate"]));
    const tasks = [live("w1"), live("w2"), task("d1", NEEDED), task("d2", NEEDED)];
    const results = await rollOut(tasks, options());
    const activated = dialled().filter((name) => name.endsWith("activate"));
    expect(activated).toEqual(["d1-activate", "d2-activate", "w1-activate", "w2-activate"]);
    expect(results.get("d1")?.activate).toMatchObject({ verdict: { ok: false } });
  });

  it("tries one live worker first when no stopped daemon became healthy", async () => {
    await startMocks(answers(["d1-activate", "w1-activate"]));
    const results = await rollOut([live("w1"), live("w2"), task("d1", NEEDED)], options());
    const activated = dialled().filter((name) => name.endsWith("activate"));
    expect(activated).toEqual(["d1-activate", "w1-activate"]);
    expect(results.get("w2")?.activateDecision).toMatchObject({ why: "held: canary w1 failed" });
  });

  it("holds a live voter whose restart would break the quorum", async () => {
    await startMocks(answers([]));
    const up = (name: string, others: string[]) => [name, facts(name, others)] as const;
    const voters = ["v1", "v2"].map((name) =>
      task(name, NEEDED, { isVoter: true, facts: facts(name, []) }),
    );
    const results = await rollOut(
      voters,
      options({
        probe: () => Promise.resolve(new Map([up("v1", ["v2"]), up("v2", ["v1"])])),
      }),
    );
    expect(dialled()).toEqual(["v1-prepare", "v2-prepare"]);
    expect(results.get("v1")?.activateDecision).toMatchObject({
      kind: "waiting",
      cause: "held",
      why: expect.stringContaining("held: restarting voter v1 would leave 1 of 2 votes") as string,
    });
  });

  it.each([
    ["program", "close"],
    ["plugin", "refuse"],
  ] as const)(
    "holds a voter if another goes down while its step is queued, with the %s",
    async (commandRunner, method) => {
      await startMocks(answers([]));
      const names = ["v1", "v2", "v3"];
      let alive = names;
      const step = { close: jest.fn(), refuse: jest.fn() };
      jest.spyOn(Steps.prototype, "expect").mockImplementation((name) => {
        if (name !== "v1-activate") return new Promise(() => undefined);
        alive = ["v1", "v2"];
        const now = performance.now.bind(performance);
        jest.spyOn(performance, "now").mockImplementation(() => now() + 60_000);
        return Promise.resolve(step);
      });
      const voters = names.map((name) =>
        task(name, name === "v1" ? NEEDED : IN_ORDER, { isVoter: true, facts: facts(name, names) }),
      );
      const probe = () => Promise.resolve(new Map(alive.map((name) => [name, facts(name, alive)])));
      const results = await rollOut(voters, options({ probe, commandRunner }));
      expect(dialled()).not.toContain("v1-activate");
      expect(step[method]).toHaveBeenCalled();
      expect(results.get("v1")).toMatchObject({
        activate: { kind: "not run" },
        activateDecision: { why: expect.stringContaining("would leave 1 of 2 votes") as string },
      });
    },
  );

  it("changes files beside the last voters' daemons, which keep running", async () => {
    await startMocks(answers([]));
    const voters = ["v1", "v2"].map((name) => live(name, { isVoter: true, keepsRunning: true }));
    await rollOut(voters, options({ probe: () => Promise.reject(new Error("not needed")) }));
    expect(dialled()).toEqual(["v1-prepare", "v2-prepare", "v1-activate", "v2-activate"]);
  });

  it("restarts it with allowQuorumLoss", async () => {
    await startMocks(answers([]));
    const found = new Map([
      ["v1", facts("v1", ["v2"])],
      ["v2", facts("v2", ["v1"])],
    ]);
    const voters = ["v1", "v2"].map((name) =>
      task(name, NEEDED, { isVoter: true, facts: facts(name, []) }),
    );
    await rollOut(voters, options({ allowQuorumLoss: true, probe: () => Promise.resolve(found) }));
    expect(dialled()).toEqual(["v1-prepare", "v2-prepare", "v1-activate", "v2-activate"]);
  });

  it("stops when the other voters do not count a restarted voter again", async () => {
    await startMocks(answers([]));
    const found = new Map([
      ["v1", facts("v1", ["v2", "v3"])],
      ["v2", facts("v2", ["v3"])],
      ["v3", facts("v3", ["v2"])],
    ]);
    const voters = ["v1", "v2", "v3"].map((name) =>
      task(name, NEEDED, { isVoter: true, facts: facts(name, []) }),
    );
    const results = await rollOut(voters, options({ probe: () => Promise.resolve(found) }));
    expect(dialled().filter((name) => name.endsWith("activate"))).toEqual(["v1-activate"]);
    expect(results.get("v2")?.activateDecision).toMatchObject({ why: "held: voter v1 failed" });
  });

  it("ignores reports about a restarted voter from before its restart", async () => {
    await startMocks(answers([]));
    const found = new Map(
      ["v1", "v2", "v3"].map((name, _, all) => {
        const others = all.filter((other) => other !== name);
        return [name, facts(name, others)];
      }),
    );
    const restarted = found.get("v1");
    // Up for 5 s, and not heard by any peer since.
    Object.assign(restarted?.health ?? {}, { uptimeSeconds: 5 });
    Object.assign(restarted?.status ?? {}, { heard: { v2: 9, v3: 9 } });
    const voters = ["v1", "v2", "v3"].map((name) =>
      task(name, NEEDED, { isVoter: true, facts: facts(name, []) }),
    );
    await rollOut(voters, options({ probe: () => Promise.resolve(found) }));
    expect(dialled().filter((name) => name.endsWith("activate"))).toEqual(["v1-activate"]);
  });

  it("restarts voters that time out one at a time, and does not count them as stopped", async () => {
    await startMocks(answers([]));
    const silent = (name: string): Facts => ({
      ...facts(name, []),
      port: [{ pid: 1, ours: true, name: "ringrift-p2p-node.service" }],
      health: null,
    });
    const [looks, turns]: [string[][], string[]] = [[], []];
    const voters = ["v1", "v2", "v3"].map((name) =>
      task(name, NEEDED, { isVoter: true, facts: silent(name) }),
    );
    // Busy at the first check, healthy at every later one.
    const well = new Map(
      ["v1", "v2", "v3"].map((name, _, all) => [
        name,
        facts(
          name,
          all.filter((one) => one !== name),
        ),
      ]),
    );
    const probe = (): Promise<Map<string, Facts>> => {
      turns.push(
        ...dialled()
          .filter((name) => name.endsWith("activate"))
          .slice(turns.length),
      );
      looks.push([...turns]);
      return Promise.resolve(
        looks.length === 1 ? new Map(voters.map(({ name }) => [name, silent(name)])) : well,
      );
    };
    await rollOut(voters, options({ probe, voterReturnMilliseconds: 60_000 }));
    expect(looks[0]).toEqual([]);
    expect(looks.at(-1)).toEqual(["v1-activate", "v2-activate", "v3-activate"]);
    expect(looks.some((seen) => seen.length === 1)).toBe(true);
    expect(looks.some((seen) => seen.length === 2)).toBe(true);
  });

  it("restarts live voters one at a time, also when it knows no path to them", async () => {
    const voters = ["v1", "v2", "v3"].map((name) =>
      task(name, NEEDED, { facts: facts(name, ["v1", "v2", "v3"]) }),
    );
    const first = async (more: Partial<RolloutOptions>) => {
      await startMocks(answers(["v2-activate"]));
      await rollOut([task("w1", NEEDED), ...voters], options(more));
      return dialled().filter((name) => name.endsWith("activate"));
    };
    // The first failure stops the remaining restarts.
    expect(await first({ declared: ["v1", "v2", "v3"] })).toEqual([
      "w1-activate",
      "v1-activate",
      "v2-activate",
    ]);
    expect((await first({ declared: [] })).slice().sort()).toEqual([
      "v1-activate",
      "v2-activate",
      "v3-activate",
      "w1-activate",
    ]);
  });

  it("probes an unreachable voter only when its vote could change the decision", async () => {
    await startMocks(answers([]));
    const names = ["v1", "v2", "v3", "v4", "v5"];
    const live = ["v1", "v2", "v3", "v4"];
    const up = (some: readonly string[]) =>
      new Map(some.map((name) => [name, facts(name, some)] as const));
    const asked: string[][] = [];
    const voters = names.map((name) =>
      live.includes(name)
        ? task(name, NEEDED, { isVoter: true, facts: facts(name, live) })
        : task(name, WAITING, { isVoter: true }),
    );
    const probe = (some: readonly string[]): Promise<Map<string, Facts>> => {
      asked.push([...some]);
      return Promise.resolve(up(live));
    };
    await rollOut(voters, options({ probe, quorum: 3 }));
    expect(dialled().filter((name) => name.endsWith("activate"))).toEqual(
      live.map((name) => `${name}-activate`),
    );
    // Before the first of the four restarts, and after each.
    expect(asked).toEqual(Array.from({ length: 5 }, () => live));
  });

  it("probes all voters again before it refuses a restart", async () => {
    await startMocks(answers([]));
    const names = ["v1", "v2", "v3"];
    const asked: string[][] = [];
    const voters = names.map((name) =>
      name === "v3"
        ? task(name, WAITING, { isVoter: true })
        : task(name, NEEDED, { isVoter: true, facts: facts(name, names) }),
    );
    const probe = (some: readonly string[]): Promise<Map<string, Facts>> => {
      asked.push([...some]);
      return Promise.resolve(new Map(some.map((name) => [name, facts(name, names)])));
    };
    await rollOut(voters, options({ probe }));
    expect(dialled().filter((name) => name.endsWith("activate"))).toEqual([
      "v1-activate",
      "v2-activate",
    ]);
    expect(asked).toEqual([["v1", "v2"], names, names, names]);
  });

  it("starts a fleet in which every daemon is stopped", async () => {
    await startMocks(answers([]));
    const voters = ["v1", "v2", "v3"].map((name) =>
      task(name, NEEDED, { isVoter: true, facts: facts(name, [], false) }),
    );
    await rollOut(voters, options());
    expect(dialled().filter((name) => name.endsWith("activate"))).toEqual([
      "v1-activate",
      "v2-activate",
      "v3-activate",
    ]);
  });

  it("registers hosts in order without a wait when there is nothing to run", async () => {
    const registered = await startMocks(answers(["w1-activate"]));
    const results = await rollOut([task("w1", IN_ORDER)], options());
    await pulumi.runtime.disconnect();
    expect(dialled()).toEqual([]);
    expect(stdinOf(registered, "w1-activate")).toEqual(spec("w1"));
    expect(results.get("w1")).toEqual({
      prepare: { kind: "not run" },
      secrets: { kind: "not run" },
      join: { kind: "not run" },
      activate: { kind: "not run" },
      activateDecision: IN_ORDER,
    });
  });

  it("keeps secrets out of all inputs: they are staged", async () => {
    const registered = await startMocks((name) => ({
      stdout: verdict(name.endsWith("secrets") ? "secrets" : "activate"),
    }));
    const secrets = {
      spec: {
        node: "w1",
        files: [{ path: "/etc/x", content: "planted", digest: "d", owner: "root" }],
      },
      decision: NEEDED,
    };
    const host = task("w1", NEEDED, { secrets });
    await rollOut([host], options());
    const command = registered.find(({ name }) => name === "w1-secrets");
    const given = JSON.parse(String(command?.inputs["stdin"])) as { readonly details: string };
    expect(given).toMatchObject({ node: "w1", files: [{ path: "/etc/x", digest: "d" }] });
    expect(missingContents(host).get("secrets")).toEqual([
      { digest: given.details, text: JSON.stringify(secrets.spec) },
    ]);
    expect(JSON.stringify(registered)).not.toContain("planted");
  });

  it("shows every restart in preview, and waits for no host", async () => {
    const registered = await startMocks(answers(["w1-activate"]), true);
    await rollOut([task("w1", NEEDED), task("w2", NEEDED)], options());
    await pulumi.runtime.disconnect();
    expect(dialled()).toEqual([]);
    const withWork = registered.filter(({ inputs }) => String(inputs["stdin"]).includes("drift"));
    expect(withWork.map(({ name }) => name).sort()).toEqual([
      "w1-activate",
      "w1-prepare",
      "w2-activate",
      "w2-prepare",
    ]);
  });
});

describe("a move of the leader", () => {
  const activations = () => dialled().flatMap((name) => /^(.*)-activate$/.exec(name)?.[1] ?? []);
  const move = () => [
    live("a-new", { handover: "to" }),
    live("b"),
    live("c"),
    live("z-old", { handover: "from" }),
  ];

  it("stops the old leader after the canary, and then starts the new one", async () => {
    await startMocks(answers([]));
    await rollOut(move(), options());
    expect(activations()).toEqual(["b", "z-old", "a-new", "c"]);
  });

  it("holds both if the leader's data cannot be copied to the new one", async () => {
    await startMocks(answers([]));
    const fetchData = () => Promise.resolve("the disk is full");
    const tasks = move().map((task) => (task.handover === "to" ? { ...task, fetchData } : task));
    const results = await rollOut(tasks, options());
    expect(activations()).toEqual(["b", "c"]);
    expect(results.get("a-new")?.activateDecision).toMatchObject({
      why: "held: the leader's data could not be copied to it: the disk is full",
    });
  });

  it("holds the new leader if the old one fails to stop", async () => {
    await startMocks(answers(["z-old-activate"]));
    const results = await rollOut(move(), options());
    expect(activations()).toEqual(["b", "z-old"]);
    expect(results.get("a-new")?.activateDecision).toMatchObject({
      why: "held: the old leader z-old has to stop first",
    });
  });

  it("leaves the old leader alone if the new one could not be prepared", async () => {
    await startMocks(answers(["a-new-prepare"]));
    await rollOut(move(), options());
    expect(activations()).toEqual(["b", "c"]);
  });

  it("restarts the last two voters if the old leader is the third, and dead", async () => {
    await startMocks(answers([]));
    const alive = new Map([
      ["v2", facts("v2", ["v3"])],
      ["v3", facts("v3", ["v2"])],
    ]);
    const voters = [
      task("v1", WAITING, { isVoter: true }),
      live("v2", { isVoter: true }),
      live("v3", { isVoter: true, handover: "to" }),
    ];
    await rollOut(voters, options({ probe: () => Promise.resolve(alive) }));
    expect(activations()).toEqual(["v3", "v2"]);
  });
});
