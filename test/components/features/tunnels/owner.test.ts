import { type FoundTunnel } from "../../../../components/features/tunnels/api";
import { wantedRecord } from "../../../../components/features/tunnels/make";
import { decideOwners, type TunnelEvidence } from "../../../../components/features/tunnels/owner";
import { recordComment } from "../../../../components/features/tunnels/survey";
import {
  contentDigest,
  ownerMark,
  tunnelSecret,
  tunnelToken,
} from "../../../../components/features/tunnels/token";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { planOf } from "../../host/plans";

const SECRET = "the fleet's secret";
const settings = {
  accountId: "a",
  zone: "example.com",
  hostname: "{node}.{zone}",
  entry: "p2p",
  tokenGeneration: 1,
};
const plan: FleetPlan = {
  hosts: new Map(["h1", "w2"].map((name) => [name, planOf({ name })])),
  voters: { declared: ["h1"], effective: ["h1"], rejected: [], quorum: 1, margin: 0 },
  relays: [],
  coordinator: "h1",
  entry: ["h1"],
  methods: ["cloudflare"],
};

/** The entry, a voter, a worker, and a host that the inventory lacks. */
const tunnels = ["p2p", "h1", "w2", "gone"].map((id): FoundTunnel => ({
  id,
  name: `${id}.example.com`,
  status: "healthy",
}));
const records = tunnels.map(({ id, name }) => ({
  id: name,
  ...wantedRecord(name, id, recordComment(SECRET, name)),
}));
const access = { id: "app", name: `p2p example.com 1 ${ownerMark(SECRET, "access example.com")}` };

const secretOf = (id: string) => tunnelSecret(SECRET, id === "p2p" ? "entry" : `node:${id}`, 1);
const digestOf = (id: string) => contentDigest(SECRET, tunnelToken("a", id, secretOf(id)));
const holding = (h1: string[], w2: string[]) => ({
  tokenDigests: new Map(Object.entries({ h1: h1.map(digestOf), w2: w2.map(digestOf) })),
});
const decide = (more: Partial<TunnelEvidence>) =>
  decideOwners({
    settings,
    plan,
    secret: SECRET,
    survey: { tunnels, records },
    stored: new Set(),
    secrets: new Map(),
    tokenDigests: new Map(),
    ...more,
  });

const [OURS, OTHER, UNKNOWN] = ["ours", "other-stack", "unknown"];
const stored = new Set(["p2p", "h1"]);

it.each<[string, Partial<TunnelEvidence>, string[], boolean]>([
  ["a lost state", holding(["p2p", "h1"], ["w2"]), [OURS, OURS, OURS, OURS], false],
  [
    "a lost state and a replaced worker",
    holding(["p2p", "h1"], []),
    [OURS, OURS, OTHER, OURS],
    false,
  ],
  ["a killed run", { stored }, [OURS, OURS, OURS, OURS], false],
  ["a new shard", { isShard: true }, [OURS, OURS, OURS, OURS], false],
  ["hosts that do not answer", {}, [UNKNOWN, UNKNOWN, UNKNOWN, UNKNOWN], true],
  ["a copy", holding([], []), [OTHER, OTHER, OTHER, UNKNOWN], true],
  ["a copy with one of prod's machines", holding([], ["w2"]), [OTHER, OTHER, OURS, UNKNOWN], true],
  [
    "a copy that has run before",
    { stored, ...holding([], []) },
    [OURS, OURS, OTHER, UNKNOWN],
    false,
  ],
  ["the operator's word", { isClaimed: true, ...holding([], []) }, [OURS, OURS, OURS, OURS], false],
  ["another fleet's secret", { secret: "another" }, [OTHER, OTHER, OTHER, OTHER], false],
])("finds the owners with %s", (_, evidence, expected, isHeld) => {
  const owners = decide(evidence);
  expect(tunnels.map((tunnel) => owners.ownerOf({ tunnel }))).toEqual(expected);
  expect(records.map((record) => owners.ownerOf({ record }))).toEqual(expected);
  expect([owners.ownerOf({ access }), owners.disputed.length > 0]).toEqual([
    expected.at(-1),
    isHeld,
  ]);
});

it("judges a tunnel without a record by its secret, and not by its name", () => {
  const secrets = new Map(Object.entries({ h1: "made by hand", gone: secretOf("gone") }));
  const owners = decide({ survey: { tunnels, records: [] }, stored: new Set(["p2p"]), secrets });
  expect(tunnels.map((tunnel) => owners.ownerOf({ tunnel }))).toEqual([
    OURS,
    "team",
    UNKNOWN,
    OURS,
  ]);
});
