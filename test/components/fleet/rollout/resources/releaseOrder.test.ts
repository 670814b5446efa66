import { type CommandDecision } from "../../../../../components/fleet/conditions/commandDecision";
import { type Outcome, debtsOf } from "../../../../../components/fleet/conditions/outcome";
import { judge } from "../../../../../components/fleet/conditions/policy";
import { type RolloutOptions } from "../../../../../components/fleet/rollout/rolloutOptions";
import { keepRunningWork } from "../../../../../components/fleet/run/runningWork";
import { type Task } from "../../../../../components/fleet/run/task";
import { type Facts, NOTHING_FOUND } from "../../../../../components/host/facts";
import { type RunningJob } from "../../../../../components/host/facts/jobs";
import { renderActivate, renderPrepare } from "../../../../../components/host/render";
import { specsWith } from "../../../features/services/read";
import { planOf } from "../../../host/plans";
import { CONNECTION, dialled, ON_MOCKS, quietly, startMocks } from "../../../mocks";
import { hold } from "../../decisions";
import { rollOut } from "../rollOut";

const [OLD, NEW] = ["a".repeat(40), "b".repeat(40)];
const VOTERS = ["v1", "v2", "v3"];
const NEEDED: CommandDecision = { kind: "needed", drift: [], nonce: "now" };
const TRAINING: RunningJob = {
  pid: 7,
  kind: "training",
  program: "app.training.train",
  startedAt: "2026-01-01T00:00:00Z",
  ageSeconds: 11_100,
  accounted: true,
  endsWithDaemon: true,
};

interface Found {
  /** The commit that it runs. @default OLD */
  readonly commit?: string;
  readonly isDown?: boolean;
  readonly release?: object;
  readonly jobs?: readonly RunningJob[];
}

function factsOf(node: string, found: Found = {}): Facts {
  const { commit = OLD, isDown = false, release, jobs } = found;
  return {
    ...NOTHING_FOUND,
    node,
    release: { current: "r", good: "r", goodCommit: commit, ...release },
    source: { commit },
    service: { state: isDown ? "failed" : "running" },
    health: isDown ? null : { status: 200, nodeId: node, uptimeSeconds: 3600 },
    status: { alive: VOTERS, heard: {} },
    runningJobs: jobs,
  } as unknown as Facts;
}

/** A host that is to get the commit NEW. */
function host(name: string, found: Found = {}, more: Partial<Task> = {}): Task {
  const source = { repository: "file:///repo", commit: NEW };
  const render = { inventory: null, clusterToken: null, source };
  return {
    name,
    connection: CONNECTION,
    isVoter: VOTERS.includes(name),
    prepare: { spec: renderPrepare(planOf({ name }), render), decision: NEEDED },
    secrets: undefined,
    activate: { spec: renderActivate(planOf({ name }), render), decision: NEEDED },
    facts: factsOf(name, found),
    contents: new Map(),
    warnings: [],
    ...more,
  };
}

const voters = () => VOTERS.map((name) => host(name));
const withWork = (task: Task, decision: CommandDecision): Task => ({
  ...task,
  activate: { ...task.activate, decision },
});

type Reply = "failed" | "service failed" | "lost" | "deferred" | "not soaked";

/**
 * @param replies by command, for its first runs; all others succeed
 * @returns the activations in order, as `w1`, `w1 soaks` or `w1 waits`, and why hosts were left out
 */
async function ship(
  tasks: readonly Task[],
  replies: Record<string, Reply[]> = {},
  more: Partial<RolloutOptions> = {},
) {
  const order: string[] = [];
  await startMocks((name, { input }) => {
    if (input === undefined) return { stdout: "" };
    const { node, soakSeconds = 0, drainSeconds = 0 } = input as Record<string, number>;
    if (name.endsWith("-activate"))
      order.push(`${node}${soakSeconds > 0 ? " soaks" : ""}${drainSeconds > 0 ? " waits" : ""}`);
    const reply = replies[name]?.shift();
    const verdict = {
      phase: "activate",
      ok: reply !== "failed" && reply !== "service failed",
      switched: reply === "service failed",
      outcome: reply === "deferred" ? reply : undefined,
      soaked: soakSeconds > 0 && reply === undefined ? soakSeconds : undefined,
    };
    return { stdout: reply === "lost" ? "" : JSON.stringify(verdict) };
  });
  const options = {
    ...ON_MOCKS,
    maxParallel: 1,
    allowQuorumLoss: false,
    quorum: 2,
    leader: "v1",
    voterReturnMilliseconds: 1,
    probe: () => Promise.resolve(new Map(VOTERS.map((name) => [name, factsOf(name)]))),
    ...more,
  };
  const results = await rollOut(keepRunningWork(tasks, options.settings), options);
  const waiting = [...results].flatMap(([name, { activateDecision: decision }]) =>
    decision.kind === "waiting" ? [[name, decision.why]] : [],
  );
  return { order, waiting: Object.fromEntries(waiting) as Record<string, string> };
}

