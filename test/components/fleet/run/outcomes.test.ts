import { type CommandResult } from "../../../../components/fleet/run/commandResult";
import { outcomesOf } from "../../../../components/fleet/run/outcomes";
import { type Task, type TaskResult } from "../../../../components/fleet/run/task";
import { renderAbsent } from "../../../../components/host/render";
import { parseVerdict } from "../../../../components/host/verdict";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { planOf } from "../../host/plans";
import { CONNECTION } from "../../mocks";

const ended = (phase: string, more: object): CommandResult => {
  const verdict = parseVerdict(JSON.stringify({ phase, ok: true, ...more }));
  if (!verdict.ok) throw new Error(verdict.error);
  return { kind: "verdict", verdict: verdict.value };
};

describe("the notes on a host", () => {
  const decision = { kind: "in-order" } as const;
  const step = { spec: renderAbsent("h1"), decision };
  const task: Task = {
    name: "h1",
    connection: CONNECTION,
    isVoter: false,
    facts: undefined,
    prepare: step,
    secrets: undefined,
    activate: step,
    contents: new Map(),
    warnings: [],
  };
  const notes = (secrets: CommandResult) => {
    const waits = ["cloudflared waits for /etc/ringrift/tunnel-token", "competes: unit p2p"];
    const result: TaskResult = {
      prepare: ended("prepare", { notes: waits, untilSecrets: [0] }),
      secrets,
      activateDecision: decision,
      join: { kind: "not run" },
      activate: { kind: "not run" },
    };
    const plan = { hosts: new Map([["h1", planOf({ name: "h1" })]]) } as unknown as FleetPlan;
    const tasks = new Map([["h1", task]]);
    return outcomesOf(plan, tasks, new Map([["h1", result]]), () => []).flatMap((one) => one.notes);
  };

  it("do not name a service that waited for its secret files until the next command", () => {
    expect(notes(ended("secrets", {}))).toEqual(["competes: unit p2p"]);
    expect(notes(ended("secrets", { ok: false, error: "no room" }))).toEqual([
      "cloudflared waits for /etc/ringrift/tunnel-token",
      "competes: unit p2p",
    ]);
  });
});
