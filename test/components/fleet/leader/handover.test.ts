import { type CommandDecision } from "../../../../components/fleet/conditions/commandDecision";
import { assignLeader } from "../../../../components/fleet/state/leader";
import { readState } from "../../../../components/fleet/state/read";
import { type HandoverHost, planHandover } from "../../../../components/fleet/voters/handover";
import { type TrustedFacts } from "../../../../components/fleet/voters/trustedFacts";
import { type Facts } from "../../../../components/host/facts";
import { hold, waiting } from "../decisions";
import { daemon, stopped } from "./daemons";

const NEEDED: CommandDecision = { kind: "needed", drift: [], nonce: "n" };
const host = (name: string, facts: Facts | undefined, decision: CommandDecision = NEEDED) => ({
  name,
  facts,
  decision,
  isLeaving: false,
});
const OLD = daemon("a", { leader: "a", flag: true });
const NEW = daemon("b", { leader: "a", flag: false });
const UNREACHABLE: CommandDecision = waiting("unreachable", "timed out");

/** All hosts are voters here. */
function plan(hosts: HandoverHost[], planned: string, former: string[]) {
  const seen: ReadonlyMap<string, Facts | undefined> = new Map(
    hosts.map(({ name, facts }) => [name, facts]),
  );
  return planHandover(hosts, planned, former, seen as TrustedFacts);
}

describe("a handover", () => {
  it("is found from the hosts alone, without the stack's memory", () => {
    expect(plan([host("a", OLD), host("b", NEW)], "b", [])).toEqual({
      to: "b",
      from: ["a"],
      held: new Map(),
    });
  });

  it("is not needed where the leader has its flag, even if others lead by Raft", () => {
    const hosts = [
      host("a", daemon("a", { leader: "a" })),
      host("b", daemon("b", { leader: "b" })),
    ];
    expect(plan(hosts, "b", [])).toBeUndefined();
  });

  it("is not needed in a new fleet", () => {
    expect(plan([host("b", { ...stopped("b"), files: {} })], "b", [])).toBeUndefined();
  });

  it.each([
    ["unreachable", host("a", undefined, UNREACHABLE)],
    ["not running", host("a", stopped("a", { flag: true }), hold("limit"))],
  ])("does not wait for an old leader that is %s", (_, old) => {
    expect(plan([old, host("b", NEW)], "b", ["a"])).toEqual({
      to: "b",
      from: [],
      held: new Map(),
    });
  });

  it("holds the new leader while the old one cannot be changed", () => {
    const { held } = plan([host("a", OLD, hold("limit")), host("b", NEW)], "b", ["a"])!;
    expect([...held]).toEqual([["b", "the old leader a has to stop first"]]);
  });

  it("holds the old leader while the new one cannot be reached", () => {
    const { held } = plan([host("a", OLD), host("b", undefined, UNREACHABLE)], "b", [])!;
    expect([...held]).toEqual([["a", "it keeps leading until b can take over"]]);
  });
});

describe("the stack's memory of the leader", () => {
  it("keeps the term until the leader moves, and collects former leaders", () => {
    const first = { ...assignLeader("a"), stepsDown: true };
    expect(assignLeader("a", first)).toBe(first);
    const third = assignLeader("c", assignLeader("b", first));
    expect(third).toMatchObject({ node: "c", term: 3, stepsDown: false });
    expect(third.pending).toEqual([
      { host: "a", stepsDown: true },
      { host: "b", stepsDown: false },
    ]);
    expect(assignLeader("a", third).pending.map(({ host }) => host)).toEqual(["b", "c"]);
  });

  it("finds the leader of an older stack in its nodeConf, as one that cannot step down", () => {
    const nodeConf = { a: 'IS_COORDINATOR="false"\n', b: 'IS_COORDINATOR="true"\n' };
    const older = readState({ nodeConf }, "leader").leader;
    expect(assignLeader("a", older)).toMatchObject({
      term: 2,
      pending: [{ host: "b", stepsDown: false }],
    });
  });
});