quietly();

describe("new code", () => {
  it("soaks on one worker before any other host gets it, and reaches the leader last", async () => {
    const { order } = await ship([...voters(), host("w1", { isDown: true }), host("w2")]);
    expect(order).toEqual(["w2 soaks", "w1", "v2", "v3", "v1"]);
  });

  it("soaks on a voter that does not lead where there are only voters", async () => {
    expect((await ship(voters())).order).toEqual(["v2 soaks", "v3", "v1"]);
  });

  it("is tried before a new worker starts on it, which needs no canary if there is none", async () => {
    const fresh = () => host("w0", { isDown: true, release: { current: null, good: null } });
    expect((await ship([fresh(), host("w1")])).order).toEqual(["w1 soaks", "w0"]);
    expect((await ship([fresh()])).order).toEqual(["w0"]);
  });

  it("needs no soak if a voter ran it before the fleet had verdicts, but one after a worker", async () => {
    const first = (name: string) => withWork(host(name, { commit: NEW }), { kind: "in-order" });
    expect((await ship([first("v1"), host("w2")])).order).toEqual(["w2"]);
    expect((await ship([first("w1"), host("w2")])).order).toEqual(["w2 soaks"]);
  });

  it("is not proven by a host that did not soak it", async () => {
    const { order } = await ship([host("w1"), host("w2"), host("w3")], {
      "w1-activate": ["not soaked"],
    });
    expect(order).toEqual(["w1 soaks", "w2 soaks", "w3"]);
  });

  it("reaches nobody else when it fails on the canary", async () => {
    const tasks = [...voters(), host("w1"), host("w2", { isDown: true })];
    const { order, waiting } = await ship(tasks, { "w1-activate": ["failed"] });
    expect(order.filter((entry) => entry !== "w1 soaks")).toEqual([]);
    expect([waiting["v1"], waiting["w2"]]).toEqual(Array(2).fill("held: canary w1 failed"));
  });

  it("soaks before a switch of the token", async () => {
    const tasks = [...VOTERS, "w1"].map((name) => host(name, {}, { together: "token" }));
    expect((await ship(tasks)).order).toEqual(["w1 soaks", "v1", "v2", "v3"]);
  });

  it("waits for workers that are all unreachable, unless the limit leaves them out", async () => {
    const dead = withWork(host("w1", {}, { facts: undefined }), hold("no route"));
    const { order, waiting } = await ship([...voters(), dead]);
    expect(order).toEqual([]);
    expect(waiting["v2"]).toMatch(/^held: .* tried on a worker first \(w1: no route\); --limit/);
    expect((await ship([...voters(), dead], {}, { limit: ["v*"] })).order[0]).toBe("v2 soaks");
  });
});

describe("a release that has failed", () => {
  const failed = { isDown: true, release: { failed: [{ digest: "x", commit: NEW }] } };

  it("is tried on the same worker again, although that is down", async () => {
    const { order } = await ship([...voters(), host("w1"), host("w2", failed)], {
      "w2-activate": ["failed"],
    });
    expect(order).toEqual(["w2 soaks"]);
  });

  it("is not tried on a voter when the limit leaves the workers out", async () => {
    const tasks = [...voters(), withWork(host("w1", failed), hold("limited"))];
    const { order, waiting } = await ship(tasks, {}, { limit: ["v*"] });
    expect(order).toEqual([]);
    expect(waiting["v1"]).toContain("(w1: outside p2p:limit)");
  });

  it("is not tried on a voter again where other stacks have workers", async () => {
    const tasks = [host("v1"), host("v2", failed), host("v3")];
    const { order, waiting } = await ship(tasks, {}, { hasOtherWorkers: true });
    expect(order).toEqual([]);
    expect(waiting["v3"]).toContain("p2p:shard.stacks");
  });
});

