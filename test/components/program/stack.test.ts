/** States the whole stack of examples/distributed_hosts.yaml, with a tailnet and tunnels. An option that is not written here is not set. */

import * as pulumi from "@pulumi/pulumi";
import { parse } from "jsonc-parser";
import { withoutWaiting } from "../../simulation/stack";
import {
  type FakeCloudflare,
  startFakeCloudflare,
} from "../features/tunnels/resources/fakeCloudflare";
import { exampleStack, SECRET } from "./exampleStack";

const accountId = "a".repeat(32);
const zoneId = "z".repeat(32);
const sha256 = { x86_64: "0".repeat(64) };
const SETTINGS = {
  "p2p:tailnet": {
    version: "1.102.2",
    sha256,
    classes: { "vast-nodes": {} },
    dns: { magicDns: true },
  },
  "p2p:cloudflare": {
    accountId,
    zone: "example.com",
    cloudflared: { version: "2026.8.2", sha256 },
  },
};
const HOSTS = ["hub-1", "hub-2", "hub-3", "runpod-1", "vast-1"];

const authKey = (inputs: object) => ({
  type: "tailscale:TailnetKey",
  parent: "tailnet",
  // An ephemeral device would lose its address while its host is down.
  inputs: { ephemeral: false, preauthorized: true, ...inputs },
  // Tailscale refuses a key whose tag has no owner in the policy.
  dependsOn: ["tailnet-policy"],
  secretOutputs: ["key"],
});

const joinKey = (host: string, ...tags: string[]) => ({
  [`${host}-join-key`]: authKey({
    tags,
    description: expect.stringMatching(`^p2p ${host} \\d+$`),
    // A stolen key admits one device at most, for half an hour.
    reusable: false,
    expiry: 1800,
    // The join uses the key up, which is no reason for a new one.
    recreateIfInvalid: "never",
  }),
});

const TAILNET = {
  tailnet: { type: "p2p:components:Tailnet", parent: "fleet" },
  "tailnet-policy": {
    type: "tailscale:Acl",
    parent: "tailnet",
    // The API then refuses the write if somebody has edited the default policy meanwhile.
    inputs: { acl: expect.any(String), overwriteExistingContent: false },
  },
  "tailnet-dns": {
    type: "tailscale:DnsConfiguration",
    parent: "tailnet",
    inputs: { magicDns: true, nameservers: [], overrideLocalDns: false, searchPaths: [] },
    // A deletion would reset the DNS settings of the team's whole tailnet.
    retainOnDelete: true,
  },
  "vast-nodes-DATE": authKey({
    tags: ["tag:vast-nodes"],
    description: expect.stringMatching(/^p2p vast-nodes \d{8}$/),
    // Every machine that runs the start script uses this key.
    reusable: true,
    expiry: 90 * 24 * 3600,
  }),
  ...joinKey("hub-1", "tag:hetzner-nodes", "tag:p2p-voters"),
  ...joinKey("hub-2", "tag:hetzner-nodes", "tag:p2p-voters"),
  ...joinKey("hub-3", "tag:p2p-voters", "tag:vultr-nodes"),
  ...joinKey("runpod-1", "tag:runpod-nodes"),
  ...joinKey("vast-1", "tag:vast-nodes"),
};

const application = (number: number, ...labels: string[]) => ({
  type: "cloudflare:ZeroTrustAccessApplication",
  parent: "access",
  inputs: {
    accountId,
    name: `p2p example.com ${number} c3135f8d`,
    type: "self_hosted",
    destinations: labels.map((label) => ({ type: "public", uri: `${label}.example.com` })),
    policies: [{ id: "access-policy-id", precedence: 1 }],
  },
  dependsOn: ["access-policy"],
});

// The names end with a mark that is derived from the stack's secret, by which a later run knows them.
const ACCESS = {
  access: { type: "p2p:components:TunnelAccess", parent: "fleet" },
  "access-token-1": {
    type: "cloudflare:ZeroTrustAccessServiceToken",
    parent: "access",
    inputs: { accountId, name: "p2p example.com 1 c3135f8d", duration: "8760h" },
    secretOutputs: ["clientSecret"],
  },
  "access-policy": {
    type: "cloudflare:ZeroTrustAccessPolicy",
    parent: "access",
    inputs: {
      accountId,
      name: "p2p example.com c3135f8d",
      // With "allow", Access would send the forwarders to a login page.
      decision: "non_identity",
      includes: [{ serviceToken: { tokenId: "access-token-1-id" } }],
    },
    dependsOn: ["access-token-1"],
  },
  // An application has at most five names.
  "access-app-1": application(1, "hub-1", "hub-2", "hub-3", "p2p", "runpod-1"),
  "access-app-2": application(2, "vast-1"),
};

