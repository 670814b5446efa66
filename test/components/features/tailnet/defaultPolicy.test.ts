/** What a first run does to the rules that allow everything. */

import { parse } from "jsonc-parser";
import { type Peer, subnetPeer } from "../../../../components/features/tailnet/access/selectors";
import {
  decidePolicy,
  type PolicyQuestion,
} from "../../../../components/features/tailnet/decidePolicy";
import { policyPart } from "../../../../components/features/tailnet/policy";
import { fleetOf, OPTIONS } from "./plan";

const part = policyPart(fleetOf({ h1: { provider: "aws", voter: true } }), OPTIONS);
const ALLOW_ALL = { src: ["*"], dst: ["*"], ip: ["*"] };
const ELSEWHERE = ["autogroup:internet", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];
const PEOPLES_SSH = { src: ["autogroup:member"], dst: ["autogroup:tagged"], ip: ["tcp:22"] };

const decide = (policy: object, more: Partial<PolicyQuestion> = {}) =>
  decidePolicy({
    live: JSON.stringify(policy),
    base: null,
    existing: "adopt",
    last: null,
    part,
    ...more,
  });

function written(policy: object, more: Partial<PolicyQuestion> = {}): Record<string, object[]> {
  const decision = decide(policy, more);
  if (decision.kind !== "write") throw new Error(JSON.stringify(decision));
  return parse(decision.text) as Record<string, object[]>;
}

it("keeps the team's own ssh and nodeAttrs entries, and asks for adopt first", () => {
  const own = {
    ssh: [
      { action: "accept", src: ["autogroup:member"], dst: ["autogroup:self"], users: ["trainer"] },
    ],
    nodeAttrs: [{ target: ["autogroup:member"], attr: ["funnel"] }],
  };
  expect(written({ grants: [ALLOW_ALL], ...own })).toMatchObject(own);
  expect(decide({ grants: [ALLOW_ALL], ...own }, { existing: "refuse" }).kind).toBe("held");
});

it("keeps the access of the team's tags, such as an OAuth client's, and to its subnets and shared devices", () => {
  const shared: Peer = { name: "nas", kind: "shared", tags: [], addresses: ["100.99.0.1"] };
  const peers = [...["10.1.0.0/16", "203.0.113.0/24", "0.0.0.0/1"].map(subnetPeer), shared];
  const policy = { grants: [ALLOW_ALL], tagOwners: { "tag:fleet": [], "tag:aws-nodes": [] } };
  const { grants } = written(policy, {
    outside: { fleetTags: ["tag:aws-nodes"], peers, sshPorts: [22] },
  });
  expect(grants?.slice(0, 2)).toEqual([
    {
      src: ["autogroup:member", "tag:fleet", "autogroup:shared", "10.1.0.0/16", "203.0.113.0/24"],
      dst: ["autogroup:member", "tag:fleet", ...ELSEWHERE, "203.0.113.0/24", "100.99.0.1"],
      ip: ["*"],
    },
    PEOPLES_SSH,
  ]);
});

it("replaces the oldest form of the rule within its section", () => {
  expect(written({ ACLs: [{ Action: "accept", Users: ["*"], Ports: ["*:*"] }] })["ACLs"]).toEqual([
    {
      action: "accept",
      src: ["autogroup:member", "autogroup:shared"],
      dst: ["autogroup:member", ...ELSEWHERE].map((one) => `${one}:*`),
    },
    { action: "accept", src: ["autogroup:member"], proto: "tcp", dst: ["autogroup:tagged:22"] },
  ]);
});

it("keeps people's access under a policy without rules, which allows everything", () => {
  expect(written({})["grants"]?.slice(0, 2)).toEqual([
    {
      src: ["autogroup:member", "autogroup:shared"],
      dst: ["autogroup:member", ...ELSEWHERE],
      ip: ["*"],
    },
    PEOPLES_SSH,
  ]);
});

it.each([
  ["grants", { src: ["*", "group:ops"], dst: ["*"], ip: ["tcp:*", "udp:*"] }],
  ["grants", { src: ["autogroup:member", "autogroup:tagged"], dst: ["100.64.0.0/10"], ip: ["*"] }],
  ["acls", { action: "accept", src: ["*"], dst: ["*:1-65535", "192.0.2.1:80"] }],
])(
  "prints a replacement for the team's own entry of %s, %j, with which the policy is written",
  (key, rule) => {
    const decision = decide({ [key]: [rule] });
    const why = decision.kind === "held" ? decision.why : "";
    const [, text] = why.split(`replace ${key}[0] (line 1) with `);
    const entries = JSON.parse(`[${text}]`) as object[];
    expect(written({ [key]: entries })[key]?.slice(0, 2)).toEqual(entries);
    // A rule about the tailnet's addresses does not gain the internet.
    expect(why.includes("autogroup:internet")).toBe(rule.dst[0]?.startsWith("*"));
  },
);

it("names a rule by its place in the policy as it is", () => {
  expect(
    decide({ tagOwners: {}, grants: [ALLOW_ALL, { ...ALLOW_ALL, ip: ["22"] }] }),
  ).toMatchObject({
    why: expect.stringContaining("replace grants[1] (line 1) with") as string,
  });
});
