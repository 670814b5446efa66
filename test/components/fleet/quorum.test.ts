import { hasMet, isSilent, votesOf, whyNotDown } from "../../../components/fleet/voters/quorum";
import { type Facts } from "../../../components/host/facts";

const state = (alive: string[], quorum: number) => ({ alive: new Set(alive), quorum });

describe("whyNotDown", () => {
  it("allows a restart that keeps the quorum", () => {
    expect(whyNotDown("a", state(["a", "b", "c", "d"], 3))).toBeUndefined();
  });

  it("refuses a restart that would break the quorum, and names the votes", () => {
    expect(whyNotDown("a", state(["c", "a", "b"], 3))).toBe(
      "restarting voter a would leave 2 of 3 votes that the quorum needs (alive: a, b, c); P2P_ALLOW_QUORUM_LOSS=true overrides this for one run",
    );
  });

  it("always allows starting a voter that is stopped", () => {
    expect(whyNotDown("x", state(["a", "b", "c"], 3))).toBeUndefined();
  });

  it("does not treat a voter that does not answer as stopped", () => {
    const unsure = { alive: new Set(["a", "b"]), doubtful: new Set(["c"]), quorum: 2 };
    // Two others are known to be alive.
    expect(whyNotDown("c", unsure)).toBeUndefined();
    expect(whyNotDown("a", unsure)).toBe(
      "restarting voter a would leave 1 of 2 votes that the quorum needs (alive: a, b; not known: c); P2P_ALLOW_QUORUM_LOSS=true overrides this for one run",
    );
    const none = { alive: new Set<string>(), doubtful: new Set(["a", "b"]), quorum: 2 };
    expect(whyNotDown("a", none)).toContain("would leave 0 of 2 votes");
    expect(whyNotDown("a", { ...none, doubtful: new Set(["a"]) })).toBeUndefined();
  });

  it("allows every restart when there is no quorum", () => {
    expect(whyNotDown("a", state(["a", "b"], 3))).toBeUndefined();
    expect(whyNotDown("a", state([], 3))).toBeUndefined();
  });
});

describe("hasMet", () => {
  const facts = (uptimeSeconds: number | null, heard: Record<string, number>, alive: string[]) =>
    ({ health: { uptimeSeconds }, status: { heard, alive } }) as unknown as Facts;

  it.each([
    ["a heartbeat since the start", facts(10, { b: 9 }, ["b"]), true],
    ["only one from before the start", facts(10, { b: 11 }, ["b"]), false],
    ["nobody yet", facts(10, {}, []), false],
    // Without an uptime, the daemon's list of peers is trusted.
    ["no uptime, but a peer", facts(null, { b: 11 }, ["b"]), true],
    ["no ages, but a peer", facts(10, {}, ["b"]), true],
    ["nothing known", undefined, false],
  ])("%s", (_what, found, expected) => {
    expect(hasMet(found, "b")).toBe(expected);
  });
});

describe("votesOf", () => {
  const ours = { pid: 1, ours: true, name: "u" };
  const running = (node: string, heard: Record<string, number> = {}) =>
    ({
      service: { state: "running" },
      port: [ours],
      health: { status: 200, nodeId: node },
      status: { heard, alive: Object.keys(heard) },
    }) as unknown as Facts;
  const late = { ...running("c"), health: { status: 0, nodeId: null } } as unknown as Facts;

  it("separates live and silent voters, and those that others have heard recently", () => {
    const facts = new Map([
      ["a", running("a", { d: 59, e: 61 })],
      ["b", running("somebody else")],
      ["c", late],
      ["g", { ...late, service: { state: "failed" } } as unknown as Facts],
    ]);
    expect(votesOf(["a", "b", "c", "d", "e", "f", "g"], facts)).toEqual({
      alive: new Set(["a"]),
      silent: new Set(["c"]),
      unknown: new Set(["d"]),
    });
  });

  it("does not count a voter as silent when its port is free or used by another program", () => {
    expect(isSilent({ ...late, port: [] })).toBe(false);
    expect(isSilent({ ...late, port: [{ ...ours, ours: false }] })).toBe(false);
    expect(isSilent(undefined)).toBe(false);
  });
});
