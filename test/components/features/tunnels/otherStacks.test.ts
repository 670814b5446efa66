import * as pulumi from "@pulumi/pulumi";
import { type OtherStacks, otherStacks } from "../../../../components/features/tunnels/otherStacks";
import { planTunnels } from "../../../../components/features/tunnels/plan";
import { openTunnels } from "../../../../components/features/tunnels/resources/tunnels";
import { type TunnelsArgs } from "../../../../components/features/tunnels/runTypes";
import { TYPES } from "../../../../components/features/tunnels/stateEntries";
import { ownerMark, tunnelSecret } from "../../../../components/features/tunnels/token";
import { PartialRun } from "../../../../components/fleet/run/leftOut";
import { type CloudflareSettings } from "../../../../components/fleet/settings/features/tunnels";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { planOf } from "../../host/plans";
import { type Registered } from "../../mocks";
import { shortType, startCloudflareMocks } from "./resources/cloudflareMocks";
import { type FakeCloudflare, startFakeCloudflare } from "./resources/fakeCloudflare";

const SECRET = "planted stack secret";
const SETTINGS: CloudflareSettings = {
  accountId: "0123456789abcdef0123456789abcdef",
  zone: "example.com",
  zoneId: null,
  hostname: "{node}.{zone}",
  entry: "p2p",
  paths: "all",
  protocol: "auto",
  access: { generation: 1, overlap: true, duration: "8760h" },
  tokenGeneration: 1,
  cloudflared: { version: "2026.8.2", sha256: { x86_64: "a".repeat(64) } },
  adopt: {},
  adoptEntry: { tunnel: null, record: null },
};
/** The other stack has h1, a voter, and h2; this stack is given any part of the fleet. */
const HOSTS = [planOf({ name: "h1" }), planOf({ name: "h2", voter: false })];
const PLAN: FleetPlan = {
  hosts: new Map(HOSTS.map((host) => [host.name, host])),
  voters: { declared: ["h1"], effective: ["h1"], rejected: [], quorum: 1, margin: 0 },
  relays: [],
  coordinator: "h1",
  entry: ["h1"],
  methods: ["cloudflare"],
};
const partOf = (...names: string[]): FleetPlan => ({
  ...PLAN,
  hosts: new Map([...PLAN.hosts].filter(([name]) => names.includes(name))),
});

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

/** @param accessToken shared by the stack with the voters; undefined: this is that stack */
async function runStack(part: FleetPlan, accessToken?: string): Promise<void> {
  const voters = accessToken === undefined ? null : "prod";
  const fromVoters = accessToken === undefined ? {} : { fromVoters: { accessToken } as never };
  const shard = { stacks: { other: [] }, voters };
  const others = otherStacks({ shard, ...fromVoters }, SETTINGS, PLAN, part) as OtherStacks;
  const args: TunnelsArgs = {
    settings: SETTINGS,
    plan: part,
    previous: null,
    secret: SECRET,
    mirror: null,
    api: fake.api,
    tunnels: planTunnels(part, SETTINGS),
    others,
    partial: new PartialRun(),
  };
  const tunnels = await openTunnels(args);
  await tunnels.publish(new Map());
  await tunnels.close(() => false);
  await pulumi.runtime.disconnect();
}

const names = (registered: readonly Registered[], type: string): string[] =>
  registered.flatMap((one) => (shortType(one.type) === type ? [one.name] : [])).sort();

describe("tunnels of a fleet in several stacks", () => {
  it("are all protected by the stack with the voters", async () => {
    const registered = await startCloudflareMocks();
    await runStack(partOf("h1"));
    const [application] = registered.filter(({ name }) => name === "access-app-1");
    expect(application?.inputs["destinations"]).toEqual(
      ["h1", "h2", "p2p"].map((name) => ({ type: "public", uri: `${name}.example.com` })),
    );
    expect(names(registered, "NodeTunnel")).toEqual(["h1"]);
  });

  it("are published by another stack only after they are protected", async () => {
    const early = await startCloudflareMocks();
    await runStack(partOf("h2"), "{}\n");
    expect([names(early, "NodeTunnel"), names(early, "DnsRecord")]).toEqual([["h2"], []]);
    expect(logs).toEqual([
      "warn: p2p:cloudflare: not published before the stack with the voters guards them: h2.example.com; run up there, then here",
    ]);

    fake.apps.push({
      id: "app",
      name: `p2p example.com 1 ${ownerMark(SECRET, "access example.com")}`,
      destinations: [{ type: "public", uri: "h2.example.com" }],
    });
    logs = [];
    // Tunnels of the first run are recognized by their name and secret.
    const [tunnel] = fake.tunnels;
    const token = { a: "", t: "", s: tunnelSecret(SECRET, "node:h2", 1) };
    if (tunnel) tunnel.token = Buffer.from(JSON.stringify(token)).toString("base64");
    const later = await startCloudflareMocks();
    await runStack(partOf("h2"), "{}\n");
    expect([names(later, "DnsRecord"), names(later, "TunnelAccess"), logs]).toEqual([
      ["h2-record"],
      [],
      [],
    ]);
  });

  it("leave the state of the stack that a host leaves, but stay at Cloudflare", async () => {
    const urn = (type: string, name: string) =>
      `urn:pulumi:test::p2p::p2p:components:NodeTunnel$${type}::${name}`;
    fake.tunnels.push({ id: "t2", name: "h2.example.com" });
    const registered = await startCloudflareMocks(false, {
      [urn(TYPES.tunnel, "h2-tunnel")]: { type: TYPES.tunnel, outputs: { id: "t2" } },
    });
    await runStack(partOf("h1"));
    expect(names(registered, "ZeroTrustTunnelCloudflared")).toEqual([
      "entry-tunnel",
      "forgotten h2-tunnel t2",
      "h1-tunnel",
    ]);
    expect(fake.changes.filter((change) => change.includes("t2"))).toEqual([]);
  });
});
