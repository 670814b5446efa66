import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fleet } from "./inProcess";

const INVENTORY = `p2p_voters: [h1, c1]
hosts:
  h1: {ssh_host: 192.0.2.1, p2p_number: 1, tailscale_ip: 100.64.0.1, p2p_methods: [direct, tailscale], status: ready, p2p_enabled: true, ringrift_path: ~/r}
  c1: {ssh_host: ssh.example.com, ssh_port: 2001, p2p_number: 70000, is_container: true, relay_primary: h1, force_relay_mode: true, status: ready, p2p_enabled: true, ringrift_path: ~/r}
  off: {ssh_host: 192.0.2.3, p2p_number: 3, status: offline}
`.replace("p2p_number: 1,", "p2p_number: 1, relay_capable: true,");
const SHA = "a".repeat(64);
const STACK = `config:
  p2p:identitySecret: {secure: AAABAA}
  p2p:cloudflare:
    accountId: 0123456789abcdef0123456789abcdef
    zone: example.com
    cloudflared: {version: 2026.8.2, sha256: {x86_64: ${SHA}, aarch64: ${SHA}}}
`;

describe("fleet plan --stack", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-plan-"));
  const plan = (...args: string[]) => fleet(["plan", "-", ...args], INVENTORY, folder);
  beforeAll(() => {
    writeFileSync(join(folder, "Pulumi.prod.yaml"), STACK);
    writeFileSync(join(folder, "Pulumi.relay.yaml"), `${STACK}  p2p:relay: on\n`);
    writeFileSync(join(folder, "Pulumi.bad.yaml"), STACK.replace("zone: example.com", "zone: 7"));
    writeFileSync(join(folder, "Pulumi.bare.yaml"), "config:\n  p2p:paths: {enabled: false}\n");
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it("shows number, address and paths, also those that the stack will create", async () => {
    const { code, stdout } = await plan("--stack", "org/p2p/prod");
    const [hosts, preset] = stdout.split(/\n(?=p2p:ringrift)/);
    expect(preset).toContain("p2p:copies.games");
    expect([code, hosts]).toEqual([
      0,
      `HOST  PROVIDER  ACTION  SUPERVISOR  TRANSPORT         LISTENS   VOTER  REASON
c1    unknown   deploy  own         cloudflare+relay  loopback  yes    status: ready
h1    unknown   deploy  systemd     direct            loopback  yes    status: ready
off   unknown   skip    -           -                 -         -      status: offline

NODE  NUMBER  ADDRESS        PATHS
c1    70000   127.65.17.112  cloudflare* relay
h1    1       127.64.0.1     direct tailscale
* made by this stack; the inventory has no address for it

voters       2 of 2 declared can vote, quorum 2, margin 0
  effective  c1 h1
coordinator  none
relays       h1
  used by    c1 (h1)
entry        c1 h1
`,
    ]);
  });

  it("names the relays of a node when path forwarders relay for it", async () => {
    const { stdout } = await plan("--stack", "relay");
    expect(stdout).toMatch(/^c1 .* cloudflare\* relay \(h1\)$/m);
    expect(stdout).toContain("\nrelays       h1\n  used by    c1 (h1)\n");
  });

  it("equals the plan without a stack when the stack creates nothing, not even forwarders", async () => {
    const bare = await plan("-s", "bare");
    expect(bare).toEqual(await plan());
    expect(bare.stdout).toContain(
      "  rejected   c1 (unroutable: no tailnet address, tunnel or public address)",
    );
    expect(bare.stdout).not.toContain("127.64.0.1");
  });

  it("exits 2 when the stack's settings are invalid", async () => {
    expect(await plan("-s", "bad")).toEqual({
      code: 2,
      stdout: "",
      stderr: "fleet: Pulumi.bad.yaml: p2p:cloudflare.zone: expected a DNS name, got 7\n",
    });
    expect((await plan("-s", "none")).stderr).toBe(
      "fleet: cannot read Pulumi.none.yaml: no such file\n  run this where the stack's file is\n",
    );
  });
});

it("fleet plan shows equal hosts in one row, and their relays once", async () => {
  const entry = (name: string, index: number) =>
    `  ${name}: { ssh_host: 203.0.113.${index + 1}, p2p_enabled: true, ringrift_path: /srv/ai-service, nat_blocked: ${name !== "hub"} }\n`;
  const inventory = `p2p_voters: [hub]\nhosts:\n${["hub", "a", "b", "c", "d"].map(entry).join("")}`;
  const { stdout } = await fleet(["plan", "-"], inventory);
  expect(stdout).toMatch(/^hub +unknown +deploy/m);
  expect(stdout).toMatch(/^4× +unknown +deploy +systemd +relay [^]*?\n {2}a b c d\n\n/m);
  expect(stdout).toContain("\n  used by    a b c d (hub)\n");
});
