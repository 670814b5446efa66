import { exitCodeOf } from "../../../../cli/shared/health/exitCode";
import { describeLeadership } from "../../../../components/fleet/leader/leadershipText";
import { judgeLeadership } from "../../../../components/fleet/voters/leadership";
import { type Facts } from "../../../../components/host/facts";
import { daemon, stopped } from "./daemons";

function judge(
  hosts: Record<string, Facts | undefined>,
  planned: string | null = "a",
  started: string[] = [],
) {
  const facts = new Map(Object.entries(hosts));
  return judgeLeadership({ planned, facts, started: new Set(started) });
}

const A_LEADS = daemon("a", { leader: "a" });
const follower = (heardAgo: number) => daemon("b", { leader: "a", heard: { a: heardAgo } });

describe("leadership", () => {
  it("names the leader, its followers and the hosts without an answer", () => {
    expect(judge({ a: A_LEADS, b: follower(5), c: daemon("c"), d: undefined })).toEqual({
      state: "one",
      planned: "a",
      leaders: ["a"],
      indirect: [],
      followers: [
        { leader: "a", hosts: ["b"] },
        { leader: null, hosts: ["c"] },
      ],
      silent: ["d"],
    });
  });

  it("counts a follower that takes itself for the effective leader", () => {
    const found = judge({ a: A_LEADS, b: daemon("b", { leader: "a", effective: "b", uptime: 5 }) });
    expect(describeLeadership(found)).toBe(
      "several: a, b lead at the same time; the inventory chooses a",
    );
  });

  it("says when the only leader is not the inventory's", () => {
    expect(describeLeadership(judge({ a: A_LEADS, b: follower(5) }, "b"))).toBe(
      "a; the inventory chooses b",
    );
  });

  it("does not believe followers that name a dead leader", () => {
    expect(judge({ a: undefined, b: follower(90) }).state).toBe("none");
    expect(judge({ a: stopped("a"), b: follower(5) }).state).toBe("none");
    const paths = { watched: { a: { up: [] } } };
    const cutOff = { ...follower(5), paths } as unknown as Facts;
    expect(judge({ a: undefined, b: cutOff }).state).toBe("none");
  });

  it("counts a leader that only the controller cannot reach", () => {
    expect(judge({ a: undefined, b: follower(5) })).toMatchObject({
      state: "one",
      indirect: ["a"],
    });
  });

  it("counts an unreachable old leader beside the new one only after the move has settled", () => {
    const hosts = (uptime: number) => ({
      a: undefined,
      b: follower(5),
      c: daemon("c", { leader: "c", uptime }),
    });
    expect(judge(hosts(10), "c").leaders).toEqual(["c"]);
    expect(judge(hosts(300), "c").state).toBe("several");
  });

  it("waits two minutes for a leader that has just started", () => {
    expect(judge({ a: daemon("a", { uptime: 119 }), b: daemon("b") }).state).toBe("waiting");
    expect(judge({ a: daemon("a", { uptime: 120 }), b: daemon("b") }).state).toBe("none");
    expect(judge({ a: stopped("a"), b: daemon("b") }, "a", ["a"]).state).toBe("waiting");
  });

  it("waits for a new fleet without a coordinator too, but not for one restarted worker", () => {
    const young = daemon("b", { uptime: 10 });
    expect(judge({ b: young }, null).state).toBe("waiting");
    expect(judge({ b: young, c: daemon("c") }, null).state).toBe("none");
    expect(judge({ a: undefined, b: young, c: daemon("c") }).state).toBe("none");
  });

  it("does not wait for a leader that has ended, or is in a crash loop", () => {
    expect(judge({ a: stopped("a"), b: daemon("b", { uptime: 10 }) }).state).toBe("none");
    const facts = daemon("a", { uptime: 1 });
    const crashing = { ...facts, service: { ...facts.service, restarts: 9 }, health: null };
    expect(judge({ a: crashing as Facts, b: daemon("b") }).state).toBe("none");
  });

  it("is unknown if nobody could be asked, or the leader is in another stack", () => {
    expect(judge({ a: undefined, b: undefined }).state).toBe("unknown");
    expect(judge({ b: daemon("b", { leader: "a" }) }).state).toBe("unknown");
    expect(judge({ b: follower(5) }).state).toBe("one");
    expect(judge({ b: daemon("b") }).state).toBe("none");
  });

  it("makes fleet status fail with none or several", () => {
    const voters = { declared: 1, alive: 1, quorum: 1, margin: 0 };
    const codeOf = (hosts: Record<string, Facts>) =>
      exitCodeOf({ hosts: [], voters, tunnels: null, leader: { ...judge(hosts), warnings: [] } });
    expect(codeOf({ a: A_LEADS })).toBe(0);
    expect(codeOf({ a: daemon("a", { uptime: 3 }) })).toBe(0);
    expect(codeOf({ a: daemon("a") })).toBe(1);
    expect(codeOf({ a: A_LEADS, b: daemon("b", { leader: "b" }) })).toBe(1);
  });
});
