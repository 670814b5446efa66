import {
  decideFailover,
  type FailoverSituation,
  type RepairOutcome,
  whyNoFailover,
} from "../../../../components/features/failover/decision";
import { readSettings } from "../../../../components/fleet/settings/fleetSettings";
import { type Facts } from "../../../../components/host/facts";
import { daemon, stopped } from "../../fleet/leader/daemons";
import { FAILOVER, inventoryText, planned } from "./fleet";

interface Voter {
  readonly missed: number;
  readonly heard?: number | null;
  readonly leader?: string;
  readonly copyAge?: number | null;
  readonly source?: string;
}

function voter(
  name: string,
  { missed, heard = missed, leader = "a", copyAge = missed + 30, source = "a" }: Voter,
): Facts {
  const standby = { source, term: 1, ageSeconds: copyAge, maxAgeSeconds: 600, error: null };
  return {
    ...daemon(name),
    paths: { absence: { leader, missedSeconds: missed, heardSecondsAgo: heard } },
    transfers: name === "b" ? { copies: { standby } } : {},
  } as unknown as Facts;
}

function withService(facts: Facts, service: object): Facts {
  return { ...facts, service: { ...facts.service, ...service } } as Facts;
}

const LOST = { missed: 900 };

function decide(
  changed: Record<string, Facts | undefined> = {},
  treatments: Record<string, RepairOutcome> = {},
  more: Partial<FailoverSituation> = {},
): string {
  const facts: typeof changed = {
    b: voter("b", LOST),
    c: voter("c", LOST),
    w: voter("w", LOST),
    ...changed,
  };
  const decision = decideFailover({
    plan: planned().plan,
    standby: "b",
    afterSeconds: 900,
    facts: (host) => facts[host],
    outcome: (host) => treatments[host] ?? "none",
    ...more,
  });
  if (decision.kind === "none") return "none";
  if (decision.kind === "promote") return `promote ${decision.to}`;
  return `${decision.kind}: ${decision.why.replace(/^.*?, but |( \(|;).*$/g, "")}`;
}

const STALE = "refuse: the standby b has no fresh copy";
const STOPPED = "wait: its daemon is only stopped";

describe("decideFailover", () => {
  it.each([
    ["most voters have missed the leader", {}, "promote b"],
    [
      "the leader waits for its volume",
      { a: { storage: [{ mount: "/data", cause: "unmounted" }] } as Facts },
      "wait: its daemon waits, because the disk at /data is not mounted",
    ],
    [
      "only the controller misses it",
      { b: voter("b", { missed: 2 }), c: voter("c", { missed: 4 }) },
      "none",
    ],
    ["only the standby and a worker miss it", { c: voter("c", { missed: 4 }) }, "none"],
    ["a voter cannot be asked", { c: undefined }, "none"],
    ["a voter misses an earlier leader", { c: voter("c", { ...LOST, leader: "x" }) }, "none"],
    ["one second is lacking", { c: voter("c", { missed: 899 }) }, "wait: the limit is 15 min"],
    [
      "the leader and the copy are a day old",
      { b: voter("b", { missed: 86_400 }), c: voter("c", { missed: 86_400 }) },
      "promote b",
    ],
    [
      "the voters were off for an hour",
      {
        b: voter("b", { ...LOST, heard: 4500, copyAge: 4530 }),
        c: voter("c", { ...LOST, heard: 4500 }),
      },
      "promote b",
    ],
    ["the copy was stale before", { b: voter("b", { ...LOST, copyAge: 1501 }) }, STALE],
    [
      "the standby lost the leader long before the others",
      { b: voter("b", { missed: 9000 }) },
      STALE,
    ],
    ["no copy is complete", { b: voter("b", { ...LOST, copyAge: null }) }, STALE],
    ["the copy is another host's", { b: voter("b", { ...LOST, source: "c" }) }, STALE],
    ["the leader runs, cut off from the voters", { a: daemon("a") }, "promote b"],
    [
      "the leader has just booted",
      { a: daemon("a", { uptime: 5 }) },
      "wait: its daemon has just started",
    ],
    ["its daemon is stopped", { a: withService(stopped("a"), { state: "stopped" }) }, STOPPED],
    ["its daemon was killed while it stopped", { a: stopped("a") }, STOPPED],
    [
      "its daemon crashes again and again",
      { a: withService(stopped("a", { uptime: 1 }), { state: "restarting", restarts: 9 }) },
      "promote b",
    ],
  ])("when %s", (_, facts, expected) => {
    expect(decide(facts)).toBe(expected);
  });

  it("tries a repair of the leader first", () => {
    expect(decide({ a: stopped("a") }, { a: "started" })).toBe(
      "wait: this pass has started its daemon",
    );
    expect(decide({ a: stopped("a") }, { a: "waiting" })).toBe(STOPPED);
    expect(decide({ a: stopped("a") }, { a: "failed" })).toBe("promote b");
  });

  it("does not promote a standby whose own repair has failed", () => {
    expect(decide({}, { b: "failed" })).toBe("refuse: the standby b needs a repair itself");
  });

  it("replaces a self-managed leader", () => {
    const { plan } = planned(inventoryText({}, { a: { p2p_managed: false } }));
    expect(plan.hosts.get("a")).toMatchObject({ selfManaged: true, coordinator: true });
    expect(decide({}, {}, { plan })).toBe("promote b");
  });

  it("fails over once", () => {
    const lost = { ...LOST, leader: "b", source: "b" };
    const facts = { a: voter("a", lost), b: undefined, c: voter("c", lost) };
    const { plan } = planned(inventoryText(), FAILOVER);
    expect(decide(facts, {}, { plan, standby: "c" })).toBe(
      "refuse: the fleet has failed over once, and nobody has chosen a leader since",
    );
  });
});

describe("whyNoFailover", () => {
  it.each([
    [{}, {}, undefined],
    [
      { p2p_voters: ["a", "b"] },
      {},
      "2 voters have to miss the leader, and a run can ask only 1; add voters",
    ],
    [{}, { b: { p2p_managed: false } }, "the standby b is self-managed, so no run can promote it"],
  ])("judges %j %j", (top, hosts, why) => {
    expect(whyNoFailover(planned(inventoryText(top, hosts)).plan, "b")).toBe(why);
  });
});

describe("p2p:failover", () => {
  const read = (text?: string) =>
    readSettings({ names: [], get: (name) => (name === "failover" ? text : undefined) });

  it.each([
    [undefined, null],
    ["false", null],
    ["true", { afterSeconds: 900 }],
    ['{"afterSeconds": 60}', { afterSeconds: 60 }],
    ['{"enabled": false, "afterSeconds": 60}', null],
  ])("reads %s", (text, failover) => {
    expect(read(text)).toMatchObject({ settings: { failover }, mistakes: [] });
  });

  it("refuses a time that a restart of the leader's forwarder would take", () => {
    expect(read('{"afterSeconds": 5}').mistakes).toEqual([
      "p2p:failover.afterSeconds: expected a number of seconds from 15 to 86400, got 5",
    ]);
  });
});
