import { execFileSync } from "node:child_process";
import {
  type CheckedFacts,
  failedChecks,
  openChecks,
} from "../../../../components/fleet/checks/judge";
import {
  causeOf,
  describeCheck,
  groupChecks,
  summarizeChecks,
} from "../../../../components/fleet/checks/text";
import { fails, fleetOf, SILENCE, untried, voter, worker } from "./reports";

const said = (changes: Parameters<typeof fleetOf>[0]) =>
  groupChecks(failedChecks(fleetOf(changes))).map((check) => describeCheck(check));

describe("a path", () => {
  const blind = voter({ problems: [fails("direct", ["w1"])] });

  it("fails if no host reaches the node over it", () => {
    expect(said({})).toEqual([]);
    expect(said({ v1: blind, v2: blind })).toEqual([`path direct to w1: filtered (${SILENCE})`]);
  });

  it("works if one host reaches the node, by the report of a host that has this path", () => {
    expect(said({ v1: blind })).toEqual([]);
    expect(said({ v1: blind, v2: voter({ working: { tailscale: 3 } }) })).toHaveLength(1);
  });

  it("is no finding for a host that is unreachable anyway", () => {
    expect(said({ v1: blind, v2: blind, w1: undefined })).toEqual([]);
  });

  it("fails from a host that reaches nobody over it", () => {
    const cut = { working: { direct: 2 }, problems: [fails("tailscale", ["v1", "v2"])] };
    expect(said({ w1: worker(cut) })).toEqual([`path tailscale from w1: timed out (${SILENCE})`]);
  });

  it("is blamed on the one voter, not on all workers that fail to reach it", () => {
    const cut = worker({ peers: ["v1"], working: {}, problems: [fails("tailscale", ["v1"])] });
    expect(said({ v2: undefined, w1: cut, w2: cut })).toEqual([
      `path tailscale to v1: timed out (${SILENCE})`,
    ]);
  });

  it("does not have to be direct from a host without a public address", () => {
    const cut = { working: { tailscale: 2 }, problems: [fails("direct", ["v1", "v2"])] };
    expect(said({ w1: worker({ ...cut, hasAddress: false }) })).toEqual([]);
    expect(said({ w1: worker(cut) })).toEqual([`path direct from w1: filtered (${SILENCE})`]);
  });

  it("is checked towards the voters of another stack", () => {
    const { checks } = worker({ working: { direct: 1 }, problems: [fails("tailscale", ["far"])] });
    const paths = { watched: { far: { up: ["direct"] } } } as unknown as CheckedFacts["paths"];
    expect(said({ w1: { checks, paths } })).toEqual([
      `path tailscale from w1: timed out (${SILENCE})`,
    ]);
  });

  it("that nobody has tried is unproven, but has not failed", () => {
    const fresh = voter({ problems: [untried("tailscale", ["w1"])] });
    const fleet = fleetOf({ v1: fresh, v2: fresh });
    expect(failedChecks(fleet)).toEqual([]);
    expect(openChecks(fleet)).toMatchObject([{ host: "w1", reporters: ["v1", "v2"] }]);
  });
});

describe("a relay", () => {
  const blind = voter({ problems: [fails("relay:v1", ["w1", "w2"])] });

  it("is named once for the hosts that cannot connect", () => {
    const out = worker({ relays: { v1: "Authorization Violation" } });
    expect(said({ v1: blind, v2: blind, w1: out, w2: out })).toEqual([
      "relay v1 from w1, w2: login refused (Authorization Violation)",
    ]);
  });

  it("fails if it accepts connections and passes nothing on", () => {
    expect(said({ v1: blind, v2: blind })).toEqual([`relay v1 to w1, w2: timed out (${SILENCE})`]);
  });
});

it("names the hosts that a monitor cannot read, and services that do not answer", () => {
  const refused = { state: "fails", reason: "connection refused" } as const;
  const monitor = { problems: [{ ...refused, peers: ["w1", "gone"] }], alertmanager: refused };
  const changes = {
    v1: { paths: null, checks: { forwarder: null, monitor } },
    v2: { paths: null, checks: { forwarder: null, monitor: { silent: refused } } },
    gone: undefined,
  };
  expect(said(changes)).toEqual([
    "monitor v1 to w1: refused (connection refused)",
    "Alertmanager on v1: refused (connection refused)",
    "Prometheus on v2: refused (connection refused)",
  ]);
  expect(summarizeChecks(groupChecks(failedChecks(fleetOf(changes))))).toBe(
    "not working: monitor v1, Alertmanager, Prometheus",
  );
});

it.each([
  ["WRONGPASS invalid username-password pair", "login refused"],
  ["ACCESS_REFUSED - Login was refused", "login refused"],
  ["answered 403, but not by w1", "login refused"],
  ["certificate refused: certificate has expired", "certificate refused"],
  ["the name does not resolve", "name not resolved"],
  ["the SOCKS proxy answered: host unreachable", "no route"],
  ["server returned HTTP status 502 Bad Gateway", "no route"],
  ["context deadline exceeded", "timed out"],
  ["answered 530, but not by w1", "failed"],
])("takes %j for: %s", (reason, cause) => {
  expect(causeOf({ kind: "relay", name: "v1", state: "fails", reason })).toBe(cause);
});

it("reports an outage of 500 hosts in one entry", () => {
  const names = Array.from({ length: 500 }, (_, index) => `w${index}`);
  const blind = voter({ problems: [fails("tailscale", names)] });
  const workers = Object.fromEntries(names.map((name) => [name, worker()]));
  const [only, ...others] = groupChecks(
    failedChecks(fleetOf({ ...workers, v1: blind, v2: blind })),
  );
  expect([only?.hosts.length, others]).toEqual([500, []]);
});

it("calls the direct path filtered if the real forwarder's connection times out", () => {
  const program = `import asyncio
from forwarder.http import dial
try:
    asyncio.run(dial._told(asyncio.sleep(60), 0.01))
except dial.Failed as error:
    print(error)`;
  const reason = execFileSync("python3", ["-Bc", program], { cwd: "payload", encoding: "utf8" });
  expect(causeOf({ kind: "path", name: "direct", state: "fails", reason })).toBe("filtered");
});
