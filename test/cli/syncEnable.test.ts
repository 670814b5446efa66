import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { enableNew } from "../../cli/sync/enableNew";
import { makeKeys, pinOf, startServer } from "../components/ssh/sshServer";
import { fleet } from "./inProcess";
import { syncAndWrite } from "./syncRun";

const FLEET = `p2p_voters: [hub]
hosts:
  hub: { ssh_host: 192.0.2.1, ringrift_path: /srv/r/ai-service, role: coordinator, p2p_enabled: true }
`;

describe("enableNew", () => {
  const pathOf = (provider: "vast" | "hetzner", others = "") => {
    const name = `${provider}-1`;
    const text = `${FLEET}${others}  ${name}: { ssh_host: 192.0.2.7, p2p_enabled: false }\n`;
    return enableNew(text, provider, new Map([[name, {}]]), {}).added.get(name);
  };

  it("puts the first container's code on its volume, and other hosts' where similar ones have it", () => {
    const sibling = "  vast-0: { ssh_host: 192.0.2.8, ringrift_path: /w/a, p2p_enabled: true }\n";
    expect([pathOf("vast"), pathOf("vast", sibling), pathOf("hetzner")]).toEqual(
      ["/workspace/ringrift/ai-service", "/w/a", "/srv/r/ai-service"].map((ringrift_path) => ({
        p2p_enabled: "true",
        ringrift_path,
      })),
    );
  });
});

describe("fleet sync --write --enable", () => {
  const keys = makeKeys();
  const address = "127.0.0.1";
  let server: Awaited<ReturnType<typeof startServer>>;
  let folder: string;
  const list = () => [
    { id: 1, actual_status: "running", ssh_host: address, ssh_port: server.port },
  ];
  const read = () => readFileSync(join(folder, "distributed_hosts.yaml"), "utf8");
  const sync = (...more: string[]) =>
    fleet(["sync", "vast", "--from", "list.json", "--write", "--enable", ...more], "", folder);
  // Only the controller may have a loopback address.
  const configure = (more: string) =>
    writeFileSync(join(folder, "Pulumi.prod.yaml"), `config:\n  p2p:controller: vast-1\n${more}`);

  beforeAll(async () => {
    server = await startServer({ address, hostKeys: [keys], operator: makeKeys() });
  });
  afterAll(() => server.close());
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "sync-enable-"));
    writeFileSync(join(folder, "distributed_hosts.yaml"), FLEET);
    writeFileSync(join(folder, "list.json"), JSON.stringify(list()));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("shows the key without a terminal, and records it when repeated with --yes", async () => {
    configure("");
    const first = await sync("-s", "prod");
    expect(first.code).toBe(1);
    expect(first.stdout).toMatch(/^vast-1 +new +ssh-ed25519/m);
    expect(first.stderr).toContain(
      "without --yes\nNext:\n  1. To record the SSH keys:\n       npx fleet trust --stack prod vast-1\n",
    );
    expect(read()).not.toContain("ssh_host_key");
    const second = await sync("-s", "prod", "--yes", "--json");
    expect(second.code).toBe(0);
    expect(JSON.parse(second.stdout)).toMatchObject({ trust: { recorded: 1 } });
    expect(read()).toContain(`ssh_host_key: ${pinOf(keys)}`);
  });

  it("gives a new host the keys with which its start script has installed it", async () => {
    const vast = { ringrift_path: "/data/r/ai-service", memory_gb: 64 };
    configure(`  p2p:selfProvisioning: ${JSON.stringify({ vast: { ...vast, ssh_port: 1 } })}\n`);
    await sync("-s", "prod");
    expect(parse(read())).toMatchObject({
      hosts: { "vast-1": { ...vast, ssh_port: server.port } },
    });
  });

  it("scans no host with p2p:onboarding: manual", async () => {
    configure("  p2p:onboarding: manual\n");
    const { code, stdout, stderr } = await sync("-s", "prod");
    expect(code).toBe(0);
    expect(stdout).not.toContain("ssh-ed25519");
    expect(stderr).toContain("once fleet trust has recorded their keys");
  });

  it("leaves a host switched off that could not be deployed", async () => {
    const { code, output, text } = await syncAndWrite("vast", FLEET, [list()], {
      enable: true,
      yes: true,
    });
    expect(code).toBe(1);
    expect(output).toContain("vast-1: stays switched off: ");
    expect(text).toContain("p2p_enabled: false");
  });

  it("refuses --yes without --enable", async () => {
    expect(await syncAndWrite("vast", FLEET, [list()], { yes: true })).toMatchObject({
      code: 2,
      text: FLEET,
    });
  });
});
