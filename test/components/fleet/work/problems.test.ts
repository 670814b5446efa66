import { workAlerts } from "../../../../components/fleet/settings/features/monitoring";
import { queueOf, workProblems } from "../../../../components/fleet/work/problems";
import { type Facts } from "../../../../components/host/facts";
import { PROBLEM_CASES, viewOf } from "./problemCases";

const DEFAULTS = workAlerts.parse({});

describe("problems of the work", () => {
  it.each(Object.entries(PROBLEM_CASES))("are found in %s", (name, { problems }) => {
    const found = workProblems(viewOf(name), DEFAULTS);
    expect(found.map(({ kind, host }) => (host === null ? [kind] : [kind, host]))).toEqual(
      problems,
    );
  });

  it("name the job that was lost, and not the one that runs", () => {
    expect(workProblems(viewOf("a lost claim beside a later training"), DEFAULTS)[0]?.text).toBe(
      "it claimed the training job j3600 60 min ago, but no process works on it",
    );
  });

  it("follow the limits of the alerts", () => {
    const view = viewOf("a claim without a process");
    expect(workProblems(view, { ...DEFAULTS, claimMinutes: 12 })).toEqual([]);
  });

  it("are not missed because the nodes that train were not asked", () => {
    const view = { ...viewOf("old files where nobody trains"), isPartial: true };
    expect(workProblems(view, DEFAULTS)).toHaveLength(2);
  });
});

it("takes only the queue of the node that leads, from a host that could read it", () => {
  const reports = { w1: ["w1", null], v2: ["mac", "timed out"], v3: ["mac", null] };
  const facts = new Map(
    Object.entries(reports).map(([host, [leader, error]]) => [
      host,
      { work: { queue: { leader, error } } } as Facts,
    ]),
  );
  expect(queueOf(facts, "mac")).toEqual({ leader: "mac", error: null });
  expect([queueOf(facts, "v1"), queueOf(facts, undefined)]).toEqual([undefined, undefined]);
});
