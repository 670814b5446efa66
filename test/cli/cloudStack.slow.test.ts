/** An organization's stack with an ESC environment, on the real CLI. No host is dialled. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Check } from "../../cli/doctor/check";
import { LAB_ACCOUNT_ID, LAB_ZONE } from "../../lab/cloudflare/names";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { Loopback, API_TOKEN } from "../lab/cloudflare/loopback";
import { PulumiCloud, Secret } from "./pulumiCloud";
import { fleetAsync } from "./run";

const IMPORT = "environment: [fleet/prod]\n";
const NEEDS_SECRET = "config:\n  p2p:paths: {enabled: true}\n";
const inventoryOf = (name: string): string =>
  `p2p_voters: [${name}]\nhosts:\n  ${name}: {ssh_host: 192.0.2.1, role: coordinator, status: ready, p2p_enabled: true, ringrift_path: ~/r/ai-service}\n`;

describe("a stack in Pulumi Cloud", () => {
  const folder = mkdtempSync(join(tmpdir(), "cloud-"));
  const cloud = new PulumiCloud();
  let env: NodeJS.ProcessEnv;
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
  const read = (name: string) => readFileSync(join(folder, name), "utf8");
  const fleet = (line: string, more = {}) =>
    fleetAsync(line.split(" "), folder, { ...env, ...more });
  const doctor = async (options: string) => {
    const { stdout } = await fleet(`doctor --json ${options}`);
    expect(stdout).not.toContain("planted");
    const { checks } = JSON.parse(stdout) as { checks: Check[] };
    return (name: string) => checks.find((check) => check.name === name);
  };

  beforeAll(async () => {
    env = {
      HOME: folder,
      PULUMI_HOME: join(folder, "home"),
      FLEET_PULUMI: await ensurePulumi(silent),
      PULUMI_BACKEND_URL: await cloud.start(),
      PULUMI_ACCESS_TOKEN: "made-up",
      PULUMI_SKIP_UPDATE_CHECK: "true",
    };
    write("distributed_hosts.yaml", inventoryOf("default-host"));
    write("other.yaml", inventoryOf("esc-host"));
    write("Pulumi.yaml", "name: p2p\nruntime: nodejs\n");
    expect((await fleet("init --yes --no-install --stack acme/prod")).code).toBe(0);
  }, 900_000);
  afterAll(() => {
    cloud.close();
    rmSync(folder, { recursive: true });
  });

  it("is named in the workflow, and created without replacing the environment's secret", async () => {
    expect(read(".github/workflows/fleet.yml")).toContain("fleet up --stack acme/prod --yes");
    write("Pulumi.prod.yaml", IMPORT + read("Pulumi.prod.yaml"));
    cloud.environment = { pulumiConfig: { "p2p:identitySecret": new Secret("planted") } };
    const { stdout } = await fleet("secrets --create-stack --stack acme/prod --json");
    expect(JSON.parse(stdout)).toMatchObject({ created: [], kept: ["identitySecret"] });
    expect([...cloud.stacks]).toEqual(["acme/p2p/prod"]);
  });

  it("is not taken for the user's own stack of that name", async () => {
    write("Pulumi.prod.yaml", "config: {}\n");
    expect((await doctor("--offline --stack prod"))("stack")).toMatchObject({
      status: "failed",
      fix: expect.stringContaining("--stack acme/prod"),
    });
    const { code, stderr } = await fleet("secrets --create-stack --stack prod");
    expect([code, stderr]).toEqual([2, expect.stringContaining("use --stack acme/prod")]);
    cloud.stacks.add("alice/p2p/dev");
    write("Pulumi.dev.yaml", "config: {}\n");
    expect((await fleet("secrets --dry-run --stack acme/dev")).code).toBe(2);
    expect((await fleet("secrets --dry-run --stack alice/p2p/dev")).code).toBe(0);
  });

  it("has the environment's hosts and secrets, and mappings merged under the file's", async () => {
    write("Pulumi.prod.yaml", `${IMPORT}${NEEDS_SECRET}  p2p:env: {BOTH: from-file}\n`);
    cloud.environment = {
      pulumiConfig: {
        inventory: "other.yaml",
        "p2p:identitySecret": new Secret("planted"),
        "p2p:env": { BOTH: "overridden", ONLY: "from-esc", HIDDEN: new Secret("planted") },
      },
    };
    const { code, stdout, stderr } = await fleet("plan --json");
    expect([code, stderr]).toEqual([0, "stack: acme/prod (selected)\n"]);
    for (const word of ["esc-host", "from-file", "from-esc"]) expect(stdout).toContain(word);
    expect(stdout).not.toMatch(/default-host|overridden|planted/);
  });

  it("gets the token of an API from the environment's variables", async () => {
    const lab = await Loopback.start();
    const cloudflared = { version: "2026.8.2", sha256: { x86_64: "a".repeat(64) } };
    write("Pulumi.prod.yaml", `${IMPORT}config:\n  cloudflare:baseUrl: ${lab.apiUrl}\n`);
    cloud.environment = {
      pulumiConfig: {
        "p2p:cloudflare": { accountId: LAB_ACCOUNT_ID, zone: LAB_ZONE, cloudflared },
        "p2p:cloudflareSecret": "planted",
        "p2p:identitySecret": "planted",
      },
      environmentVariables: { CLOUDFLARE_API_TOKEN: new Secret(API_TOKEN) },
    };
    const of = await doctor("--stack acme/prod").finally(() => lab.close());
    expect(of("secrets")).toMatchObject({ status: "ok", message: "2 from ESC" });
    expect(of("cloudflare")?.status).toBe("ok");
  });

  it("gets the variables of a run from the environment", async () => {
    write("Pulumi.prod.yaml", IMPORT);
    cloud.environment = { environmentVariables: { P2P_ALLOW_QUORUM_LOSS: "perhaps" } };
    const { code, stderr } = await fleet("check");
    expect([code, stderr]).toEqual([2, expect.stringMatching(/allowQuorumLoss.*perhaps/)]);
  });

  it("guesses no hosts if the environment has an error, which `pulumi config` hides", async () => {
    write("Pulumi.prod.yaml", IMPORT + NEEDS_SECRET);
    cloud.environment = "fleet/prod is not found";
    expect(await fleet("plan")).toMatchObject({
      code: 2,
      stdout: "",
      stderr: expect.stringMatching(/ESC environment cannot be opened: .*fleet\/prod is not found/),
    });
  });

  it("is checked without Pulumi, with a warning, but not changed", async () => {
    const without = { FLEET_PULUMI: "/bin/false" };
    write("Pulumi.prod.yaml", IMPORT + NEEDS_SECRET);
    const ci = await fleet("ci check --stack acme/prod --output report.md", without);
    expect([ci.code, read("report.md")]).toEqual([
      0,
      expect.stringContaining("with the files alone"),
    ]);
    expect(read("report.md")).not.toMatch(/identitySecret/);
    write("Pulumi.prod.yaml", `${IMPORT}${NEEDS_SECRET}  p2p:inventory: other.yaml\n`);
    expect((await fleet("check", without)).code).toBe(0);
    const { code, stderr } = await fleet("enable esc-host", without);
    expect([code, stderr]).toEqual([2, expect.stringContaining("FLEET_ESC_OPTIONAL=1")]);
  });

  it("needs no Pulumi without an environment", async () => {
    write("Pulumi.prod.yaml", "environment: []\nconfig: {}\n");
    const { code, stderr } = await fleet("plan --stack acme/prod", { FLEET_PULUMI: "/bin/false" });
    expect([code, stderr]).toEqual([0, ""]);
  });
});
