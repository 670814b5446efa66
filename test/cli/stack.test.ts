import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fleet } from "./inProcess";

const inventory = (hub: string): string => `p2p_voters: [${hub}]
hosts:
  ${hub}: {ssh_host: 203.0.113.10, role: coordinator, status: ready, p2p_enabled: true, ringrift_path: ~/r/ai-service}
`;

describe("--stack", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-stack-"));
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
  const here = (...args: string[]) => fleet(args, "", folder);
  const hosts = (result: { stdout: string }) =>
    Object.keys((JSON.parse(result.stdout) as { hosts: object }).hosts);

  beforeAll(() => {
    mkdirSync(join(folder, "deep"));
    mkdirSync(join(folder, "stacks"));
    write("distributed_hosts.yaml", inventory("hub"));
    write("prod.yaml", inventory("prod-hub"));
    write("Pulumi.prod.yaml", "config:\n  p2p:inventory: prod.yaml\n");
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it("reads the stack's inventory, unless another one is named", async () => {
    expect(hosts(await here("plan", "--json", "-s", "prod"))).toEqual(["prod-hub"]);
    expect(hosts(await here("plan", "--json"))).toEqual(["hub"]);
    expect(hosts(await here("plan", "--json", "-s", "prod", "distributed_hosts.yaml"))).toEqual([
      "hub",
    ]);
    expect(JSON.parse((await here("check", "--json", "-s", "prod")).stdout)).toMatchObject({
      file: "prod.yaml",
    });
  });

  it("selects the same inventory for fleet sync and fleet trust", async () => {
    write("none.json", '[{"id": 1, "status": "running"}]');
    const synced = await here("sync", "hetzner", "--json", "-s", "prod", "--from", "none.json");
    expect(JSON.parse(synced.stdout)).toMatchObject({ file: "prod.yaml" });
    write("o.json", '{"hosts": {}}');
    const about = (file: string) =>
      `fleet: o.json lists no device, so it cannot be compared with ${file}\n`;
    expect((await here("sync", "tailscale", "-s", "prod", "--from", "o.json")).stderr).toBe(
      about("prod.yaml"),
    );
    expect((await here("sync", "tailscale", "--from", "o.json")).stderr).toBe(
      about("distributed_hosts.yaml"),
    );
    expect((await here("trust", "hub", "-s", "prod")).stderr).toBe(
      'fleet: "hub" is not a host of the file\n',
    );
  });

  it("finds the project in any parent folder, and reads its defaults", async () => {
    write(
      "Pulumi.yaml",
      "name: p2p\nstackConfigDir: stacks\nconfig:\n  inventory: {default: prod.yaml}\n",
    );
    write("stacks/Pulumi.dev.yaml", "config: {}\n");
    try {
      const below = await fleet(["check", "--json", "-s", "dev"], "", join(folder, "deep"));
      expect(JSON.parse(below.stdout)).toMatchObject({ file: "../prod.yaml" });
    } finally {
      rmSync(join(folder, "Pulumi.yaml"));
    }
  });

  it("reports every mistake that pulumi up would reject", async () => {
    write(
      "Pulumi.bad.yaml",
      "config:\n  p2p:firewall: maybe\n  p2p:maxParalel: 3\n  p2p:policy: {maxFailed: lots}\n  aws:region: x\n",
    );
    expect(await here("check", "-s", "bad")).toEqual({
      code: 2,
      stdout: "",
      stderr: `fleet: Pulumi.bad.yaml: p2p:policy.maxFailed: expected a count or a share such as 25%, got "lots"
Pulumi.bad.yaml: p2p:firewall: expected on, off or a mapping, got "maybe"
Pulumi.bad.yaml: p2p:maxParalel: there is no such setting (did you mean "maxParallel"?)
`,
    });
  });

  it("reports missing secrets, and patterns that match no host", async () => {
    write(
      "Pulumi.short.yaml",
      "config:\n  p2p:requireAuth: true\n  p2p:identitySecret: planted\n  p2p:limit: hub,gpu-*\n",
    );
    const { code, stderr } = await here("check", "-q", "-s", "short");
    expect([code, stderr.split("\n")]).toEqual([
      1,
      [
        "Pulumi.short.yaml: p2p:requireAuth: needs p2p:clusterToken, or the daemons would not start",
        "Pulumi.short.yaml: p2p:identitySecret: is not encrypted in the stack's settings; replace it: pulumi config set --secret p2p:identitySecret",
        'Pulumi.short.yaml: p2p:limit: "gpu-*" matches no host',
        "",
      ],
    ]);
  });

  it("suggests commands for the file that was checked", async () => {
    expect((await here("check", "-s", "prod")).stdout).toContain(
      "fleet trust prod-hub --file prod.yaml\n",
    );
    expect((await here("check")).stdout).toContain("fleet trust hub\n");
  });
});
