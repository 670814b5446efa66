import * as pulumi from "@pulumi/pulumi";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks";
import { ingressRules } from "../../../../../components/features/tunnels/ingress";
import { wantedRecord } from "../../../../../components/features/tunnels/make";
import {
  ACCESS_TOKEN,
  ENTRY_TOKEN,
  TUNNEL_TOKEN,
} from "../../../../../components/features/tunnels/part";
import { NO_TUNNELS, planTunnels } from "../../../../../components/features/tunnels/plan";
import { openTunnels } from "../../../../../components/features/tunnels/resources/tunnels";
import { type TunnelsArgs } from "../../../../../components/features/tunnels/runTypes";
import { TYPES } from "../../../../../components/features/tunnels/stateEntries";
import { recordComment } from "../../../../../components/features/tunnels/survey";
import {
  secretOfFleet,
  contentDigest,
  ownerMark,
  tunnelSecret,
  tunnelToken,
} from "../../../../../components/features/tunnels/token";
import { hasRunFailed } from "../../../../../components/fleet/resources/stackRun";
import { PartialRun } from "../../../../../components/fleet/run/leftOut";
import { type CloudflareSettings } from "../../../../../components/fleet/settings/features/tunnels";
import { type TunnelState } from "../../../../../components/fleet/state/tunnels";
import { type Facts } from "../../../../../components/host/facts";
import { type FleetPlan, type HostPlan, type SkipKind } from "../../../../../hosts/plan/types";
import { planOf } from "../../../host/plans";
import { isSecret, type Registered, unwrapSecret } from "../../../mocks";
import { shortType, startCloudflareMocks } from "./cloudflareMocks";
import { type FakeCloudflare, startFakeCloudflare } from "./fakeCloudflare";

const ACCOUNT = "0123456789abcdef0123456789abcdef";
const ZONE = "z".repeat(32);
const SECRET = "planted stack secret";
const MARK = ownerMark(SECRET, "access example.com");

const SETTINGS: CloudflareSettings = {
  accountId: ACCOUNT,
  zone: "example.com",
  zoneId: null,
  hostname: "{node}.{zone}",
  entry: "p2p",
  access: { generation: 1, overlap: true, duration: "8760h" },
  paths: "p2p",
  protocol: "auto",
  tokenGeneration: 1,
  cloudflared: { version: "2026.8.2", sha256: { x86_64: "a".repeat(64), aarch64: "b".repeat(64) } },
  adopt: {},
  adoptEntry: { tunnel: null, record: null },
};

/** Two deployed hosts, one of them a voter, and the hosts in `more`. */
function fleet(more: FleetPlan["hosts"] = new Map()): FleetPlan {
  const hosts = [planOf({ name: "h1" }), planOf({ name: "h2", voter: false, container: true })];
  return {
    hosts: new Map([...hosts.map((host) => [host.name, host] as const), ...more]),
    voters: { declared: ["h1"], effective: ["h1"], rejected: [], quorum: 1, margin: 0 },
    relays: [],
    coordinator: "h1",
    entry: ["h1"],
    methods: ["cloudflare"],
  };
}

const idle = (name: string, action: "skip" | "refused", leaving: boolean) =>
  [
    name,
    { name, action, leaving, reason: "", provider: "x", number: null, connection: null },
  ] as const;

let fake: FakeCloudflare;
let logs: string[];

beforeEach(async () => {
  fake = await startFakeCloudflare();
  logs = [];
  for (const level of ["warn", "error"] as const)
    jest.spyOn(pulumi.log, level).mockImplementation((...said) => {
      logs.push(`${level}: ${said[0]}`);
      return Promise.resolve();
    });
});

afterEach(async () => {
  await pulumi.runtime.disconnect();
  await new Promise((resolve) => fake.server.close(resolve));
  jest.restoreAllMocks();
});

const args = (more: Partial<TunnelsArgs> = {}): TunnelsArgs => {
  const plan = more.plan ?? fleet();
  const settings = more.settings ?? SETTINGS;
  return {
    settings,
    plan,
    previous: null,
    secret: SECRET,
    mirror: null,
    api: fake.api,
    tunnels: planTunnels(plan, settings),
    partial: new PartialRun(),
    ...more,
  };
};

/** Registers all resources, as the program does. */
async function runThrough(
  more: Partial<TunnelsArgs> = {},
  seen: ReadonlyMap<string, Facts> = new Map(),
  mayRun: (node: string) => boolean = () => false,
) {
  const tunnels = await openTunnels(args(more));
  await tunnels.publish(seen);
  await tunnels.close(mayRun);
  // Do not wait for the engine to adopt existing objects.
  await pulumi.runtime.disconnect();
  return tunnels;
}

const listOf = (registered: readonly Registered[]): string[] =>
  registered.map(({ type, name }) => `${shortType(type)} ${name}`).sort();

