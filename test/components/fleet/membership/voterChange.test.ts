import * as fc from "fast-check";
import { safeSteps, withVoters } from "../../../../components/fleet/membership/safeSteps";
import {
  planVoterChange,
  type Running,
  type WantedVoters,
} from "../../../../components/fleet/membership/voterChange";

const HOSTS = [..."abcdefg"];

/** `a` leads. Lists are written as letters. */
function change(from: string, to: string, dead = ""): [Running, WantedVoters] {
  const alive = HOSTS.filter((name) => !dead.includes(name));
  return [
    { leader: "a", lists: new Map(alive.map((name) => [name, [...from]])), reached: new Set(from) },
    {
      voters: [...to],
      leader: "a",
      effective: new Set(to),
      deployed: new Set(HOSTS),
      changeable: new Set(alive),
    },
  ];
}

function orderOf(running: Running, wanted: WantedVoters): string {
  const planned = planVoterChange(running, wanted);
  if (planned.kind === "unsafe") return "unsafe";
  const waiting = planned.waiting.length > 0 ? `, not ${planned.waiting.join("")}` : "";
  return [...planned.steps.keys()].join("") + waiting;
}

describe("a change of voters in one run", () => {
  it.each([
    ["nothing changes", "abc", "abc", "", ""],
    ["one is added", "abc", "abcd", "", "dbca"],
    ["two are added", "abc", "abcde", "", "debca"],
    ["the second is added", "a", "ab", "", "ba"],
    ["the third is added", "ab", "abc", "", "cab"],
    ["one of five is removed", "abcde", "abcd", "", "bcdae"],
    ["one of four is removed", "abcd", "abc", "", "abcd"],
    ["one of three is removed", "abc", "ab", "", "bac"],
    ["one of two is removed", "ab", "a", "", "ab"],
    ["one is replaced", "abc", "abd", "", "dabc"],
    ["a dead one is replaced", "abc", "abd", "c", "dab"],
    ["a dead one of three is removed", "abc", "ab", "c", "a, not b"],
    ["a lost quorum is mended", "abc", "ade", "bc", "dea"],
    ["a lost quorum is mended by shrinking", "abc", "a", "bc", "a"],
    ["two of three are replaced", "abc", "ade", "", "unsafe"],
    ["the live one is replaced beside a dead one", "abc", "acd", "c", "unsafe"],
    ["dead ones are added", "a", "abc", "bc", "unsafe"],
    ["the leader stops being a voter", "abc", "bcd", "", "unsafe"],
  ])("%s", (_, from, to, dead, order) => {
    expect(orderOf(...change(from, to, dead))).toBe(order);
  });

  it("continues an interrupted run from the lists that the daemons have", () => {
    const [running, wanted] = change("abc", "abd");
    const lists = new Map([...running.lists, ["d", [..."abd"]], ["a", [..."abd"]]]);
    expect(orderOf({ ...running, lists, reached: new Set("abd") }, wanted)).toBe("b");
  });

  it("restarts no voter that a leader outside the limit needs", () => {
    const [running, wanted] = change("abc", "ade");
    expect(orderOf(running, { ...wanted, changeable: new Set("bcde") })).toBe("deb, not c");
  });

  it("does not rely on a former voter whose address the leader has lost already", () => {
    const [running, wanted] = change("abc", "ab");
    expect(orderOf({ ...running, reached: new Set("ab") }, wanted)).toBe("ac, not b");
  });

  it("moves the leader along only if the new one gets a majority at once", () => {
    const [running, wanted] = change("abc", "abd");
    expect(orderOf(running, { ...wanted, leader: "d" })).toBe("bc");
    const [five, next] = change("abcde", "abcdf");
    expect(orderOf(five, { ...next, leader: "f" })).toBe("unsafe");
  });
});

/** Replays a run, counting votes without the code under test. @returns the lists after it */
function replay(running: Running, wanted: WantedVoters): Running {
  const planned = planVoterChange(running, wanted);
  if (planned.kind === "unsafe") throw new Error(`refused: ${wanted.voters.join("")}`);
  const lists = new Map(running.lists);
  const asked = [...wanted.effective, planned.stillAsked];
  const expectMajority = (down?: string) => {
    const own = lists.get("a") ?? [];
    const votes = own.filter(
      (name) =>
        name !== down &&
        asked.includes(name) &&
        [name, "a"].every((needed) => lists.get(name)?.includes(needed)),
    );
    expect(votes.length * 2).toBeGreaterThan(own.length);
  };
  expectMajority();
  for (const name of planned.steps.keys()) {
    if (name !== "a") expectMajority(name);
    lists.set(name, wanted.voters);
    expectMajority();
  }
  expect(lists.get("a")).toEqual(wanted.voters);
  return { leader: "a", lists, reached: wanted.effective };
}

describe("any change of voters", () => {
  const some = fc.subarray(HOSTS.slice(1)).map((names) => names.join(""));
  const list = some.map((names) => `a${names}`);
  const hasQuorum = (voters: string, dead: string) =>
    [...voters].filter((name) => !dead.includes(name)).length * 2 > voters.length;
  const many = { numRuns: 500 };

  it("keeps the majority at every moment if it is accepted", async () => {
    const property = fc.property(list, list, some, (from, to, dead) => {
      fc.pre(hasQuorum(from, dead));
      const pair = change(from, to, dead);
      fc.pre(planVoterChange(...pair).kind === "safe");
      replay(...pair);
    });
    await fc.assert(property, many);
  });

  it("has steps that are each accepted and safe, and always has some in a healthy fleet", async () => {
    const property = fc.property(list, list, fc.oneof(fc.constant(""), some), (from, to, dead) => {
      fc.pre(hasQuorum(from, dead));
      const [running, wanted] = change(from, to, dead);
      const steps = safeSteps(running, wanted);
      if (dead === "" || steps) expect(steps?.at(-1)).toEqual([...to]);
      steps?.reduce((now, voters) => replay(now, withVoters(wanted, voters)), running);
    });
    await fc.assert(property, many);
  });

  it("is completed in one run if it adds or removes one voter of a healthy fleet", async () => {
    const property = fc.property(list, fc.constantFrom(...HOSTS.slice(1)), (from, name) => {
      const to = from.includes(name) ? from.replace(name, "") : from + name;
      expect(planVoterChange(...change(from, to))).toMatchObject({ kind: "safe", waiting: [] });
    });
    await fc.assert(property, many);
  });

  it("is accepted if the quorum is lost already", async () => {
    const property = fc.property(list, list, some, (from, to, dead) => {
      fc.pre(!hasQuorum(from, dead));
      expect(planVoterChange(...change(from, to, dead)).kind).toBe("safe");
    });
    await fc.assert(property, many);
  });
});
