import { type CommandDecision } from "../../../../../components/fleet/conditions/commandDecision";
import { type Task } from "../../../../../components/fleet/run/task";
import { type Facts, NOTHING_FOUND } from "../../../../../components/host/facts";
import { CONNECTION, dialled, ON_MOCKS, quietly, startMocks } from "../../../mocks";
import { rollOut } from "../rollOut";

const NEEDED: CommandDecision = { kind: "needed", drift: [], nonce: "2026-01-01T00:00:00.000Z" };
const IN_ORDER: CommandDecision = { kind: "in-order" };
const VOTERS = ["a", "b", "c"];

const alive = (node: string) =>
  ({
    ...NOTHING_FOUND,
    service: { state: "running" },
    port: [],
    health: { status: 200, nodeId: node, uptimeSeconds: 600 },
    status: { alive: VOTERS, heard: { a: 1, b: 1, c: 1 } },
  }) as unknown as Facts;

const host = (node: string, decision: CommandDecision, more: Partial<Task> = {}): Task => ({
  name: node,
  connection: CONNECTION,
  isVoter: VOTERS.includes(node),
  prepare: { spec: { state: "absent", node }, decision: IN_ORDER },
  secrets: undefined,
  activate: { spec: { state: "absent", node }, decision },
  facts: alive(node),
  contents: new Map(),
  warnings: [],
  ...more,
});

/** @returns what became of the leader's restart */
async function run({ failing = "", live = VOTERS } = {}) {
  await startMocks((name) => {
    const end = name === failing ? { ok: false, outcome: "failed" } : { ok: true, outcome: "ok" };
    return {
      stdout: JSON.stringify({ phase: "activate", node: "n", steps: [], notes: [], ...end }),
    };
  });
  const down = { ...alive("c"), service: null, health: null, status: null };
  const tasks = [
    host("a", NEEDED, { restartsFor: ["new"] }),
    host("b", IN_ORDER),
    host("c", IN_ORDER),
    host("new", NEEDED, { facts: down }),
    ...["w1", "w2", "w3"].map((name) => host(name, NEEDED)),
  ];
  const results = await rollOut(tasks, {
    ...ON_MOCKS,
    leader: "a",
    maxParallel: 1,
    allowQuorumLoss: false,
    quorum: 2,
    voterReturnMilliseconds: 1,
    probe: (names) =>
      Promise.resolve(new Map(names.map((one) => [one, live.includes(one) ? alive(one) : down]))),
  });
  return results.get("a")?.activateDecision;
}

quietly();

describe("a leader that restarts only for a new host", () => {
  const others = ["new", "w1", "w2", "w3"].map((name) => `${name}-activate`);

  it("comes after all other hosts", async () => {
    await run();
    expect(dialled()).toEqual([...others, "a-activate"]);
  });

  it("is deferred if the host does not start", async () => {
    expect(await run({ failing: "new-activate" })).toMatchObject({ cause: "deferred" });
    expect(dialled()).toEqual(others);
  });

  it("is deferred without a spare vote", async () => {
    expect(await run({ live: ["a", "b"] })).toMatchObject({ cause: "deferred" });
    expect(dialled()).toEqual(others);
  });
});

it("replaces a cut-off leader without waiting for it to count the new one", async () => {
  const verdict = { phase: "activate", node: "n", steps: [], notes: [], ok: true, outcome: "ok" };
  await startMocks(() => ({ stdout: JSON.stringify(verdict) }));
  const seeing = (node: string) =>
    ({ ...alive(node), status: { alive: node === "a" ? [] : ["b", "c"], heard: {} } }) as Facts;
  const tasks = [
    host("a", NEEDED, { handover: "from", isCutOff: true }),
    host("b", NEEDED, { handover: "to" }),
    host("c", IN_ORDER),
    host("w1", NEEDED),
    host("w2", NEEDED),
  ];
  await rollOut(tasks, {
    ...ON_MOCKS,
    maxParallel: 1,
    allowQuorumLoss: false,
    quorum: 2,
    voterReturnMilliseconds: 1,
    probe: (names) => Promise.resolve(new Map(names.map((one) => [one, seeing(one)]))),
  });
  expect(dialled()).toEqual(["w1", "a", "b", "w2"].map((name) => `${name}-activate`));
});