const inputsOf = (registered: readonly Registered[], name: string) =>
  registered.find((one) => one.name === name)?.inputs;

const CREATED = [
  "DnsRecord entry-record",
  "DnsRecord h1-record",
  "DnsRecord h2-record",
  "EntryTunnel entry",
  "NodeTunnel h1",
  "NodeTunnel h2",
  "TunnelAccess access",
  "ZeroTrustAccessApplication access-app-1",
  "ZeroTrustAccessPolicy access-policy",
  "ZeroTrustAccessServiceToken access-token-1",
  "ZeroTrustTunnelCloudflared entry-tunnel",
  "ZeroTrustTunnelCloudflared h1-tunnel",
  "ZeroTrustTunnelCloudflared h2-tunnel",
  "ZeroTrustTunnelCloudflaredConfig entry-config",
  "ZeroTrustTunnelCloudflaredConfig h1-config",
  "ZeroTrustTunnelCloudflaredConfig h2-config",
];

/** State of a tunnel after a completed run. */
const left = (key: string, label = key.replace("node:", "")) => ({
  id: `${label}-tunnel-id`,
  record: `${label}-record-id`,
  hostname: `${label.replace("entry", "p2p")}.example.com`,
  port: 8770,
  paths: "p2p" as const,
  secret: contentDigest(SECRET, tunnelSecret(SECRET, key, 1)),
});

const MEMORY: TunnelState = {
  accountId: ACCOUNT,
  zoneId: ZONE,
  tunnels: { entry: left("entry"), "node:h1": left("node:h1"), "node:h2": left("node:h2") },
  access: {
    groups: { "1": ["h1.example.com", "h2.example.com", "p2p.example.com"] },
    tokens: [1],
  },
};

/** Creates the objects of the last run in the fake account. @returns the matching entries of the engine's state */
function stand({ tunnels, access }: TunnelState = MEMORY): Record<string, unknown> {
  const entry = (parent: string, type: string, name: string, id: string, outputs = {}) => [
    `urn:pulumi:test::p2p::p2p:components:${parent}$${type}::${name}`,
    { type, outputs: { id, ...outputs } },
  ];
  const tokens = access?.tokens ?? [];
  const include = tokens.map((one) => ({
    service_token: { token_id: `access-token-${one}-id` },
  }));
  fake.serviceTokens = tokens.map((one) => ({
    id: `access-token-${one}-id`,
    name: `p2p example.com ${one} ${MARK}`,
  }));
  fake.policies = [
    { id: "access-policy-id", name: `p2p example.com ${MARK}`, decision: "non_identity", include },
  ];
  fake.apps = Object.entries(access?.groups ?? {}).map(([number, names]) => ({
    id: `access-app-${number}-id`,
    name: `p2p example.com ${number} ${MARK}`,
    destinations: names.map((uri) => ({ type: "public", uri })),
    policies: [{ id: "access-policy-id" }],
  }));
  const known = Object.entries(tunnels).flatMap(([key, { id, record, hostname }]) => {
    const label = key.replace("node:", "");
    const parent = key === "entry" ? "EntryTunnel" : "NodeTunnel";
    fake.tunnels.push({ id, name: hostname });
    fake.rules[id] = ingressRules(hostname, 8770, "p2p");
    fake.records.push({
      ...wantedRecord(hostname, id, recordComment(SECRET, hostname)),
      id: record ?? "",
    });
    return [
      entry(parent, TYPES.tunnel, `${label}-tunnel`, id),
      entry(parent, TYPES.record, `${label}-record`, record ?? ""),
    ];
  });
  return Object.fromEntries([
    ...known,
    entry("TunnelAccess", TYPES.policy, "access-policy", "access-policy-id"),
    ...tokens.map((one) =>
      entry("TunnelAccess", TYPES.serviceToken, `access-token-${one}`, `access-token-${one}-id`),
    ),
    ...Object.keys(access?.groups ?? {}).map((one) =>
      entry("TunnelAccess", TYPES.application, `access-app-${one}`, `access-app-${one}-id`),
    ),
  ]) as Record<string, unknown>;
}

