import { describeIdentity, identityStatus } from "../../../../components/features/identity/status";
import { reporting } from "./fleet";

const statusOf = (seen: Record<string, undefined>) =>
  identityStatus(new Map(Object.entries(seen)), ["h1"]);

it("is left out where no forwarder has an identity", () => {
  expect(statusOf({ h1: reporting(null), w1: undefined })).toBeUndefined();
});

it("says in one line that all is well", () => {
  const status = statusOf({ h1: reporting({ mode: "required" }), w1: undefined });
  expect(describeIdentity(status!)).toEqual(["nodes have to show their certificates"]);
});

it("names stragglers, old lists and refusals", () => {
  const refusal = { node: "w3", role: "worker", method: "POST", path: "/new\nroute", count: 3 };
  const status = statusOf({
    h1: reporting({ serial: 9, refusals: [refusal] }),
    w1: reporting(null),
    w2: reporting({ serial: 9, ready: false, problem: "no TLS 1.3" }),
    w3: reporting({ serial: 8 }),
  });
  expect(describeIdentity(status!)).toEqual([
    "certificates are optional",
    "w1 uses no certificate: it has no certificate",
    "w2 uses no certificate: no TLS 1.3",
    "the list of nodes is out of date on w3",
    "h1 refused POST /new route from w3 (worker), 3 times",
  ]);
});

it("tells a guest's ordinary claims from what no daemon asks", () => {
  const refusals = ["/work/claim", "/work/claim_batch", "/admin/restart"].map((path) => ({
    node: "vast-9",
    role: "guest",
    method: "GET",
    path,
    count: 2,
  }));
  expect(describeIdentity(statusOf({ h1: reporting({ refusals }) })!).slice(1)).toEqual([
    "guests get no work until you adopt them: vast-9",
    "h1 refused GET /admin/restart from vast-9 (guest), 2 times",
  ]);
});

it("makes a note of a worker's tournament matches, and of no other refusal", () => {
  const match = {
    node: "gpu-1",
    role: "worker",
    method: "POST",
    path: "/tournament/match",
    count: 25,
  };
  const others = [
    { ...match, path: "/tournament/start" },
    { ...match, node: "vast-9", role: "guest" },
  ];
  const seen = {
    h1: reporting({ refusals: [match, ...others] }),
    h2: reporting({ refusals: [match] }),
  };
  expect(describeIdentity(statusOf(seen)!).slice(1)).toEqual([
    "h1 refused POST /tournament/start from gpu-1 (worker), 25 times",
    "h1 refused POST /tournament/match from vast-9 (guest), 25 times",
    "tournament matches from gpu-1 were not played, because workers may not start jobs on other nodes; this is expected",
  ]);
});