const tunnel = (component: string, name: string, hostname: string, guard: string) => ({
  [name]: { type: `p2p:components:${component}`, parent: "fleet" },
  [`${name}-tunnel`]: {
    type: "cloudflare:ZeroTrustTunnelCloudflared",
    parent: name,
    inputs: { accountId, name: hostname, configSrc: "cloudflare", tunnelSecret: SECRET },
    // The program creates tunnels and records itself, so that one failure does not end the run for all hosts.
    import: `${accountId}/${name}-tunnel-id`,
    // The API does not return the secret, and a difference in either input could replace the tunnel.
    ignoreChanges: ["configSrc", "tunnelSecret"],
    secretOutputs: ["tunnelSecret"],
  },
  [`${name}-config`]: {
    type: "cloudflare:ZeroTrustTunnelCloudflaredConfig",
    parent: name,
    inputs: {
      accountId,
      tunnelId: `${name}-tunnel-id`,
      config: {
        ingresses: [
          {
            hostname,
            // This is the forwarder, which checks each caller. The daemon's own port is not published.
            service: "http://localhost:8779",
            originRequest: {
              connectTimeout: 5,
              keepAliveConnections: 16,
              keepAliveTimeout: 60,
              tcpKeepAlive: 15,
            },
          },
          { service: "http_status:404" },
        ],
      },
    },
    dependsOn: [`${name}-tunnel`],
  },
  [`${name}-record`]: {
    type: "cloudflare:DnsRecord",
    parent: name,
    inputs: {
      zoneId,
      name: hostname,
      type: "CNAME",
      content: `${name}-tunnel-id.cfargotunnel.com`,
      proxied: true,
      ttl: 1,
      comment: expect.stringMatching(/^p2p-fleet [0-9a-f]{8}$/),
    },
    import: `${zoneId}/${name}-record-id`,
    // The name is deleted before its Access application, so it is never open.
    dependsOn: [guard, `${name}-config`, `${name}-tunnel`],
  },
});

const TUNNELS = {
  ...tunnel("NodeTunnel", "hub-1", "hub-1.example.com", "access-app-1"),
  ...tunnel("NodeTunnel", "hub-2", "hub-2.example.com", "access-app-1"),
  ...tunnel("NodeTunnel", "hub-3", "hub-3.example.com", "access-app-1"),
  ...tunnel("NodeTunnel", "runpod-1", "runpod-1.example.com", "access-app-1"),
  ...tunnel("NodeTunnel", "vast-1", "vast-1.example.com", "access-app-2"),
  ...tunnel("EntryTunnel", "entry", "p2p.example.com", "access-app-1"),
};

const command = (stdin: unknown, options = {}) => ({
  type: "command:remote:Command",
  parent: "host commands",
  // There is no `create`, because the program runs the command, and no `delete`, because the host may be gone by then.
  inputs: { connection: SECRET, stdin, logging: "none", addPreviousOutputInEnv: false },
  // The provider's package sets these two.
  replaceOnChanges: ["triggers[*]"],
  secretOutputs: ["connection"],
  ...options,
});

/** A host's commands run in this order. test/components/host/ checks the specifications in their `stdin`. */
function commands(host: string, manager: string) {
  const spec = (pattern: string) => expect.stringMatching(`"node":"${host}".*${pattern}`);
  return {
    [`${host}-prepare`]: command(spec(`"python":.*"manager":"${manager}"`)),
    // The state has only a digest of each secret file.
    [`${host}-secrets`]: command(spec('tunnel-token","digest":"\\w+"}'), {
      dependsOn: [`${host}-prepare`],
    }),
    // This input has the auth key, and the provider repeats its inputs as outputs.
    [`${host}-join`]: command(SECRET, {
      dependsOn: [`${host}-join-key`, `${host}-secrets`],
      secretOutputs: ["stdin", "connection"],
    }),
    [`${host}-activate`]: command(spec(`"release":{"manager":"${manager}"`), {
      dependsOn: [`${host}-join`],
    }),
  };
}

const EMPTY = { type: "p2p:components:P2pHost", parent: "fleet" };

// `hosts` has the hook that refuses a destroy. The engine meets it first, because its chain is the longest.
const GUARD = {
  "delete guard 1": EMPTY,
  ...Object.fromEntries(
    [2, 3, 4, 5, 6].map((n) => [
      `delete guard ${n}`,
      { ...EMPTY, dependsOn: [`delete guard ${n - 1}`] },
    ]),
  ),
  hosts: { ...EMPTY, dependsOn: ["delete guard 6"] },
};

