/** The parts of a policy that the lab's control server lacks, and the wording of losses. */

import { findLosses } from "../../../../../components/features/tailnet/access/losses";
import { TailnetPolicy } from "../../../../../components/features/tailnet/access/policy";
import {
  INTERNET,
  type Peer,
  subnetPeer,
} from "../../../../../components/features/tailnet/access/selectors";
import { lossLine } from "../../../../../components/features/tailnet/access/text";

const PEERS: Peer[] = [
  { name: "laptop", user: "ops@example.com", tags: [], addresses: ["100.64.0.1"] },
  { name: "db", tags: ["tag:db"], addresses: ["100.64.0.2", "fd7a:115c:a1e0::2"], runsSsh: true },
  subnetPeer("192.168.1.0/24"),
  INTERNET,
];

function lines(before: object, after: object): string[] {
  const policyOf = (policy: object) =>
    new TailnetPolicy(JSON.stringify({ grants: [], ...policy }), "policy");
  return findLosses(
    { before: policyOf(before), after: policyOf(after), changed: new Map() },
    PEERS,
  ).map(lossLine);
}

const grant = (more: object = {}) => ({
  grants: [{ src: ["autogroup:member"], dst: ["tag:db"], ip: ["tcp:22"], ...more }],
});
const inSet = (...set: string[]) => ({
  ...grant({ dst: ["ipset:a"] }),
  ipsets: { "ipset:a": set },
});
const posture = (os: string) => ({
  ...grant({ srcPosture: ["posture:p"] }),
  postures: { "posture:p": [os] },
});
const ssh = (action: string, user = "root") => ({
  ssh: [{ action, src: ["autogroup:member"], dst: ["tag:db"], users: [user] }],
});
const perhaps = (question: string) => [
  `laptop → db: perhaps tcp:22 (it is not known whether ${question})`,
];

it.each<[string, object, object, string[]]>([
  [
    "subnets and exit nodes",
    grant({ dst: ["*"], ip: ["*"] }),
    grant({ dst: ["tag:db", "autogroup:self"], ip: ["*"] }),
    ["laptop → 192.168.1.0/24, the internet (exit nodes): all ports"],
  ],
  ["a protocol", grant({ ip: ["*"] }), grant({ ip: ["tcp:*"] }), ["laptop → db: udp:*"]],
  ["a user's domain", grant(), grant({ src: ["user:*@Example.com"] }), []],
  ["a range of an IP set", grant(), inSet("add 100.64.0.2-100.64.0.9"), []],
  [
    "a removal from an IP set",
    grant(),
    inSet("add 100.64.0.0/10", "remove 100.64.0.2"),
    ["laptop → db: tcp:22"],
  ],
  ["an IP set that contains itself", grant(), inSet("add ipset:a"), ["laptop → db: tcp:22"]],
  [
    "a rule for IPv6 alone",
    grant(),
    grant({ dst: ["fd7a:115c:a1e0::2"] }),
    perhaps("the connection uses fd7a:115c:a1e0::2"),
  ],
  [
    "a group of an identity provider",
    grant(),
    grant({ src: ["group:a@example.com"] }),
    perhaps("ops@example.com is in group:a@example.com"),
  ],
  ["a new posture", grant(), posture("mac"), perhaps('the source meets posture:p ["mac"]')],
  ["an unchanged posture", posture("mac"), posture("mac"), []],
  ["a posture that is dropped", posture("mac"), grant(), []],
  [
    "a default posture",
    grant(),
    { ...grant(), defaultSrcPosture: ["posture:p"] },
    perhaps("the source meets posture:p []"),
  ],
  [
    "a new check",
    ssh("accept"),
    ssh("check"),
    ["laptop → db: Tailscale SSH without a check as root"],
  ],
  [
    "a login by the user's own name",
    ssh("accept", "ops"),
    ssh("accept", "localpart:*@example.com"),
    [],
  ],
])("judges %s", (_, before, after, expected) => {
  expect(lines(before, after)).toEqual(expected);
});

it("takes three lines for the tagging of 500 devices", () => {
  const peers = Array.from({ length: 501 }, (_, index): Peer => ({
    name: index === 0 ? "laptop" : `h${index + 99}`,
    user: "ops@example.com",
    tags: [],
    addresses: [`100.64.${index >> 8}.${index & 255}`],
  }));
  const nodes = peers.slice(1).flatMap(({ addresses }) => addresses);
  const grants = [...grant().grants, { src: nodes, dst: nodes, ip: ["tcp:8779"] }];
  const changed = new Map(peers.slice(1).map((peer) => [peer.name, { ...peer, tags: ["tag:db"] }]));
  const change = {
    before: new TailnetPolicy("{}", "before"),
    after: new TailnetPolicy(JSON.stringify({ grants }), "after"),
    changed,
  };
  const all = "h100, h101, h102, h103, h104 and 495 more";
  expect(findLosses(change, peers).map(lossLine).sort()).toEqual([
    `${all} → ${all}: all ports except tcp:8779`,
    `${all} → laptop: all ports`,
    `laptop → ${all}: all ports except tcp:22`,
  ]);
});