describe("training", () => {
  const jobs = [TRAINING];
  const settings = { ...ON_MOCKS.settings, drainSeconds: 600 };

  it("defers its host, and no other", async () => {
    const { order, waiting } = await ship([host("w1", { jobs }), host("w2"), host("w3")]);
    expect(order).toEqual(["w2 soaks", "w3"]);
    expect(waiting).toEqual({ w1: expect.stringMatching(/^deferred: training/) as string });
  });

  it("keeps unproven code from the voters when it defers every worker", async () => {
    const tasks = [...voters(), host("w1", { jobs }), host("w2")];
    const { order, waiting } = await ship(tasks, { "w2-activate": ["deferred"] });
    expect(order).toEqual(["w2 soaks"]);
    expect(waiting["v1"]).toMatch(/^deferred: the new release has to be tried on a worker first/);
  });

  it("is waited for in several commands, while the others go on", async () => {
    const tasks = [host("v1"), host("v2", { jobs }), host("v3"), host("w1")];
    const { order } = await ship(tasks, { "v2-activate": ["deferred", "deferred"] }, { settings });
    expect(order).toEqual(["w1 soaks", "v2", "v3", "v1", "v2 waits", "v2 waits"]);
  });

  it("is waited for on the only worker, which then is the canary", async () => {
    const tasks = [...voters(), host("w1", { jobs })];
    const { order } = await ship(tasks, { "w1-activate": ["deferred"] }, { settings });
    expect(order).toEqual(["w1 soaks", "w1 soaks waits", "v2", "v3", "v1"]);
  });

  it("is ended with endJobs", async () => {
    const ending = { settings: { ...settings, endJobs: true, drainSeconds: 0 } };
    expect((await ship([host("w1", { jobs })], {}, ending)).order).toEqual(["w1 soaks"]);
  });

  it.each<[Partial<Task>, Partial<Task>]>([
    [{ together: "token" }, { together: "token" }],
    [{ together: "paths" }, { together: "paths" }],
    [{ handover: "to" }, { handover: "from" }],
  ])("defers all of a joint change: %j", async (training, other) => {
    const tasks = [host("w1", { jobs }, training), host("w2", {}, other)];
    const { order, waiting } = await ship(tasks, {}, { settings });
    expect(order).toEqual([]);
    expect(waiting["w2"]).toMatch(/^deferred: .* waits for the training on w1$/);
    expect(dialled().includes("w1-prepare")).toBe(training.together === "token");
  });

  it("is listed with its age, like the selfplay that a restart ends", () => {
    const selfplay = { ...TRAINING, kind: "selfplay", program: "selfplay.py" } as const;
    const [task] = keepRunningWork([host("w1", { jobs: [TRAINING, selfplay] })], settings);
    expect(task?.warnings).toEqual([
      "up waits up to 600 s for these jobs, and then defers the host: training app.training.train (pid 7, 3 h 5 min)",
      "the restart ends these jobs: selfplay selfplay.py (pid 7, 3 h 5 min)",
    ]);
  });

  it("is named as what a restart of the leader can cost, unless forwarders keep results", () => {
    const notesWith = (paths: object | null) => {
      const plain = factsOf("v1");
      const facts = { ...plain, health: { ...plain.health, role: "leader" }, paths } as Facts;
      const tasks = [host("v1", {}, { facts }), host("w1", { jobs: [TRAINING] }), host("w2")];
      return keepRunningWork(tasks, settings)[0]?.plannedNotes;
    };
    expect(notesWith(null)).toEqual([
      "the leader never learns of a model whose training ends during this restart (training now: w1); path forwarders would keep the result (docs/reference/transfers.md#results-of-jobs)",
    ]);
    expect(notesWith({ watched: {} })).toEqual([]);
  });

  it("makes the light yellow, and the host pending since the first time", () => {
    const outcome = (kind: Outcome["kind"]) =>
      [{ host: "w1", role: "worker", kind, detail: `${kind}: why` }] as Outcome[];
    const none = { maxFailed: 0, maxUnreachable: 0 };
    expect(judge(outcome("deferred"), { workers: none, voters: none })).toEqual({
      light: "yellow",
      reasons: ["1 of 1 worker is deferred"],
    });
    const first = debtsOf(outcome("deferred"), {}, "Monday");
    const later = debtsOf(outcome("deferred"), debtsOf(outcome("limited"), first, "x"), "Friday");
    expect(later).toEqual({ w1: { since: "Monday", why: "deferred: why" } });
  });
});

