/** How a self-managed node, studio, is judged by what the other nodes see. */

import { awaitingFolders } from "../../../../components/features/selfManaged/handover";
import { judgeMember, type MemberInput } from "../../../../components/features/selfManaged/member";
import { type Sighting, sightingOf } from "../../../../components/features/selfManaged/sighting";
import { runningOf } from "../../../../components/fleet/membership/running";
import { QuorumGuard } from "../../../../components/fleet/rollout/quorumGuard";
import { type Task } from "../../../../components/fleet/run/task";
import { judgeLeadership } from "../../../../components/fleet/voters/leadership";
import { type TrustedFacts } from "../../../../components/fleet/voters/trustedFacts";
import { type Facts } from "../../../../components/host/facts";
import { loadInventory } from "../../../../hosts/inventory";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { daemon, stopped } from "../../fleet/leader/daemons";

interface View {
  /** Age of studio's last heartbeat. */
  readonly ago?: number;
  readonly forwarder?: { up: string[]; daemon: string; folder?: string };
  readonly leader?: string;
}

function peer(name: string, { ago = 5, forwarder, leader = "studio" }: View = {}): Facts {
  const facts = daemon(name, { leader, heard: { studio: ago, h2: 1, h3: 1 } });
  return {
    ...facts,
    status: { ...facts.status, alive: ["studio", "h2", "h3"], voters: [], error: null },
    paths: forwarder ? { watched: { studio: forwarder } } : null,
  } as unknown as Facts;
}

const REACHED = { up: ["direct"], daemon: "up" };

describe("its state", () => {
  it.each<[string, Facts, Sighting["state"]]>([
    ["a recent heartbeat", peer("h2"), "up"],
    ["an old one, while the daemon still lists it", peer("h2", { ago: 90 }), "down"],
    ["a forwarder without a path", peer("h2", { forwarder: { ...REACHED, up: [] } }), "down"],
    ["a dead daemon", peer("h2", { forwarder: { ...REACHED, daemon: "refused" } }), "silent"],
    ["no running peer", stopped("h2"), "unknown"],
  ])("follows from %s", (_, facts, state) => {
    expect(sightingOf("studio", new Map([["h2", facts]])).state).toBe(state);
  });
});

it("no longer leads once a forwarder finds its daemon gone, although followers still name it", () => {
  const stateWith = (answer: string) => {
    const h2 = peer("h2", { forwarder: { ...REACHED, daemon: answer } });
    const facts = new Map([
      ["h2", h2],
      ["studio", undefined],
    ]);
    return judgeLeadership({ planned: "studio", facts }).state;
  };
  expect([stateWith("up"), stateWith("connection refused")]).toEqual(["one", "none"]);
});

describe("a rollout", () => {
  function watch(view: View) {
    const facts = new Map(["h2", "h3"].map((name) => [name, peer(name, view)]));
    const probe = jest.fn(() => Promise.resolve(facts));
    const options = { allowQuorumLoss: false, quorum: 2, voterReturnMilliseconds: 0, probe };
    const voters = ["h2", "h3", "studio"].map((name) => ({ name, facts: facts.get(name) }));
    return { probe, voters: new QuorumGuard(voters, { ...options, selfManaged: ["studio"] }) };
  }

  it("counts its vote without probing it", async () => {
    const { voters, probe } = watch({});
    expect(await voters.whyRefused("h2")).toBeUndefined();
    expect(probe.mock.calls).toEqual([[["h2", "h3"], "daemon"]]);
  });

  it("holds a voter whose restart needs that vote while it is down", async () => {
    expect(await watch({ ago: 90 }).voters.whyRefused("h2")).toContain("would leave 1 of 2");
  });

  it("counts it in a step of a change of voters only while it is up", async () => {
    const step = { position: 0, granting: ["h3", "studio"], needed: 2 };
    expect(await watch({}).voters.withoutSelfManaged(step)).toMatchObject({ needed: 1 });
    expect(await watch({ ago: 90 }).voters.withoutSelfManaged(step)).toEqual(step);
  });

  it("takes its list of voters to be the old one until its folder is installed", () => {
    const host = (n: number) => ({
      ssh_host: `192.0.2.${n}`,
      p2p_enabled: true,
      ringrift_path: "/r",
    });
    const hosts = { studio: { ...host(1), p2p_managed: false, role: "coordinator" }, h2: host(2) };
    const text = JSON.stringify({ p2p_voters: ["studio", "h2"], hosts });
    const plan = loadInventory(text, "hosts.yaml").plan as FleetPlan;
    const listWith = (installed: string[]) =>
      runningOf(plan, new Map([["h2", peer("h2")]]), ["studio"], installed)?.lists.get("studio");
    expect([listWith([]), listWith(["studio"])]).toEqual([["studio"], ["h2", "studio"]]);
  });
});

