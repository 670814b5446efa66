import {
  decideToken,
  type TokenDecision,
  type TokenHolder,
  type TokenRules,
} from "../../../components/fleet/common/token";

const host = (
  name: string,
  canHave: boolean,
  requires?: string | null,
  addsToken = false,
): TokenHolder => ({ name, canHave, requires, addsToken });
const lending = (name: string, canHave: boolean, requires: string | null): TokenHolder =>
  host(name, canHave, requires, true);

/** The decision with the hosts' tokens as one object. */
const decide = (wanted: string | null, hosts: readonly TokenHolder[], rules?: TokenRules) => {
  const { required, ...rest }: TokenDecision = decideToken(wanted, hosts, rules);
  return { ...rest, required: Object.fromEntries(required) };
};

describe("decideToken without forwarders", () => {
  it("requires the token at once in a new fleet, since every host gets its file first", () => {
    expect(decide("new", [host("a", true), host("b", true)])).toEqual({
      required: { a: "new", b: "new" },
      missing: [],
      change: "none",
      withoutForwarder: [],
    });
  });

  it("does not require it while a host cannot get it, and names the host", () => {
    expect(decide("new", [host("c", false), host("a", true, null), host("b", false)])).toEqual({
      required: { a: null, b: null, c: null },
      missing: ["b", "c"],
      change: "none",
      withoutForwarder: ["a"],
    });
  });

  it("keeps the previous token while a host cannot get the next one", () => {
    const fleet = [host("a", true, "old"), host("b", true, "old"), host("c", false)];
    expect(decide("new", fleet)).toMatchObject({
      required: { a: "old", b: "old", c: "old" },
      missing: ["c"],
      change: "none",
    });
  });

  it("rotates at once when every host can have it", () => {
    expect(decide("new", [host("b", true, "old"), host("a", true, "old")])).toEqual({
      required: { a: "new", b: "new" },
      missing: [],
      change: "at once",
      withoutForwarder: ["a", "b"],
    });
  });

  it("moves a host with another token to the fleet's, also while a host is unreachable", () => {
    const fleet = [host("a", true, "new"), host("b", true, "new"), host("c", true, "old")];
    expect(decide("new", [...fleet, host("d", false)])).toMatchObject({
      required: { a: "new", b: "new", c: "new", d: "new" },
      missing: [],
      change: "at once",
    });
    expect(decide("next", [...fleet, host("d", false)])).toMatchObject({
      required: { a: "new", b: "new", c: "new", d: "new" },
      missing: ["d"],
      change: "at once",
    });
  });

  it("continues after an interrupted run, also while a host is unreachable", () => {
    const fleet = [host("a", true, "new"), host("b", true, "old"), host("c", true, "old")];
    expect(decide("new", [...fleet, host("d", false)])).toMatchObject({
      required: { a: "new", b: "new", c: "new", d: "new" },
      missing: [],
      change: "at once",
    });
  });

  it("delays nothing when the token is already required, or not wanted", () => {
    const fleet = [host("a", true, "new"), host("b", true, "new"), host("c", false)];
    const required = { a: "new", b: "new", c: "new" };
    expect(decide("new", fleet)).toMatchObject({ required, missing: [], change: "none" });
    expect(decide(null, fleet)).toMatchObject({ missing: [], change: "at once" });
  });
});

describe("decideToken with a worker that differs from the voters", () => {
  const worker = (holder: TokenHolder): TokenHolder => ({ ...holder, isWorker: true });

  it("begins no switch while a voter lacks the token", () => {
    const fleet = [host("a", true, null), host("b", false), worker(host("w", true, "new"))];
    expect(decide("new", fleet)).toMatchObject({ required: { a: null, w: null }, missing: ["b"] });
  });

  it("begins none in a stack without voters either", () => {
    const fleet = [host("w", true, "new"), host("v", true, null), host("x", false)].map(worker);
    expect(decide("new", fleet)).toMatchObject({ required: { v: null }, missing: ["x"] });
  });

  it("leaves the new token to a worker that no longer has the old one", () => {
    const fleet = [host("a", true, "old"), host("b", false), worker(host("w", true, "new"))];
    expect(decide("new", fleet).required).toEqual({ a: "old", b: "old", w: "new" });
  });

  it("does not restart the voters at once for a worker without a forwarder", () => {
    const fleet = [lending("a", true, "old"), worker(host("w", true, "old"))];
    expect(decide("new", fleet).change).toBe("waves");
  });
});

describe("decideToken with forwarders that add the token", () => {
  it("enables, rotates and disables it in waves", () => {
    for (const [wanted, before] of [
      ["new", null],
      ["new", "old"],
      [null, "old"],
    ] as const)
      expect(decide(wanted, [lending("a", true, before), lending("b", true, before)])).toEqual({
        required: { a: wanted, b: wanted },
        missing: [],
        change: "waves",
        withoutForwarder: [],
      });
  });

  it("switches all at once when a host lacks a forwarder, and names it", () => {
    const fleet = [lending("a", true, "old"), host("b", true, "old")];
    expect(decide("new", fleet)).toMatchObject({ change: "at once", withoutForwarder: ["b"] });
  });

  it("ignores a host without a daemon", () => {
    const fleet = [lending("a", true, "old"), host("b", true)];
    expect(decide("new", fleet)).toMatchObject({ change: "waves", required: { b: "new" } });
  });

  it("continues in waves after an interrupted one", () => {
    const fleet = [lending("a", true, "new"), lending("b", true, "old"), lending("c", true, "old")];
    expect(decide("new", fleet)).toMatchObject({
      required: { a: "new", b: "new", c: "new" },
      change: "waves",
    });
  });

  it("waits for no host that cannot get the token", () => {
    const fleet = [lending("a", true, "old"), lending("b", true, "old"), host("c", false)];
    expect(decide("new", fleet, { firstWaitsForAll: true })).toMatchObject({
      required: { a: "new", b: "new" },
      missing: [],
      change: "waves",
    });
  });

  it("lets only the first token wait, if a silent host may lack a forwarder", () => {
    const fleet = [lending("a", true, null), host("c", false)];
    expect(decide("new", fleet).missing).toEqual([]);
    expect(decide("new", fleet, { firstWaitsForAll: true }).missing).toEqual(["c"]);
  });

  it("begins no switch in a pass of repair, but finishes one", () => {
    const [rules, ahead] = [{ beginsNothing: true }, lending("a", true, "new")];
    const behind = lending("c", true, "old");
    expect(decide("new", [ahead, lending("b", true, "old"), behind], rules)).toMatchObject({
      required: { a: "new", b: "old", c: "old" },
      change: "none",
    });
    expect(decide("new", [ahead, lending("b", true, "new"), behind], rules).required).toEqual({
      a: "new",
      b: "new",
      c: "new",
    });
  });
});
