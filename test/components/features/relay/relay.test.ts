import * as pulumi from "@pulumi/pulumi";
import { relayFeature } from "../../../../components/features/relay/feature";
import { readConfig } from "../../../../components/fleet/resources/config";
import { PartialRun } from "../../../../components/fleet/run/leftOut";
import { planOptionsOf } from "../../../../components/fleet/settings/planOptions";
import { type HostPart, type PackagesSource } from "../../../../components/host/spec";
import { loadInventory } from "../../../../hosts/inventory";
import { SimulatedHosts } from "../../../../lab/simulation/hosts";

const HOSTS = `
p2p_voters: [v1, v2]
hosts:
  v1: {ssh_host: 192.0.2.1, p2p_number: 1, provider: hetzner, relay_capable: true}
  v2: {ssh_host: 192.0.2.2, p2p_number: 2, provider: hetzner, relay_capable: true}
  c1: {ssh_host: ssh.example.com, ssh_port: 1, p2p_number: 4, is_container: true, nat_blocked: true}
`.replace(/\{/g, "{p2p_enabled: true, ringrift_path: ~/r/ai-service, ");
const NATS = { kind: "nats", nats: { version: "2.10.29", sha256: { x86_64: "a".repeat(64) } } };

/** The configuration that each host gets. */
async function parts(relay: unknown, secrets: Record<string, string>, text = HOSTS) {
  pulumi.runtime.setAllConfig({
    "p2p:relay": JSON.stringify(relay),
    "p2p:paths": JSON.stringify({ enabled: true }),
    "p2p:identitySecret": "an identity secret for the tests of relays",
    ...secrets,
  });
  const config = readConfig();
  const inventory = loadInventory(text, "hosts.yaml", planOptionsOf(config));
  const { plan } = inventory;
  if (!plan) throw new Error(JSON.stringify(inventory.findings));
  const previous = {} as Parameters<typeof relayFeature>[0]["previous"];
  const run = await relayFeature({
    config,
    plan,
    shardPlan: plan,
    inventory,
    text,
    previous,
    connector: new SimulatedHosts(),
    partial: new PartialRun(),
    now: "",
  });
  return (name: string): HostPart | undefined => {
    const host = plan.hosts.get(name);
    return host?.action === "deploy" ? run.part?.(host, undefined) : undefined;
  };
}

/** Relay URLs configured on a host. */
function urls(part: HostPart | undefined): Record<string, string> {
  const logins = JSON.parse(part?.secrets[0]?.content ?? "{}") as Record<string, { url: string }>;
  return Object.fromEntries(Object.entries(logins).map(([relay, { url }]) => [relay, url]));
}

it("runs a NATS server on relays only, with a login for each node", async () => {
  const partOf = await parts(NATS, { "p2p:relaySecret": "a secret of the stack" });
  const [relay, hidden] = [partOf("v1"), partOf("c1")];
  expect(hidden).toMatchObject({ tools: [], services: [] });
  expect(relay).toMatchObject({
    tools: [{ name: "nats-server", version: "2.10.29" }],
    services: [{ name: "relay-nats" }],
    reserved: [{ port: 8776 }],
  });
  expect(urls(hidden)).toEqual({
    v1: expect.stringMatching(/^tls:\/\/c1:[0-9a-f]{40}@192\.0\.2\.1:8776$/),
    v2: expect.stringMatching(/^tls:\/\/c1:[0-9a-f]{40}@192\.0\.2\.2:8776$/),
  });
  expect(urls(relay)["v1"]).toMatch(/^tls:\/\/v1:[0-9a-f]{40}@127\.0\.0\.1:8776$/);
  const password = /:([0-9a-f]{40})@/.exec(urls(hidden)["v1"] ?? "")?.[1] ?? "";
  expect(relay?.secrets.some(({ content }) => content.includes(password))).toBe(true);
});

it("opens the broker's port to the nodes also where the fleet has no direct path", async () => {
  const text = `p2p_discovery: {methods: [cloudflare, relay]}
p2p_voters: [v1]
hosts:
  v1: {ssh_host: 192.0.2.1, p2p_url: "https://v1.example.com", relay_capable: true, p2p_enabled: true, ringrift_path: ~/r}
  w1: {ssh_host: 192.0.2.6, nat_blocked: true, p2p_enabled: true, ringrift_path: ~/r}
`;
  const secret = { "p2p:relaySecret": "a secret of the stack" };
  const allow = { "p2p:firewall": JSON.stringify({ allow: ["2001:db8::/32"] }) };
  expect((await parts(NATS, { ...secret, ...allow }, text))("v1")?.reserved).toEqual([
    { port: 8776, ipv4: ["192.0.2.6"], ipv6: ["2001:db8::/32"] },
  ]);
  const open = (await parts(NATS, { ...secret, "p2p:firewall": "off" }, text))("v1");
  expect([open?.services.length, open?.reserved ?? []]).toEqual([1, []]);
});

it.each([
  ["redis", "5:7.0.15-1~deb12u10", "rediss", "7.0.15-1~deb12u10"],
  ["rabbitmq", "3.10.8-1.1+deb12u1", "amqps", "3.10.8-1.1+deb12u1"],
])("installs %s from Debian's packages", async (kind, version, scheme, folder) => {
  const settings = { kind, [kind]: { version }, port: 9000 };
  const partOf = await parts(settings, { "p2p:relaySecret": "a secret of the stack" });
  const [relay, hidden] = [partOf("v1"), partOf("c1")];
  expect(hidden).toMatchObject({ tools: [], services: [], files: [] });
  expect(urls(hidden)["v2"]).toMatch(
    new RegExp(`^${scheme}://c1:[0-9a-f]{40}@192\\.0\\.2\\.2:9000$`),
  );
  expect(relay).toMatchObject({
    tools: [{ name: `${kind}-server`, version: folder }],
    services: [{ name: `relay-${kind}`, tools: [`${kind}-server`] }],
    reserved: [{ port: 9000 }],
  });
  const { packages } = relay?.tools[0]?.sources.x86_64 as PackagesSource;
  expect(packages).toContain(`${kind}-server=${version}`);
  // A change to a file that the service reads only at start restarts it.
  const digests = Object.fromEntries(
    relay?.secrets.map(({ path, digest }) => [path, digest]) ?? [],
  );
  expect(digests).toMatchObject(relay?.services[0]?.secrets ?? {});
});

it.each([NATS, { kind: "rabbitmq", rabbitmq: { version: "3.10.8-1.1+deb12u1" } }])(
  "does not restart a $kind server when a node joins",
  async (settings) => {
    const secrets = { "p2p:relaySecret": "a secret of the stack" };
    const joined = `${HOSTS}  c2: {p2p_enabled: true, ringrift_path: ~/r/ai-service, ssh_host: ssh.example.com, ssh_port: 2, p2p_number: 5, is_container: true, nat_blocked: true}\n`;
    const before = (await parts(settings, secrets))("v1");
    const after = (await parts(settings, secrets, joined))("v1");
    expect(after?.secrets).not.toEqual(before?.secrets);
    expect([after?.services, after?.files]).toEqual([before?.services, before?.files]);
  },
);

it("configures every node for the user's own server", async () => {
  const url = "rediss://:a-password@redis.example.com";
  const partOf = await parts({ kind: "redis" }, { "p2p:relayUrl": url });
  for (const name of ["v1", "c1"]) expect(urls(partOf(name))).toEqual({ "broker:redis": url });
});

it("fails with a message when nodes could not connect", async () => {
  const plain = { "p2p:relayUrl": "redis://:a-password@redis.example.com" };
  await expect(parts({ kind: "redis" }, plain)).rejects.toThrow(/not encrypted.*rediss:/);
  const mapped = HOSTS.replace(
    /p2p_number: ([12])/g,
    "p2p_number: $1, p2p_public_host: gpu$1.example.com, p2p_public_port: 40001",
  );
  await expect(parts(NATS, { "p2p:relaySecret": "a secret" }, mapped)).rejects.toThrow(
    /no relay has a public address of its own.*v1, v2; set p2p:relay\.kind to own$/,
  );
});

it.each(["redis", "rabbitmq"])("gives a relay with another system its own %s", async (kind) => {
  const settings = { kind, [kind]: { version: "7.0-1~deb12", hosts: { v2: "8.0-1ubuntu1" } } };
  const partOf = await parts(settings, { "p2p:relaySecret": "a secret of the stack" });
  expect(["v1", "v2"].map((host) => partOf(host)?.tools[0]?.sources.x86_64?.url)).toEqual([
    `apt:${kind}-server=7.0-1~deb12`,
    `apt:${kind}-server=8.0-1ubuntu1`,
  ]);
});
