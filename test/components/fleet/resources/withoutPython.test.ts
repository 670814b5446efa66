import * as pulumi from "@pulumi/pulumi";
import { withPython } from "../../../../components/fleet/converge/withoutPython";
import { type HostGoal } from "../../../../components/fleet/run/goals";
import { type RunStart } from "../../../../components/fleet/run/hooks";
import { type ProbeResult } from "../../../../components/host/probe/types";

const found = (facts: object) =>
  ({ class: "degraded", facts, reason: "", milliseconds: 1 }) as ProbeResult;
const BARE = found({ python: null });
const WHOLE = found({ python: {}, elevated: true, init: "systemd" });

const goal = (name: string, state = "present") =>
  ({ name, prepare: { state }, target: { connection: name, request: {} } }) as unknown as HostGoal;
const goals = [goal("bare"), goal("broken"), goal("whole"), goal("other"), goal("gone", "absent")];
const probes = new Map(goals.map(({ name }) => [name, name === "whole" ? WHOLE : BARE]));

async function run(isPreview: boolean) {
  await pulumi.runtime.setMocks({ newResource: jest.fn(), call: jest.fn() }, "p", "s", isPreview);
  const stage = jest.fn((name: unknown) => Promise.resolve(name === "broken" ? "E: x" : undefined));
  const config = { limit: ["bare", "broken", "whole", "gone"], aptMirror: null };
  const start = { config, connector: { stage } } as unknown as RunStart;
  const after = await withPython(goals, probes, start, (again) =>
    Promise.resolve(new Map(again.map(({ name }) => [name, WHOLE]))),
  );
  return { after: Object.fromEntries(after), staged: stage.mock.calls.map(([name]) => name) };
}

describe("a host without Python", () => {
  it("gets it and is probed again, unless it leaves or is outside the limit", async () => {
    const { after, staged } = await run(false);
    expect(staged).toEqual(["bare", "broken"]);
    expect(after).toMatchObject({ bare: WHOLE, whole: WHOLE, other: BARE, gone: BARE });
    expect(after["broken"]).toMatchObject({ class: "degraded", facts: null, reason: "E: x" });
  });

  it("is not changed by a preview", async () => {
    expect(await run(true)).toEqual({ after: Object.fromEntries(probes), staged: [] });
  });
});