describe("tunnels of a fleet", () => {
  it("consist of a tunnel, a configuration and a record per node and for the entry, behind Access", async () => {
    const registered = await startCloudflareMocks();
    const tunnels = await runThrough();
    expect(listOf(registered)).toEqual(CREATED);
    const { tunnelSecret: secret, ...rest } = inputsOf(registered, "h1-tunnel") ?? {};
    expect(rest).toEqual({ accountId: ACCOUNT, name: "h1.example.com", configSrc: "cloudflare" });
    expect(unwrapSecret(secret)).toBe(tunnelSecret(SECRET, "node:h1", 1));
    expect(inputsOf(registered, "h1-config")).toEqual({
      accountId: ACCOUNT,
      tunnelId: "h1-tunnel-id",
      config: { ingresses: ingressRules("h1.example.com", 8770, "p2p") },
    });
    expect(inputsOf(registered, "h1-record")).toEqual({
      zoneId: ZONE,
      name: "h1.example.com",
      type: "CNAME",
      content: "h1-tunnel-id.cfargotunnel.com",
      proxied: true,
      ttl: 1,
      comment: recordComment(SECRET, "h1.example.com"),
    });
    expect(inputsOf(registered, "access-policy")).toEqual({
      accountId: ACCOUNT,
      name: `p2p example.com ${MARK}`,
      decision: "non_identity",
      includes: [{ serviceToken: { tokenId: "access-token-1-id" } }],
    });
    expect(inputsOf(registered, "access-app-1")).toEqual({
      accountId: ACCOUNT,
      name: `p2p example.com 1 ${MARK}`,
      type: "self_hosted",
      destinations: ["h1.example.com", "h2.example.com", "p2p.example.com"].map((uri) => ({
        type: "public",
        uri,
      })),
      policies: [{ id: "access-policy-id", precedence: 1 }],
    });
    expect(tunnels.memory()).toEqual(MEMORY);
    expect(tunnels.urls()).toEqual({
      nodes: { h1: "https://h1.example.com", h2: "https://h2.example.com" },
      entry: "https://p2p.example.com",
    });
    expect([logs, fake.changes]).toEqual([[], []]);
  });

  it("publish a name after its own application, however many there are", async () => {
    const registered = await startCloudflareMocks();
    const requests = jest.spyOn(MockMonitor.prototype, "registerResource");
    const more = Array.from({ length: 12 }, (_, number) => planOf({ name: `n${number}` }));
    await runThrough({ plan: fleet(new Map(more.map((host) => [host.name, host]))) });
    const published = requests.mock.calls.flatMap(([request]): [string, string[]][] => {
      const name = inputsOf(registered, request.getName())?.["name"];
      const urns: string[] = request.getDependenciesList();
      const guards = urns.flatMap((urn) => /access-app-\d+$/.exec(urn) ?? []);
      return request.getType() === TYPES.record ? [[String(name), guards]] : [];
    });
    expect(published).toHaveLength(15);
    for (const [name, guards] of published) {
      const names = guards.flatMap((guard) => inputsOf(registered, guard)?.["destinations"]);
      expect([guards.length, names]).toEqual([
        1,
        expect.arrayContaining([{ type: "public", uri: name }]),
      ]);
    }
  });

  it("give a host its connectors and secrets, and a voter also those of the entry", async () => {
    await startCloudflareMocks();
    const tunnels = await openTunnels(args());
    const part = (name: string) => tunnels.part(planOf({ name, container: name === "h2" }));
    expect(part("h1")?.services.map(({ name }) => name)).toEqual(["cloudflared", "entry"]);
    expect(part("h2")?.services.map(({ name }) => name)).toEqual(["cloudflared"]);
    expect(part("h3")).toBeUndefined();
    const contents = part("h1")?.secrets.map(({ path, content }) => [path, content]);
    const token = (key: string, id: string) =>
      tunnelToken(ACCOUNT, id, tunnelSecret(SECRET, key, 1));
    expect(contents).toEqual([
      [TUNNEL_TOKEN, token("node:h1", "h1-tunnel-id")],
      [ENTRY_TOKEN, token("entry", "entry-tunnel-id")],
      [
        ACCESS_TOKEN,
        '{"client_id":"access-token-1.access","client_secret":"access-token-1-secret"}\n',
      ],
    ]);
    expect(tunnels.whyWaiting("h1")).toBeUndefined();
  });

  it("are the same list in a preview of new tunnels, with pending tokens", async () => {
    const registered = await startCloudflareMocks(true);
    const tunnels = await runThrough();
    expect(listOf(registered)).toEqual(CREATED);
    const part = tunnels.part(planOf({ name: "h1" }));
    expect(part?.secrets.map(({ digest }) => digest)).toEqual(["pending", "pending", "pending"]);
    expect(tunnels.whyWaiting("h1")).toBeUndefined();
    expect(isSecret(inputsOf(registered, "h1-tunnel")?.["tunnelSecret"])).toBe(true);
  });

  it("have no Access when it is off, and allow every URL path when configured", async () => {
    const registered = await startCloudflareMocks();
    const tunnels = await runThrough({
      settings: { ...SETTINGS, access: null, paths: "all", entry: null },
    });
    expect(listOf(registered)).toEqual(CREATED.filter((line) => !/entry|[aA]ccess/.test(line)));
    expect(inputsOf(registered, "h1-config")?.["config"]).toEqual({
      ingresses: ingressRules("h1.example.com", 8770, "all"),
    });
    const part = tunnels.part(planOf({ name: "h1" }));
    expect(part?.secrets.map(({ path }) => path)).toEqual([TUNNEL_TOKEN]);
    expect(tunnels.memory()?.access).toBeNull();
  });
});

