import { stateOf } from "../../../../components/fleet/report/state";
import { judgeWork } from "../../../../components/fleet/work/judge";
import { type Facts } from "../../../../components/host/facts";
import { type ProbeResult } from "../../../../components/host/probe/types";
import { WORKING } from "../work/cases";

const REASON = "u is neither root nor has passwordless sudo";
const running = {
  elevated: true,
  service: { state: "running", detail: "" },
  health: { status: 200, nodeId: "h1", healthy: true, error: null },
  port: [{ pid: 7, ours: true, name: "pid 7 (python3)" }],
  lastError: null,
  refusedWork: [],
};

function stateWith(facts: object, isDegraded = false) {
  const told = { facts: { ...running, ...facts } as unknown as Facts, milliseconds: 1 };
  const probe: ProbeResult = isDegraded
    ? { class: "degraded", reason: REASON, ...told }
    : { class: "ready", ...told };
  return stateOf("h1", probe);
}

describe("stateOf", () => {
  it("names the cause instead of busy", () => {
    const health = { ...running.health, healthy: false };
    const facts = { ...running, health, work: { ...WORKING, diskPercent: 72 } } as unknown as Facts;
    const probe: ProbeResult = { class: "ready", facts, milliseconds: 1 };
    expect(stateOf("h1", probe, judgeWork(facts, undefined))).toEqual({
      state: "HEALTHY",
      detail: "gets no work: disk 72 % full (limit 70 %)",
    });
  });

  it("names the port that another program has", () => {
    const facts = {
      ...running,
      port: [{ pid: 9, ours: false, name: "pid 9 (nc)" }],
    } as unknown as Facts;
    expect(stateOf("h1", { class: "ready", facts, milliseconds: 1 }, undefined, 8780).detail).toBe(
      "blocked by pid 9 (nc), another program on the daemon's port 8780",
    );
  });

  const unseen = [{ pid: null, ours: false, name: "a process that is not visible from here" }];

  it.each([
    ["well", {}, "HEALTHY", ""],
    ["busy", { health: { ...running.health, healthy: false } }, "HEALTHY", "busy"],
    [
      "a leader that gives a node no work",
      { refusedWork: ["h9"] },
      "HEALTHY",
      expect.stringMatching(/^it leads, and its queue gives no work to h9/),
    ],
    [
      "somebody else's",
      { port: [{ pid: 9, ours: false, name: "pid 9" }] },
      "BLOCKED",
      "blocked by pid 9, another program on the daemon's port",
    ],
    [
      "not visible to root",
      { port: unseen },
      "BLOCKED",
      `blocked by ${unseen[0]?.name}, another program on the daemon's port`,
    ],
  ])("%s", (_case, facts, state, detail) => {
    expect(stateWith(facts)).toEqual({ state, detail });
  });

  it.each([
    [5, "ModuleNotFoundError: x", "CRASHED", "ModuleNotFoundError: x"],
    [3, "ModuleNotFoundError: x", "CRASHED", "ModuleNotFoundError: x"],
    [2, "ModuleNotFoundError: x", "STARTING", "ModuleNotFoundError: x"],
    [1, "ModuleNotFoundError: x", "STARTING", "ModuleNotFoundError: x"],
    [0, "ModuleNotFoundError: x", "STARTING", "does not listen yet"],
    [5, null, "STARTING", "does not listen yet"],
  ])("after %d restarts, does not listen, last error %s", (restarts, lastError, state, detail) => {
    const service = { ...running.service, restarts };
    const facts = { service, lastError, port: [], health: null };
    expect(stateWith(facts)).toEqual({ state, detail });
  });

  const silent = { status: 0, nodeId: null, healthy: null, error: "timed out" };
  const hung = "the daemon holds its port, but does not answer: timed out";
  it.each([
    [5, { health: silent }, "NOT ANSWERING", hung],
    [3600, { health: silent }, "NOT ANSWERING", hung],
    [3600, { health: silent, elevated: false, port: unseen }, "NOT ANSWERING", hung],
    [60, { health: null, port: [] }, "STARTING", "does not listen yet"],
    [61, { health: null, port: [] }, "NOT ANSWERING", "the daemon runs, but does not listen"],
    [5, { health: { ...running.health, nodeId: "h2" } }, "STARTING", "answers as h2"],
    [61, { health: { ...running.health, nodeId: "h2" } }, "NOT ANSWERING", "answers as h2"],
    [
      61,
      { health: { ...running.health, status: 500 } },
      "NOT ANSWERING",
      "answers with status 500",
    ],
  ])("%d s after its start, with %j: %s", (age, facts, state, detail) => {
    const at = "2026-01-02T03:04:05Z";
    const service = { ...running.service, restarts: 0, startedAt: Date.parse(at) / 1000 - age };
    expect(stateWith({ at, service, ...facts })).toEqual({ state, detail });
  });

  it("does not name an owner of the port that only root could see, and reports the missing root access", () => {
    expect(stateWith({ elevated: false, port: unseen }, true)).toEqual({
      state: "HEALTHY",
      detail: REASON,
    });
  });
});
