import {
  describePaths,
  type Electorate,
  pathsOf,
} from "../../../../components/features/paths/health";
import { type Facts } from "../../../../components/host/facts";

type Watched = NonNullable<Facts["paths"]>["watched"];
const peer = (active: string | null, ...up: string[]): Watched[string] => ({
  active,
  up,
  daemon: "up",
  down: {},
});
/** A worker's paths to three voters. */
const WORKER: Electorate = { self: "w", voters: ["h1", "h2", "h3"], quorum: 2 };
/** A voter's paths to the two others. */
const VOTER: Electorate = { ...WORKER, self: "h1" };

const look = (
  watched: Watched,
  electorate = WORKER,
  more: Partial<NonNullable<Facts["paths"]>> = {},
) => {
  const none = { cutOff: [], waiting: [], mistake: null, troubles: [], error: null };
  const bare = { ...none, relays: {}, lendsToken: true };
  const status = pathsOf({ paths: { ...bare, watched, ...more } }, electorate);
  if (status === null) throw new Error("no status");
  return status;
};
const both = (...up: string[]) => peer(up[0] ?? null, ...up);

describe("the summary of a host's paths", () => {
  it("is null without a forwarder", () => {
    expect(pathsOf(undefined, WORKER)).toBeNull();
    expect(pathsOf({ paths: null }, WORKER)).toBeNull();
    expect(describePaths(null)).toBe("-");
  });

  it("has all the parts", () => {
    const watched = {
      h3: peer("cloudflare", "tailscale", "cloudflare"),
      h1: peer("tailscale", "tailscale", "cloudflare"),
      h2: { ...peer("direct"), down: { direct: "connection refused" } },
      r1: { ...both("tailscale"), daemon: "connection refused" },
    };
    expect(look(watched)).toEqual({
      active: { tailscale: 2, cloudflare: 1 },
      peers: { h1: "tailscale", h2: null, h3: "cloudflare", r1: "tailscale" },
      verdict: "last",
      lastPath: null,
      lastVoters: ["h1", "h3"],
      unreachable: ["h2"],
      silent: ["r1"],
      relays: {},
      problem: "",
    });
    expect(describePaths(look(watched))).toBe(
      "2 peers over tailscale, 1 over cloudflare; no path to h2; no daemon at r1; depends on h1 and h3",
    );
  });

  it("names the relays of a host that no other path leads to", () => {
    const say = (relays: Record<string, string | null>) =>
      describePaths(look({ h1: both("direct"), h2: both("direct") }, WORKER, { relays }));
    expect(say({ r1: null, r2: null })).toMatch(
      /^2 peers directly; reached over r1, r2; depends on/,
    );
    expect(say({ r1: null, r2: "refused" })).toMatch(/; reached over r1; not over r2: refused;/);
    expect(say({ r1: "refused" })).toMatch(/; OUT OF REACH without a relay, r1: refused;/);
  });

  it.each<[string, Electorate, Watched, string]>([
    [
      "any one path or voter may fail",
      WORKER,
      {
        h1: both("tailscale", "direct"),
        h2: both("tailscale", "direct"),
        h3: both("direct", "tailscale"),
      },
      "spare: 2 peers over tailscale, 1 directly",
    ],
    [
      "two of three voters are enough, whatever leads to the third",
      WORKER,
      { h1: both("tailscale", "direct"), h2: both("tailscale", "direct"), h3: both("tailscale") },
      "spare: 3 peers over tailscale",
    ],
    [
      "one kind of path is all there is",
      WORKER,
      { h1: both("cloudflare"), h2: both("cloudflare"), h3: both("cloudflare") },
      "last: 3 peers over cloudflare; depends on cloudflare",
    ],
    [
      "a majority has one kind of path in common",
      WORKER,
      { h1: both("cloudflare"), h2: both("cloudflare"), h3: both("tailscale", "cloudflare") },
      "last: 2 peers over cloudflare, 1 over tailscale; depends on cloudflare",
    ],
    [
      "neither a path nor a voter may fail",
      WORKER,
      { h1: both("tailscale"), h2: both("tailscale"), h3: both() },
      "last: 2 peers over tailscale; no path to h3; depends on tailscale, h1 and h2",
    ],
    [
      "one of three is left",
      WORKER,
      { h1: both(), h2: both(), h3: both("direct") },
      "cut off: CUT OFF from h1, h2; 1 peer directly",
    ],
    [
      "relays do not stand for voters",
      WORKER,
      { h1: both(), h2: both(), h3: both("direct"), r1: both("direct"), r2: both("direct") },
      "cut off: CUT OFF from h1, h2; 3 peers directly",
    ],
    [
      "a voter counts itself, so one of two others is enough",
      VOTER,
      { h2: both("tailscale", "direct"), h3: both() },
      "last: 1 peer over tailscale; no path to h3; depends on h2",
    ],
    [
      "a voter that reaches both others can do without either",
      VOTER,
      { h2: both("tailscale"), h3: both("direct") },
      "spare: 1 peer directly, 1 over tailscale",
    ],
    ["a voter alone is cut off", VOTER, { h2: both(), h3: both() }, "cut off: CUT OFF from h2, h3"],
    [
      "fewer can vote than the quorum needs: then all of them are enough",
      { self: "w", voters: ["h1"], quorum: 3 },
      { h1: both("direct", "tailscale") },
      "last: 1 peer directly; depends on h1",
    ],
    [
      "the only voter needs nobody",
      { self: "h1", voters: ["h1"], quorum: 1 },
      { r1: both("direct") },
      "spare: 1 peer directly",
    ],
    [
      "somebody else's mesh, of which the forwarder has learnt",
      { self: "new", voters: [], quorum: 1 },
      { h1: both("cloudflare"), h2: both("cloudflare"), h3: both() },
      "last: 2 peers over cloudflare; no path to h3; depends on cloudflare, h1 and h2",
    ],
    ["there is nobody", WORKER, {}, "unknown: no peers"],
    [
      "the path that is taken has just died",
      VOTER,
      { h2: peer("tailscale", "direct"), h3: peer("tailscale", "direct") },
      "last: 2 peers directly; depends on the direct path",
    ],
  ])("%s", (_, electorate, watched, text) => {
    const status = look(watched, electorate);
    expect(`${status.verdict}: ${describePaths(status)}`).toBe(text);
  });

  it("reports problems of the forwarder itself, and then the paths", () => {
    const watched = { h2: both("direct", "tailscale"), h3: both("direct", "tailscale") };
    const says = (more: Parameters<typeof look>[2], peers: Watched = watched) =>
      describePaths(look(peers, VOTER, more));
    expect(says({ mistake: "the settings: no JSON" })).toBe(
      "new settings rejected: the settings: no JSON; 2 peers directly",
    );
    expect(says({ waiting: ["no settings"] })).toBe("no settings; 2 peers directly");
    const troubles = ["tailscaled does not say where nodes are: it is stopped"];
    expect(says({ troubles })).toBe(`${troubles[0]}; 2 peers directly`);
    expect(says({ error: "ConnectionRefusedError: [Errno 111]" }, {})).toBe(
      "the forwarder does not answer: ConnectionRefusedError: [Errno 111]",
    );
  });
});
