import { type Outcome, type OutcomeKind } from "../../../../components/fleet/conditions/outcome";
import { allowed, judge } from "../../../../components/fleet/conditions/policy";
import { parseShare } from "../../../../components/fleet/settings/policy";

const outcome = (role: Outcome["role"], kind: OutcomeKind, index = 0): Outcome => ({
  host: `${role}-${kind}-${index}`,
  provider: "unknown",
  role,
  kind,
  detail: "",
  notes: [],
});
const all = { maxUnreachable: "34%", maxFailed: 0 } as const;
const policy = { workers: all, voters: all };

describe("parseShare", () => {
  it.each([
    [0, 0],
    [3, 3],
    ["3", 3],
    ["25%", "25%"],
    ["0%", "0%"],
    ["100%", "100%"],
    ["101%", undefined],
    [-1, undefined],
    [1.5, undefined],
    ["many", undefined],
    [true, undefined],
  ])("%j is %j", (value, expected) => {
    expect(parseShare(value)).toEqual(expected);
  });
});

describe("allowed", () => {
  it.each([
    [2, 100, 2],
    ["25%", 9, 2],
    ["34%", 4, 1],
    ["100%", 4, 4],
    ["50%", 0, 0],
  ] as const)("%s of %d is %d", (share, total, expected) => {
    expect(allowed(share, total)).toBe(expected);
  });
});

describe("judge", () => {
  it("is green for a healthy fleet, also with hosts that are not deployed", () => {
    const outcomes = [outcome("voter", "healthy"), outcome("none", "skipped")];
    expect(judge(outcomes, policy)).toEqual({ light: "green", reasons: [] });
  });

  it("is yellow within the policy", () => {
    const outcomes = [
      outcome("worker", "unreachable"),
      outcome("worker", "healthy", 1),
      outcome("worker", "changed", 2),
    ];
    expect(judge(outcomes, policy)).toEqual({
      light: "yellow",
      reasons: ["1 of 3 workers is unreachable, and a run tolerates 1"],
    });
  });

  it.each([
    [["code-rejected", "code-rejected"], ", because a canary has rejected the new code"],
    [
      ["rollout-stopped", "rollout-stopped"],
      ", because another host's failure has stopped the rollout",
    ],
    [["rollout-stopped", "vote-needed"], ""],
  ])("says of voters that are held with %j: %s", (codes, end) => {
    const outcomes = codes.map((code) => ({ role: "voter", kind: "held", code }) as const);
    expect(judge(outcomes, policy)).toEqual({
      light: "red",
      reasons: [`2 of 2 voters are held${end}`],
    });
  });

  it("says how many hosts a run tolerates, if that is any", () => {
    const outcomes = [0, 1, 2].map((one) =>
      outcome("worker", one < 2 ? "unreachable" : "healthy", one),
    );
    expect(judge(outcomes, policy).reasons).toEqual([
      "2 of 3 workers are unreachable, but a run tolerates only 1",
    ]);
  });

  it("is red beyond it, and counts held, blocked and failed hosts together", () => {
    const outcomes = [
      outcome("worker", "failed"),
      outcome("worker", "held"),
      outcome("worker", "blocked"),
      outcome("voter", "untrusted"),
    ];
    expect(judge(outcomes, policy)).toEqual({
      light: "red",
      reasons: ["1 of 1 voter is untrusted", "2 of 3 workers failed and 1 is held"],
    });
  });
});