describe("a rollback by hand", () => {
  it("is named, with the setting that keeps it if a voter names that", () => {
    const release = { rolledBackFrom: { digest: "x", commit: NEW } };
    const tasks = ["v1", "w1"].map((name) => host(name, { release }));
    expect(keepRunningWork(tasks, ON_MOCKS.settings).map((one) => one.plannedNotes)).toEqual([
      [expect.stringMatching(`^up would undo the rollback .* p2p:source.commit ${OLD}$`)],
      [expect.stringMatching(/^up would undo the rollback .* with a limit$/)],
    ]);
  });
});

describe("a lost session", () => {
  const one = { maxFailed: 1, maxUnreachable: 0 };
  const policy = { workers: one, voters: one };
  const workers = () => ["w1", "w2", "w3"].map((name) => host(name));

  it("fails one host within the policy, and holds the rest beyond it", async () => {
    const once = await ship(workers(), { "w1-activate": ["lost"] }, { policy });
    expect(once.order).toEqual(["w1 soaks", "w2 soaks", "w3"]);
    const replies: Record<string, Reply[]> = { "w1-prepare": ["lost"], "w2-activate": ["lost"] };
    const twice = await ship(workers(), replies, { policy });
    expect(twice.order).toEqual(["w2 soaks"]);
    expect(twice.waiting["w3"]).toBe("held: canary w2 failed");
  });

  it("lets the next voter restart only when the lost one is known to be back", async () => {
    const tasks = () => [...voters(), host("w1")];
    const back = await ship(tasks(), { "v2-activate": ["lost"] }, { policy });
    expect(back.order).toEqual(["w1 soaks", "v2", "v3", "v1"]);
    const gone = await ship(
      tasks(),
      { "v2-activate": ["lost"], "v2-disarm": ["lost"] },
      { policy },
    );
    expect(gone.order).toEqual(["w1 soaks", "v2"]);
    expect(gone.waiting["v3"]).toContain("not known: v2");
  });
});

describe("a change of voters", () => {
  const steps = (found: Found = {}) =>
    ["v3", "v1", "v2"].map((name, position) =>
      host(name, name === "v1" ? found : {}, { voterStep: { position, granting: [], needed: 0 } }),
    );

  it("keeps its order, and the first step soaks", async () => {
    expect((await ship(steps())).order).toEqual(["v3 soaks", "v1", "v2"]);
  });

  it("stops at a step that is deferred", async () => {
    const { order, waiting } = await ship(steps({ jobs: [TRAINING] }));
    expect(order).toEqual(["v3 soaks"]);
    expect(waiting["v2"]).toBe("deferred: the change of voters waits for v1");
  });
});

describe("services", () => {
  const changing = (name: string): Task => {
    const { activate } = specsWith(planOf({ name }), { a: { command: "a", hosts: "all" } });
    return host(name, {}, { activate: { spec: activate, decision: NEEDED }, keepsRunning: true });
  };

  it("change on one worker first, whose failure holds the others", async () => {
    const hosts = ["v1", "w1", "w2"].map(changing);
    const many = { maxParallel: 10 };
    expect((await ship(hosts, {}, many)).order).toEqual([
      "w1",
      expect.anything(),
      expect.anything(),
    ]);
    const { order, waiting } = await ship(hosts, { "w1-activate": ["service failed"] }, many);
    expect([order, waiting["w2"]]).toEqual([["w1"], expect.stringContaining("w1 failed")]);
  });

  it("that fail on the old leader do not leave the fleet without one", async () => {
    const hosts = [
      host("v1", { commit: NEW }, { handover: "from" }),
      host("v2", { commit: NEW }, { handover: "to" }),
      withWork(host("v3", { commit: NEW }), { kind: "in-order" }),
    ];
    expect((await ship(hosts, { "v1-activate": ["service failed"] })).order).toEqual(["v1", "v2"]);
    expect((await ship(hosts, { "v1-activate": ["failed"] })).order).toEqual(["v1"]);
  });
});
