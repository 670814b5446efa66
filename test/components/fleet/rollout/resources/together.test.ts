import * as pulumi from "@pulumi/pulumi";
import { type CommandDecision } from "../../../../../components/fleet/conditions/commandDecision";
import { type RolloutOptions } from "../../../../../components/fleet/rollout/rolloutOptions";
import { type Task } from "../../../../../components/fleet/run/task";
import { type Facts, NOTHING_FOUND } from "../../../../../components/host/facts";
import { type Answer, dialled, ON_MOCKS, startMocks, quietly, CONNECTION } from "../../../mocks";
import { rollOut } from "../rollOut";

const NEEDED: CommandDecision = { kind: "needed", drift: [], nonce: "2026-01-01T00:00:00.000Z" };
const IN_ORDER: CommandDecision = { kind: "in-order" };
const spec = (node: string) => ({ state: "absent" as const, node });
const alive = (node: string) =>
  ({
    ...NOTHING_FOUND,
    service: { state: "running" },
    port: [],
    health: { status: 200, nodeId: node },
    status: { alive: [], heard: {} },
  }) as unknown as Facts;

const voter = (name: string, more: Partial<Task> = {}): Task => ({
  name,
  connection: CONNECTION,
  isVoter: true,
  prepare: { spec: spec(name), decision: IN_ORDER },
  secrets: { spec: { node: name, files: [] }, decision: NEEDED },
  activate: { spec: spec(name), decision: NEEDED },
  facts: alive(name),
  together: "token",
  contents: new Map(),
  warnings: [],
  ...more,
});

/** Every command succeeds except these. */
const answers =
  (failing: readonly string[]): Answer =>
  (name) => ({
    stdout: JSON.stringify({
      phase: "activate",
      node: "n",
      steps: [],
      notes: [],
      ...(failing.includes(name)
        ? { ok: false, outcome: "failed", error: "boom" }
        : { ok: true, outcome: "ok" }),
    }),
  });
const options: RolloutOptions = {
  ...ON_MOCKS,
  maxParallel: 1,
  allowQuorumLoss: false,
  quorum: 3,
  voterReturnMilliseconds: 1,
  probe: () => Promise.resolve(new Map()),
};

quietly();

describe("a switch of the cluster token", () => {
  it("restarts all daemons at once, voters included, after the last file is written and before other work", async () => {
    await startMocks(answers([]));
    const worker = voter("w", { isVoter: false, together: undefined });
    await rollOut([voter("a"), voter("b"), voter("c"), worker], options);
    expect(dialled()).toEqual([
      "a-secrets",
      "b-secrets",
      "c-secrets",
      "w-secrets",
      "a-activate",
      "b-activate",
      "c-activate",
      "w-activate",
    ]);
  });

  it("does not start when one of the files could not be written", async () => {
    await startMocks(answers(["b-secrets"]));
    const told = jest.spyOn(pulumi.log, "error");
    const results = await rollOut([voter("a"), voter("b"), voter("c")], options);
    expect(dialled()).toEqual(["a-secrets", "b-secrets", "c-secrets"]);
    expect(told.mock.calls.map(([text]) => text)).toEqual(["activate: boom"]);
    expect(
      [...results].map(([name, { activateDecision }]) => [name, activateDecision]),
    ).toMatchObject(
      ["a", "b", "c"].map((name) => [
        name,
        {
          kind: "waiting",
          cause: "held",
          why: "held: the token is not switched: b: its secret files could not be written",
        },
      ]),
    );
  });

  it("reports a host whose answer was lost once", async () => {
    await startMocks((name, inputs) =>
      name === "b-secrets" ? { stdout: "" } : answers([])(name, inputs),
    );
    const told = jest.spyOn(pulumi.log, "error");
    await rollOut([voter("a"), voter("b")], options);
    expect(told.mock.calls.map(([text]) => text)).toEqual(["verdict: no JSON in the output"]);
  });

  it("holds the other hosts when one restart fails", async () => {
    await startMocks(answers(["b-activate"]));
    const worker = voter("w", { isVoter: false, together: undefined });
    const results = await rollOut([voter("a"), voter("b"), worker], options);
    expect(dialled()).not.toContain("w-activate");
    expect(results.get("w")?.activateDecision).toMatchObject({
      kind: "waiting",
      cause: "held",
      code: "rollout-stopped",
      scope: "restart",
      why: "held: token b failed",
    });
  });
});

describe("paths that are turned off", () => {
  it("restart all daemons at once, and a failed one delays none", async () => {
    await startMocks(answers(["b-activate"]));
    const leaving = ["a", "b", "c"].map((name) =>
      voter(name, { together: "paths", secrets: undefined }),
    );
    const worker = voter("w", { isVoter: false, together: undefined, secrets: undefined });
    const results = await rollOut([...leaving, worker], options);
    expect(dialled()).toEqual(["a-activate", "b-activate", "c-activate", "w-activate"]);
    expect([...results].map(([name, { activate }]) => [name, activate.kind])).toEqual([
      ["a", "verdict"],
      ["b", "verdict"],
      ["c", "verdict"],
      ["w", "verdict"],
    ]);
  });
});