describe("foreign objects at Cloudflare", () => {
  const record = { id: "f".repeat(32), name: "h1.example.com", type: "A", content: "192.0.2.7" };

  it("include a DNS record: it is kept, the node gets no tunnel, and a message says what to do", async () => {
    fake.records = [record];
    const registered = await startCloudflareMocks();
    const tunnels = await runThrough();
    expect(listOf(registered)).toEqual(CREATED.filter((line) => !line.includes("h1")));
    expect(tunnels.whyWaiting("h1")).toBe(
      `tunnel: the DNS record h1.example.com (A 192.0.2.7) is not ours and is left alone: choose another name with p2p_url: https://h1-tunnel.example.com in the host's entry`,
    );
    const secrets = tunnels.part(planOf({ name: "h1" }))?.secrets.map(({ path }) => path);
    expect([secrets, fake.changes]).toEqual([[ENTRY_TOKEN, ACCESS_TOKEN], []]);
    expect(tunnels.missingUrls()).toEqual(["https://h1.example.com"]);
    expect(tunnels.urls().nodes).toEqual({ h2: "https://h2.example.com" });
  });

  it("include a tunnel, unless its secret was derived by this stack", async () => {
    const named = { id: "t1", name: "h1.example.com", config_src: "cloudflare" };
    fake.tunnels = [{ ...named, token: tunnelToken(ACCOUNT, "t1", "another secret") }];
    await startCloudflareMocks();
    const refused = await openTunnels(args());
    expect(refused.whyWaiting("h1")).toContain(
      "the tunnel name h1.example.com is taken by a tunnel that is not ours",
    );
    await pulumi.runtime.disconnect();
    fake.tunnels = [
      { ...named, token: tunnelToken(ACCOUNT, "t1", tunnelSecret(SECRET, "node:h1", 1)) },
    ];
    await startCloudflareMocks();
    expect((await openTunnels(args())).whyWaiting("h1")).toBeUndefined();
  });

  it("do not include those of the last run, or with this stack's mark", async () => {
    const nodes = Object.entries(MEMORY.tunnels).filter(([key]) => key !== "entry");
    const state = stand({ ...MEMORY, tunnels: Object.fromEntries(nodes) });
    fake.records.push({ ...record, name: "p2p.example.com", type: "TXT" });
    const registered = await startCloudflareMocks(false, state);
    await runThrough({ previous: MEMORY });
    expect(listOf(registered)).toEqual(CREATED);
    expect(fake.calls.filter((call) => call.includes("/token"))).toEqual([]);
  });
});

describe("a failing API", () => {
  it.each([
    [
      {
        status: 401,
        body: { success: false, errors: [{ code: 1000, message: "Invalid API Token" }] },
      },
      "Cloudflare rejects the API token (401: Invalid API Token (code 1000)): set cloudflare:apiToken",
    ],
    [
      { status: 429, body: { success: false, errors: [] }, headers: { "Retry-After": "170" } },
      "Cloudflare's rate limit is reached (429): run again in 170 s",
    ],
    [{ status: 502, body: "<html>" }, "Cloudflare's API fails at zones (502): run again later"],
  ])("gives one message, and nothing new is created: %j", async (fault, text) => {
    fake.fault = fault;
    const registered = await startCloudflareMocks();
    const tunnels = await runThrough();
    expect(listOf(registered)).toEqual([]);
    expect([logs, hasRunFailed()]).toEqual([[`error: p2p:cloudflare: ${text}`], true]);
    expect(tunnels.whyWaiting("h1")).toBe(`tunnel: ${text}`);
    expect(tunnels.memory()).toBeNull();
  });

  it("changes nothing that the last run left", async () => {
    const registered = await startCloudflareMocks(false, stand());
    fake.fault = { status: 403, body: { success: false, errors: [] } };
    const tunnels = await runThrough({ previous: MEMORY });
    expect(listOf(registered)).toEqual(CREATED);
    expect(tunnels.memory()).toEqual(MEMORY);
    expect(tunnels.part(planOf({ name: "h1" }))?.services).toHaveLength(2);
    expect(hasRunFailed()).toBe(true);
  });

  it("gives only a warning in preview, which names a missing zone", async () => {
    fake.zones = [];
    await startCloudflareMocks(true);
    await runThrough();
    expect([logs, hasRunFailed()]).toEqual([
      [
        "warn: p2p:cloudflare: Cloudflare knows no zone example.com that the API token may read: add the zone, or correct p2p:cloudflare.zone",
      ],
      false,
    ]);
  });

  it("is not called without credentials", async () => {
    await startCloudflareMocks();
    const tunnels = await openTunnels(args({ api: null }));
    expect(tunnels.whyWaiting("h2")).toBe(
      "tunnel: there is no API token for Cloudflare: set cloudflare:apiToken (a secret)",
    );
  });
});

