import { areGone } from "../../../../components/fleet/voters/leadership";
import { type Facts } from "../../../../components/host/facts";
import { daemon } from "./daemons";

describe("a move whose copy of an unreachable leader has failed", () => {
  const follower = (name: string, heardAgo: number) =>
    daemon(name, { leader: "a", heard: { a: heardAgo } });
  const goesOn = (found: Record<string, Facts>, voters = ["b", "c"]) =>
    areGone(["a"], voters, new Map(Object.entries(found)));

  it("goes on once no voter hears that leader", () => {
    expect(goesOn({ b: follower("b", 90), c: follower("c", 90) })).toBe(true);
  });

  it("is held while one still does", () => {
    expect(goesOn({ b: follower("b", 90), c: follower("c", 5) })).toBe(false);
  });

  it("is held if a voter cannot say", () => {
    expect(goesOn({ b: follower("b", 90) })).toBe(false);
    expect(goesOn({}, [])).toBe(false);
  });
});
