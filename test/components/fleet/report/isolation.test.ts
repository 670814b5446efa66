import { type Outcome } from "../../../../components/fleet/conditions/outcome";
import { judge } from "../../../../components/fleet/conditions/policy";
import { isolatedNodes, withIsolated } from "../../../../components/fleet/report/isolation";
import { type Facts } from "../../../../components/host/facts";

/** Facts of a running daemon. */
function daemon(node: string, alive: readonly string[], uptimeSeconds = 300, error?: string) {
  const status = { nodeId: node, alive, error: error ?? null };
  const health = { status: 200, nodeId: node, uptimeSeconds };
  return { service: { state: "running" }, health, status } as unknown as Facts;
}
const isolatedOf = (nodes: Readonly<Record<string, Facts | undefined>>) => [
  ...isolatedNodes(new Map(Object.entries(nodes))),
];

describe("isolatedNodes", () => {
  const others = { h1: daemon("h1", ["h2"]), h2: daemon("h2", ["h1"]) };

  it.each([
    ["has no peer", daemon("c1", []), ["c1"]],
    ["knows only itself", daemon("c1", ["c1"]), ["c1"]],
    ["has a peer", daemon("c1", ["h1"]), []],
    ["has just started", daemon("c1", [], 59), []],
    ["does not say", daemon("c1", [], 300, "timed out"), []],
    ["was not looked at", undefined, []],
  ])("judges a node that %s", (_case, c1, expected) => {
    expect(isolatedOf({ ...others, c1 })).toEqual(expected);
  });

  it("reports none in a fleet in which no other daemon runs", () => {
    expect(isolatedOf({ h1: daemon("h1", []), h2: undefined })).toEqual([]);
  });

  it("reports both of two that have lost each other", () => {
    expect(isolatedOf({ h1: daemon("h1", []), h2: daemon("h2", []) })).toEqual(["h1", "h2"]);
  });
});

describe("withIsolated", () => {
  const outcome = (host: string, kind: Outcome["kind"]): Outcome => ({
    host,
    kind,
    provider: "vast",
    role: "worker",
    detail: "",
    notes: [],
  });
  const none = { maxUnreachable: 0, maxFailed: 0 };

  it("turns a run that changes nothing red", () => {
    const ended = withIsolated(
      [outcome("h1", "healthy"), outcome("c1", "healthy")],
      new Set(["c1"]),
    );
    expect(ended.map(({ kind }) => kind)).toEqual(["healthy", "isolated"]);
    expect(judge(ended, { workers: none, voters: none })).toEqual({
      light: "red",
      reasons: ["1 of 2 workers failed"],
    });
  });

  it("adds only a note when the state is from before a change", () => {
    const ended = withIsolated(
      [outcome("h1", "changed"), outcome("c1", "healthy")],
      new Set(["c1"]),
    );
    expect(ended.map(({ kind, notes }) => ({ kind, notes }))).toEqual([
      { kind: "changed", notes: [] },
      { kind: "healthy", notes: ["the daemon runs and has no peer, as seen before this run"] },
    ]);
  });
});