describe("duplicates from an interrupted run", () => {
  it("are deleted, and nothing else of that kind", async () => {
    const token = { id: "double", name: `p2p example.com 1 ${MARK}` };
    fake.serviceTokens = [
      token,
      { ...token, id: "access-token-1-id" },
      { id: "theirs", name: "p2p example.com 1" },
      { id: "older", name: `p2p example.com 0 ${MARK}` },
    ];
    fake.policies = [{ id: "double", name: `p2p example.com ${MARK}` }];
    await startCloudflareMocks();
    await runThrough();
    expect(fake.changes).toEqual([
      `DELETE accounts/${ACCOUNT}/access/service_tokens/double`,
      `DELETE accounts/${ACCOUNT}/access/policies/double`,
    ]);
  });
});

describe("rotation of the service token", () => {
  const settings = { ...SETTINGS, access: { generation: 2, overlap: true, duration: "8760h" } };
  const seenWith = (digests: Record<string, string>) =>
    new Map(
      Object.entries(digests).map(([host, digest]) => [
        host,
        { secrets: { [ACCESS_TOKEN]: { digest } } } as unknown as Facts,
      ]),
    );
  const letIn = (registered: readonly Registered[]) =>
    inputsOf(registered, "access-policy")?.["includes"];
  const token = (generation: number) => ({
    serviceToken: { tokenId: `access-token-${generation}-id` },
  });

  it("accepts both tokens until every host has the new one, and names hosts that lack it", async () => {
    const registered = await startCloudflareMocks(false, stand());
    const tunnels = await openTunnels(args({ settings, previous: MEMORY }));
    const digest = tunnels.part(planOf({ name: "h1" }))?.secrets.at(-1)?.digest ?? "";
    await tunnels.publish(seenWith({ h1: digest, h2: "an older one" }));
    expect(letIn(registered)).toEqual([token(1), token(2)]);
    expect(logs).toEqual([
      "warn: service token 1 stays valid until every host has token 2; missing on h2",
    ]);
    expect(tunnels.memory()?.access?.tokens).toEqual([1, 2]);
  });

  it("drops the old token in the first run that finds the new one on every host", async () => {
    const previous = { ...MEMORY, access: { groups: MEMORY.access?.groups ?? {}, tokens: [1, 2] } };
    const registered = await startCloudflareMocks(false, stand(previous));
    const tunnels = await openTunnels(args({ settings, previous }));
    const digest = tunnels.part(planOf({ name: "h1" }))?.secrets.at(-1)?.digest ?? "";
    await tunnels.publish(seenWith({ h1: digest, h2: digest }));
    expect(letIn(registered)).toEqual([token(2)]);
    expect(listOf(registered).filter((line) => line.includes("ServiceToken"))).toEqual([
      "ZeroTrustAccessServiceToken access-token-2",
    ]);
    expect([logs, tunnels.memory()?.access?.tokens]).toEqual([[], [2]]);
  });
});

describe("a new secret of the tunnels", () => {
  const settings = { ...SETTINGS, entry: null, access: null, tokenGeneration: 2 };
  const { "node:h1": h1 } = MEMORY.tunnels;
  const previous = { ...MEMORY, access: null, tunnels: { "node:h1": h1 } } as TunnelState;
  const plan = { ...fleet(), hosts: new Map([["h1", planOf({ name: "h1" })]]) } as FleetPlan;
  const path = `accounts/${ACCOUNT}/cfd_tunnel/h1-tunnel-id`;
  const secret = tunnelSecret(SECRET, "node:h1", 2);

  it("is set before hosts get it; all connections are closed when they have it", async () => {
    await startCloudflareMocks(false, stand(previous));
    const tunnels = await openTunnels(args({ settings, previous, plan }));
    const set = `PATCH ${path} ${JSON.stringify({ name: "h1.example.com", tunnel_secret: secret })}`;
    expect(fake.changes).toEqual([set]);
    expect(tunnels.memory()?.tunnels["node:h1"]?.secret).toBeUndefined();
    await tunnels.publish(new Map());
    await tunnels.close(() => false);
    expect(fake.changes).toEqual([set, `DELETE ${path}/connections`]);
    expect(tunnels.memory()?.tunnels["node:h1"]?.secret).toBe(contentDigest(SECRET, secret));
  });

  it("closes the connections in the next run when this one was interrupted", async () => {
    const state = stand(previous);
    fake.tunnels = [
      { id: h1?.id ?? "", name: "h1.example.com", token: tunnelToken(ACCOUNT, "t", secret) },
    ];
    await startCloudflareMocks(false, state);
    await runThrough({ settings, previous, plan });
    expect(fake.changes).toEqual([`DELETE ${path}/connections`]);
  });
});

