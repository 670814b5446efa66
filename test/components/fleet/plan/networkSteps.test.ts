import { policyChanges } from "../../../../components/features/tailnet/policyChanges";
import { networkEntries } from "../../../../components/fleet/plan/networkSteps";
import { type PlannedStep, withOtherSteps } from "../../../../components/fleet/plan/steps";
import { planLines } from "../../../../components/fleet/plan/text";

const urnOf = (parent: string, type: string, name: string) =>
  `urn:pulumi:prod::p2p::p2p:components:Fleet$p2p:components:${parent}$x:index/x:${type}::${name}`;
const configOf = (hostname: string, port: number) => ({
  config: { ingresses: [{ hostname, service: `http://localhost:${port}` }, { service: "404" }] },
});

/** Returns the steps of a host's tunnel, its rules and its record. */
function tunnel(host: string, ...ops: string[]): PlannedStep[] {
  const name = `${host}.example.com`;
  const parts = [
    ["ZeroTrustTunnelCloudflared", "tunnel", { name, tunnelSecret: "planted" }],
    ["ZeroTrustTunnelCloudflaredConfig", "config", configOf(name, 8779)],
    ["DnsRecord", "record", { name }],
  ] as const;
  return parts.map(([type, suffix, inputs], index) => {
    const op = ops[index] ?? ops[0]!;
    const urn = urnOf("NodeTunnel", type, `${host}-${suffix}`);
    if (op === "delete") return { op, urn, before: inputs };
    return { op, urn, after: inputs, ...(op === "update" && { before: configOf(name, 8770) }) };
  });
}

const key = (op: string, name: string, inputs: object): PlannedStep => ({
  op,
  urn: urnOf("Tailnet", "TailnetKey", name),
  [op === "delete" ? "before" : "after"]: { tags: ["tag:vast"], key: "planted", ...inputs },
});

const HOSTS = Array.from({ length: 45 }, (_, index) => `h${index}`);
const PLAN = { hosts: HOSTS, leaving: [], coveredNotes: [] };
const shown = (steps: PlannedStep[]) =>
  planLines({ ...PLAN, entries: networkEntries(steps) }, 200).slice(1);
const OUTSIDE = "Network and access:";

it.each<[string, PlannedStep[], string[]]>([
  [
    "45 new names",
    HOSTS.flatMap((host) => tunnel(host, "create")),
    [
      OUTSIDE,
      "  all 45 hosts: DNS names <host>.example.com → a new tunnel to the host → http://localhost:8779",
    ],
  ],
  [
    "a name that was deleted by hand",
    [...tunnel("h1", "same", "same", "create"), ...tunnel("h2", "same")],
    [OUTSIDE, "  h1: DNS name h1.example.com → its tunnel to the host → http://localhost:8779"],
  ],
  [
    "another port",
    ["h1", "h2"].flatMap((host) => tunnel(host, "same", "update", "same")),
    [
      OUTSIDE,
      "  h1, h2: DNS names h1.example.com, h2.example.com → its tunnel to the host → http://localhost:8779, in place of http://localhost:8770",
    ],
  ],
  [
    "a tunnel that goes",
    tunnel("h1", "delete"),
    ["Cannot be undone:", "  DNS name h1.example.com: deleted with its tunnel"],
  ],
  [
    "a step that it has no words for",
    tunnel("h1", "same", "same", "replace"),
    ["Cannot be undone:", "  DnsRecord h1-record: replaced", expect.any(String) as string],
  ],
  [
    "the names behind Access",
    [
      {
        op: "update",
        urn: urnOf("TunnelAccess", "ZeroTrustAccessApplication", "access-app-1"),
        before: { destinations: [{ uri: "a.example" }, { uri: "b.example" }] },
        after: { destinations: [{ uri: "b.example" }, { uri: "c.example" }] },
      },
    ],
    [
      OUTSIDE,
      "  Cloudflare Access: an application now guards c.example, and no longer guards a.example",
    ],
  ],
  [
    "keys",
    [
      key("delete", "vast-1", { reusable: true, expiry: 86_400 }),
      key("create", "vast-2", { reusable: true, expiry: 7 * 86_400 }),
      key("replace", "h1-join-key", { reusable: false, expiry: 1800 }),
    ],
    [
      OUTSIDE,
      "  auth key vast-2: new and reusable, for tag:vast, valid for 7 days",
      "  h1: a new single-use auth key, valid for 30 minutes",
      "Cannot be undone:",
      "  auth key vast-1: revoked",
    ],
  ],
])("words %s", (_, steps, lines) => expect(shown(steps)).toEqual(lines));

it("adds only those of the engine's steps that the plan does not cover", () => {
  const plan = { ...PLAN, entries: [], coveredSteps: ["DnsRecord h1-record"] };
  const steps = ["h1", "own"].map((host) => tunnel(host, "create")[2]!);
  expect(withOtherSteps(plan, steps).entries).toMatchObject([{ name: "DnsRecord own-record" }]);
});

it("compares policies by their meaning, and names the other sections that change", () => {
  const kept = '{"src": ["a", "b"], "dst": ["c"], "ip": ["22"]}';
  const live = `{"grants": [${kept}], "ACLs": [{"action": "accept", "src": ["*"], "dst": ["c:80"]}]}`;
  const ssh = '{"action": "check", "src": ["a"], "dst": ["c"], "users": ["root"]}';
  const wanted = `{"groups": {"group:ops": ["ann@example.com"]}, "ssh": [${ssh}], // comment
    "grants": [${kept.replace('"a", "b"', '"b", "a"')}], "tagOwners": {"tag:x": []}}`;
  expect(policyChanges(live, wanted)).toEqual([
    {
      name: "tailnet policy",
      text: "rules that go (-) and come (+); also changed: groups",
      lines: [
        "- everybody → c: tcp:80, udp:80",
        "+ a → c: Tailscale SSH as root (check)",
        "+ groups: group:ops: ann@example.com",
      ],
    },
    { name: "new tailnet tags", text: "tag:x" },
  ]);
});

it("shows the policy's text only if the tailnet's feature has not announced the change", () => {
  const urn = urnOf("Tailnet", "Acl", "policy");
  const step = { op: "update", urn, before: { acl: "a\n" }, after: { acl: "b\n" } };
  const announced = policyChanges("{}", '{"groups": {"group:a": ["b"]}}');
  expect(networkEntries([step])).toMatchObject([{ name: "tailnet policy's text" }]);
  expect(networkEntries([step], true)).toEqual([]);
  expect(announced[0]?.lines?.join()).toContain("group:a");
});