const COMMANDS = {
  "host commands": EMPTY,
  ...commands("hub-1", "systemd"),
  ...commands("hub-2", "systemd"),
  ...commands("hub-3", "systemd"),
  // On RunPod, the daemon runs under a supervisord that we install.
  ...commands("runpod-1", "own"),
  ...commands("vast-1", "supervisord"),
};

/** On every host, the forwarder carries these loopback addresses to the three hubs. */
const HUBS = ["127.83.139.29:8770", "127.75.164.36:8770", "127.125.155.44:8770"];

withoutWaiting();
let cloudflare: FakeCloudflare;
let up: Awaited<ReturnType<typeof exampleStack>>;
beforeEach(async () => {
  cloudflare = await startFakeCloudflare();
  up = await exampleStack(cloudflare, SETTINGS);
});
afterEach(() => void cloudflare.server.close());

it("declares these resources in the first run", async () => {
  const { resources } = await up();
  expect(resources).toEqual({
    fleet: { type: "p2p:components:Fleet" },
    ...TAILNET,
    ...ACCESS,
    ...TUNNELS,
    ...GUARD,
    ...COMMANDS,
  });
  const { acl } = resources["tailnet-policy"]?.["inputs"] as { acl: string };
  const tags = [
    "tag:hetzner-nodes",
    "tag:p2p-voters",
    "tag:runpod-nodes",
    "tag:vast-nodes",
    "tag:vultr-nodes",
  ];
  expect(parse(acl).grants).toEqual([{ src: tags, dst: tags, ip: ["tcp:8779"] }]);
});

it("gives no resource as long a chain of dependencies as the one that refuses a destroy", async () => {
  const { resources } = await up();
  const depthOf = (name: string): number => {
    const { parent = [], dependsOn = [] } = resources[name] ?? {};
    return 1 + Math.max(0, ...([parent, dependsOn].flat() as string[]).map(depthOf));
  };
  const deep = Object.keys(resources).filter((name) => depthOf(name) >= depthOf("hosts"));
  expect(deep).toEqual(["hosts"]);
});

it("lets the second run neither write the policy, make a join key, run a command nor import again", async () => {
  await up();
  const { resources } = await up();
  const ofHosts = HOSTS.flatMap((host) =>
    ["join-key", "prepare", "secrets", "join", "activate"].map((kind) => `${host}-${kind}`),
  );
  // Their inputs have a value that differs from run to run, so only this option keeps them unchanged.
  const unchanged = ["tailnet-policy", ...ofHosts].map((name) => [name, { ignoreChanges: ["*"] }]);
  expect(resources).toMatchObject(Object.fromEntries(unchanged));
  // The engine may delete an object that it imports twice.
  expect(Object.values(resources).filter((resource) => "import" in resource)).toEqual([]);
});

it("has these outputs", async () => {
  const { outputs } = await up();
  expect(outputs).toMatchObject({
    peers: HUBS,
    seeds: HUBS,
    voters: ["hub-1", "hub-2", "hub-3"],
    quorum: { declared: 3, effective: 3, required: 2, margin: 1 },
    leader: { node: "hub-1", term: 1 },
    hosts: Object.fromEntries(HOSTS.map((host) => [host, { action: "deploy", state: "healthy" }])),
    nodeConf: { "vast-1": expect.stringContaining(`P2P_PEERS="${HUBS.join()}"`) },
    p2pDiscovery: {
      methods: ["tailscale", "cloudflare", "direct", "relay"],
      cloudflare_endpoint: "https://p2p.example.com",
      entry: ["hub-1", "hub-2", "hub-3"],
      nodes: {
        "hub-1": {
          paths: [
            { path: "tailscale", address: "100.64.0.1:8779" },
            { path: "cloudflare", address: "https://hub-1.example.com" },
            { path: "direct", address: "203.0.113.11:8779" },
          ],
        },
        "vast-1": {
          direct: null,
          p2p_url: "https://vast-1.example.com",
          tailnet: { tags: ["tag:vast-nodes"] },
        },
      },
    },
    recap: { light: "green" },
  });
  expect([outputs.debt, outputs.exposed]).toEqual([{}, {}]);
  expect(await pulumi.isSecret(pulumi.output(outputs.startKeys))).toBe(true);
});

it("lists a relay among the peers, but not among the seeds", async () => {
  const relay = { relay_capable: true, nat_blocked: false, p2p_public_host: "198.51.100.7" };
  const { outputs } = await up({ "runpod-1": relay });
  expect(outputs).toMatchObject({ peers: [...HUBS, "127.70.74.138:8770"], seeds: HUBS });
});