describe("tunnels of removed hosts", () => {
  const previous: TunnelState = {
    ...MEMORY,
    tunnels: {
      ...MEMORY.tunnels,
      "node:h3": left("node:h3"),
    },
    access: {
      groups: { "1": ["h1", "h2", "h3", "p2p"].map((name) => `${name}.example.com`) },
      tokens: [1],
    },
  };
  const dropped = `DELETE accounts/${ACCOUNT}/cfd_tunnel/h3-tunnel-id/connections`;
  // Access does not guard the name until the engine deletes it.
  const takenDown = `PATCH zones/${ZONE}/dns_records/h3-record-id {"proxied":false}`;

  it("have their connections closed before the engine deletes them", async () => {
    const registered = await startCloudflareMocks(false, stand(previous));
    const tunnels = await runThrough({ previous });
    expect(listOf(registered)).toEqual(CREATED);
    expect(fake.changes).toEqual([takenDown, dropped]);
    expect(tunnels.memory()).toEqual(MEMORY);
  });

  it("are kept without their name while a connector may run", async () => {
    const registered = await startCloudflareMocks(false, stand(previous));
    const plan = fleet(new Map([idle("h3", "skip", true)]));
    const tunnels = await runThrough({ previous, plan }, new Map(), (node) => node === "h3");
    expect(listOf(registered)).toEqual(
      [...CREATED, "NodeTunnel h3", "ZeroTrustTunnelCloudflared h3-tunnel"].sort(),
    );
    expect(logs).toEqual(["warn: its connector may still be running: the tunnel is kept"]);
    expect([fake.changes, tunnels.memory()?.tunnels["node:h3"]]).toEqual([
      [takenDown],
      { ...left("node:h3"), record: null },
    ]);
  });

  it("are kept when the inventory has an error in the host's entry", async () => {
    const registered = await startCloudflareMocks(false, stand(previous));
    await runThrough({ previous, plan: fleet(new Map([idle("h3", "refused", false)])) });
    expect(listOf(registered).filter((line) => line.includes("h3"))).toEqual([
      "DnsRecord h3-record",
      "NodeTunnel h3",
      "ZeroTrustTunnelCloudflared h3-tunnel",
      "ZeroTrustTunnelCloudflaredConfig h3-config",
    ]);
    expect(inputsOf(registered, "access-app-1")?.["destinations"]).toContainEqual({
      type: "public",
      uri: "h3.example.com",
    });
    expect(fake.changes).toEqual([]);
  });

  const skipped = (skipKind: SkipKind) => {
    const [name, host] = idle("h3", "skip", false);
    return fleet(new Map([[name, { ...host, skipKind }]]));
  };

  it.each<SkipKind>(["inactive", "not-enabled", "proxy"])(
    "are kept with their name and its Access for %s",
    async (kind) => {
      const registered = await startCloudflareMocks(false, stand(previous));
      const tunnels = await runThrough({ previous, plan: skipped(kind) });
      expect(listOf(registered)).toContain("DnsRecord h3-record");
      expect(inputsOf(registered, "access-app-1")?.["destinations"]).toContainEqual({
        type: "public",
        uri: "h3.example.com",
      });
      expect([fake.changes, tunnels.memory()?.tunnels]).toEqual([[], previous.tunnels]);
    },
  );

  it("are not created for a skipped host that had none", async () => {
    const registered = await startCloudflareMocks(false, stand());
    await runThrough({ previous: MEMORY, plan: skipped("inactive") });
    expect([listOf(registered), fake.made]).toEqual([CREATED, []]);
  });

  it.each([
    ["a terminated host", { plan: skipped("gone") }],
    ["a skipped host of a removed fleet", { plan: skipped("inactive"), isRemoval: true }],
  ])("are deleted for %s", async (_, more) => {
    const registered = await startCloudflareMocks(false, stand(previous));
    await runThrough({ previous, ...more });
    expect([listOf(registered), fake.changes]).toEqual([CREATED, [takenDown, dropped]]);
  });

  it.each([
    ["a dropped host", []],
    [
      "an uninstalled fleet's self-managed host",
      [["h3", { ...planOf({ name: "h3" }), selfManaged: true }]],
    ],
    ["a retired self-managed host", [idle("h3", "skip", true)]],
  ] as const)("are deleted at once while the connector of %s runs", async (_, hosts) => {
    await startCloudflareMocks(false, stand(previous));
    fake.tunnels = fake.tunnels.map((tunnel) => ({ ...tunnel, status: "healthy" }));
    const plan = fleet(new Map<string, HostPlan>(hosts));
    await runThrough({ previous, plan, tunnels: planTunnels(fleet(), SETTINGS) });
    expect(fake.calls.filter((call) => call.startsWith("DELETE"))).toEqual([
      `DELETE accounts/${ACCOUNT}/cfd_tunnel/h3-tunnel-id?cascade=true`,
    ]);
  });

  it.each([false, true])(
    "are deleted with their name for a revoked host, where the engine does not (preview: %s)",
    async (isPreview) => {
      await startCloudflareMocks(isPreview, stand(previous));
      const plan = fleet(new Map([idle("h3", "skip", true)]));
      const tunnels = await openTunnels(args({ previous, plan }));
      await tunnels.publish(new Map());
      await tunnels.close(
        () => false,
        (node) => node === "h3",
      );
      await tunnels.deleteClosed();
      const deletions = [
        dropped,
        `DELETE accounts/${ACCOUNT}/cfd_tunnel/h3-tunnel-id?cascade=true`,
        `DELETE zones/${ZONE}/dns_records/h3-record-id`,
      ];
      expect(fake.calls.filter((call) => call.startsWith("DELETE")).sort()).toEqual(
        isPreview ? [] : deletions,
      );
    },
  );

  it("are kept with their name while a change of voters is held", async () => {
    const registered = await startCloudflareMocks(false, stand(previous));
    const tunnels = await openTunnels(args({ previous }));
    await tunnels.publish(new Map(), () => true);
    await tunnels.close(() => false);
    await pulumi.runtime.disconnect();
    expect(listOf(registered)).toContain("DnsRecord h3-record");
    expect([fake.changes, tunnels.memory()?.tunnels]).toEqual([[], previous.tunnels]);
  });

  it("keep entry and Access when every host's entry has an error", async () => {
    const registered = await startCloudflareMocks(false, stand());
    const wrong = new Map([idle("h1", "refused", false), idle("h2", "refused", false)]);
    const plan = { ...fleet(wrong), hosts: wrong };
    const tunnels = await runThrough({ previous: MEMORY, plan, tunnels: NO_TUNNELS });
    expect(listOf(registered)).toEqual(CREATED);
    expect([fake.changes, tunnels.memory()?.tunnels["entry"]?.id]).toEqual([[], "entry-tunnel-id"]);
  });

  it("are all deleted on removal of the fleet, except those whose connector may run", async () => {
    const registered = await startCloudflareMocks(false, stand());
    await runThrough({ previous: MEMORY, tunnels: NO_TUNNELS }, new Map(), (node) => node === "h2");
    expect(listOf(registered)).toEqual([
      "EntryTunnel entry",
      "NodeTunnel h2",
      "ZeroTrustTunnelCloudflared entry-tunnel",
      "ZeroTrustTunnelCloudflared h2-tunnel",
    ]);
    expect(fake.changes).toEqual([
      `DELETE accounts/${ACCOUNT}/cfd_tunnel/h1-tunnel-id/connections`,
    ]);
  });

  it("give instructions when their connections cannot be closed", async () => {
    await startCloudflareMocks(false, stand(previous));
    const tunnels = await openTunnels(args({ previous }));
    fake.fault = { status: 400, body: { success: false, errors: [{ code: 1, message: "no" }] } };
    await tunnels.close(() => false);
    expect(logs).toEqual([
      `warn: connections of the tunnel h3-tunnel-id could not be closed (Cloudflare refuses accounts/${ACCOUNT}/cfd_tunnel/h3-tunnel-id/connections (400: no (code 1))); if deleting it fails with code 1022, stop its connector or run cloudflared tunnel cleanup h3-tunnel-id, then pulumi up`,
    ]);
  });

  it("are kept until the next run when the API does not answer: the engine deletes nothing after an error", async () => {
    await startCloudflareMocks(false, stand(previous));
    const tunnels = await openTunnels(args({ previous }));
    fake.server.close();
    fake.server.closeAllConnections();
    await tunnels.close(() => false);
    expect([logs, hasRunFailed()]).toEqual([
      ["error: p2p:cloudflare: Cloudflare's API cannot be reached (ECONNREFUSED)"],
      true,
    ]);
  });
});