describe("its folder", () => {
  const judge = (folder: string | null, more: Partial<MemberInput> = {}) =>
    judgeMember({
      name: "studio",
      digest: "new",
      sighting: { state: "up", witnesses: ["h2"], folder },
      isForwarded: true,
      last: { digest: "new", since: "2026-01-01T00:00:00Z" },
      wasSeen: true,
      now: "2026-02-02T00:00:00Z",
      ...more,
    });

  it("is out of date until the node reports it, however many runs there were", () => {
    expect(judge("old").advice).toContain("the folder of studio is out of date");
    expect(judge("").isCurrent).toBe(false);
    expect(judge("new")).toMatchObject({ isCurrent: true, advice: undefined });
  });

  it("is out of date after a run has managed the node, whatever its peers still report", () => {
    expect(judge("new", { last: undefined }).advice).toContain("out of date");
    expect(judge("new", { last: undefined, wasSeen: false }).advice).toBeUndefined();
  });

  it("is out of date without forwarders in the run that changes it, and doubted until it is confirmed", () => {
    const last = { digest: "old", since: "2026-01-01T00:00:00Z" };
    expect(judge(null, { isForwarded: false, last }).advice).toContain("out of date");
    expect(judge(null, { isForwarded: false }).advice).toMatch(/2026-01-01.*P2P_INSTALLED=studio/);
    const { folder } = judge(null, { isForwarded: false, isConfirmed: true });
    expect(judge(null, { isForwarded: false, last: folder }).advice).toBeUndefined();
    expect(
      judge(null, { isForwarded: false, last, isConfirmed: true }).folder.confirmed,
    ).toBeUndefined();
  });

  it("comes with a warning of a disk that is nearly full", () => {
    const sighting = { state: "up", witnesses: ["h2"], folder: "new", diskPercent: 86 } as const;
    expect(judge("new", { sighting }).outcome.notes[0]).toContain("less than 15 % free");
  });

  it("is awaited at first, while a node that was seen before is unreachable", () => {
    const sighting = { state: "down", witnesses: [], folder: null } as const;
    expect(judge(null, { sighting, wasSeen: false }).outcome.kind).toBe("awaited");
    expect(judge(null, { sighting }).outcome.kind).toBe("unreachable");
  });
});

describe("a move of the leader", () => {
  function move(facts: Facts, planned: string, isCurrent: boolean, isForwarded: boolean) {
    const step = { spec: { state: "present" }, decision: { kind: "needed" } };
    const task = { name: "h2", facts, prepare: step, activate: step } as unknown as Task;
    const members = new Map([["studio", { isCurrent }]]);
    const seen: ReadonlyMap<string, Facts | undefined> = new Map([["h2", facts]]);
    return awaitingFolders([task], members, planned, isForwarded, seen as TrustedFacts)[0]?.activate
      .decision;
  }

  it("to it leaves the old leader running until its folder is installed", () => {
    const leading = peer("h2", { leader: "h2", forwarder: REACHED });
    expect(move(leading, "studio", false, true)).toMatchObject({ cause: "deferred" });
    expect(move(leading, "studio", true, true)).toEqual({ kind: "needed" });
  });

  it("from it waits for its folder unless a forwarder makes it step down", () => {
    expect(move(peer("h2"), "h2", false, false)).toMatchObject({ cause: "deferred" });
    expect(move(peer("h2"), "h2", false, true)).toEqual({ kind: "needed" });
  });
});