describe("adoption", () => {
  const tunnel = "6ff42ae2-765d-4adf-8112-31c55c1551ef";
  const record = "f".repeat(32);
  const settings = { ...SETTINGS, entry: null, access: null, adopt: { h1: { tunnel, record } } };
  const theirs = { id: record, name: "h1.example.com", type: "CNAME", content: "old.example.com" };
  /** The call that disconnects connectors that use the old secret. */
  const closed = `DELETE accounts/${ACCOUNT}/cfd_tunnel/${tunnel}/connections`;

  beforeEach(() => {
    fake.tunnels = [
      {
        id: tunnel,
        name: "old name",
        config_src: "cloudflare",
        token: tunnelToken(ACCOUNT, tunnel, "x"),
      },
    ];
    fake.records = [theirs];
  });

  it("updates tunnel and record to the wanted state, and imports them", async () => {
    await startCloudflareMocks();
    const tunnels = await runThrough({ settings });
    const own = tunnelSecret(SECRET, "node:h1", 1);
    expect(fake.changes).toEqual([
      `PATCH accounts/${ACCOUNT}/cfd_tunnel/${tunnel} ${JSON.stringify({ name: "h1.example.com", tunnel_secret: own })}`,
      `PATCH zones/${ZONE}/dns_records/${record} ${JSON.stringify({
        content: `${tunnel}.cfargotunnel.com`,
        proxied: true,
        ttl: 1,
        comment: recordComment(SECRET, "h1.example.com"),
      })}`,
      closed,
    ]);
    expect([tunnels.whyWaiting("h1"), logs]).toEqual([undefined, []]);
  });

  it("changes nothing that is up to date, and nothing in preview", async () => {
    await startCloudflareMocks(true);
    await runThrough({ settings });
    expect(fake.changes).toEqual([]);
    await pulumi.runtime.disconnect();
    fake.tunnels = [
      {
        id: tunnel,
        name: "h1.example.com",
        config_src: "cloudflare",
        token: tunnelToken(ACCOUNT, tunnel, tunnelSecret(SECRET, "node:h1", 1)),
      },
    ];
    const comment = recordComment(SECRET, "h1.example.com");
    fake.records = [{ ...theirs, content: `${tunnel}.cfargotunnel.com`, comment, proxied: true }];
    await startCloudflareMocks();
    await runThrough({ settings });
    expect(fake.changes).toEqual([closed]);
  });

  it.each([
    [
      () => (fake.tunnels = [{ id: tunnel, name: "n", config_src: "local" }]),
      `tunnel: the tunnel ${tunnel} is configured on its own machine: only one that is configured at Cloudflare can be taken over`,
    ],
    [
      () => (fake.tunnels = [{ id: tunnel, name: "n", deleted_at: "2026-01-01T00:00:00Z" }]),
      `tunnel: the tunnel ${tunnel} was deleted: it cannot be taken over`,
    ],
    [
      () => (fake.tunnels = []),
      `tunnel: Cloudflare refuses accounts/${ACCOUNT}/cfd_tunnel/${tunnel} (404: not found (code 1003))`,
    ],
    [
      () => (fake.records = [{ ...theirs, type: "A" }]),
      `tunnel: the DNS record h1.example.com (A) cannot be taken over: it has to be the CNAME record h1.example.com`,
    ],
    [
      () => (fake.records = []),
      `tunnel: there is no DNS record ${record} in the zone that could be taken over`,
    ],
  ])(
    "reports why adoption is impossible, and creates nothing for the node",
    async (change, text) => {
      change();
      const registered = await startCloudflareMocks();
      const tunnels = await runThrough({ settings });
      expect(tunnels.whyWaiting("h1")).toBe(text);
      expect(listOf(registered).filter((line) => line.includes("h1"))).toEqual([]);
    },
  );
});

describe("the first run of a stack with a running fleet's secret", () => {
  const name = "prod-7.example.com";
  beforeEach(async () => {
    await startCloudflareMocks();
    fake.records.push({ id: "r7", ...wantedRecord(name, "t7", recordComment(SECRET, name)) });
  });

  it("stops before it changes anything, if the other fleet's tunnels are connected", async () => {
    fake.tunnels.push({ id: "t7", name, status: "healthy" });
    await expect(runThrough()).rejects.toThrow(
      /first run is held.*from prod-7.example.com.*p2p:fleetId/,
    );
    expect([...fake.made, ...fake.changes]).toEqual([]);
  });

  it("does not adopt the other fleet's tunnel, if it has an ID and a copy of `adopt`", async () => {
    fake.tunnels.push({ id: "t7", name, status: "healthy" });
    const tunnels = await runThrough({
      plan: { ...fleet(), fleetId: "staging" },
      secret: secretOfFleet(SECRET, "staging"),
      settings: { ...SETTINGS, adopt: { h1: { tunnel: "t7", record: null } } },
    });
    expect(tunnels.whyWaiting("h1")).toContain("serves prod-7.example.com of another fleet");
    expect(fake.changes.join()).not.toContain("t7");
  });

  it.each([
    ["the tunnel is a leftover", "down", {}],
    [
      "its host is in the inventory",
      "healthy",
      { plan: fleet(new Map([idle("prod-7", "skip", false)])) },
    ],
    ["the stack has an ID of its own", "healthy", { secret: secretOfFleet(SECRET, "staging") }],
  ] as const)("goes on if %s", async (_, status, more) => {
    fake.tunnels.push({ id: "t7", name, status });
    await runThrough(more);
    expect(fake.made).toContain("tunnel h1.example.com");
  });
});
