/** `fleet secrets`, and the settings file of `fleet init` after the real CLI has rewritten it. */

import { spawnSync } from "node:child_process";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { missingCredentials } from "../../cli/secrets/credentials";
import { needsOf } from "../../cli/shared/stack/secretNeeds";
import { FLEET_TYPE, packRecord } from "../../components/fleet/common/record";
import { pulumiEnv } from "../../lab/fleet/program";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { commandsToRun } from "../docs/commandsToRun";
import { fleet } from "./inProcess";
import { root } from "./run";

describe("the secrets that a stack needs", () => {
  const pin = { version: "2.12.1", sha256: { x86_64: "a".repeat(64) } };
  const nats = JSON.stringify({ kind: "nats", nats: pin });
  it.each([
    ["a stack without settings", {}, ["identitySecret"]],
    ["one with the relay", { relay: "on" }, ["identitySecret"]],
    ["one without forwarders", { paths: '{"enabled":false}' }, []],
    ["one that has the secret", { identitySecret: "[secret]" }, []],
    ["one without the voters", { shard: '{"voters":"main"}' }, []],
    ["one with brokers", { relay: nats }, ["identitySecret", "relaySecret"]],
  ])("%s", (_, values, create) =>
    expect(needsOf(new Map(Object.entries(values))).create).toEqual(create),
  );
});

it.each([
  [["p2p:tailnet", "p2p:cloudflare"], {}, ["tailscale:apiKey", "cloudflare:apiToken"]],
  [["p2p:tailnet", "tailscale:baseUrl"], { TAILSCALE_API_KEY: "" }, ["tailscale:apiKey"]],
  [["p2p:tailnet", "tailscale:oauthClientId"], {}, []],
  [["p2p:cloudflare"], { CLOUDFLARE_API_TOKEN: "t" }, []],
  [[], {}, []],
])("a stack with %j and the variables %j lacks %j", (keys, variables, missing) =>
  expect(missingCredentials(keys, variables).map(({ key }) => key)).toEqual(missing),
);

describe("a new project on the real CLI", () => {
  const folder = mkdtempSync(join(tmpdir(), "secrets-"));
  const file = join(folder, "Pulumi.prod.yaml");
  const read = () => readFileSync(file, "utf8");
  let cli: string;
  let env: NodeJS.ProcessEnv;
  const secrets = (...args: string[]) => fleet(["secrets", ...args], "", folder, env);
  const pulumi = (...args: string[]) =>
    spawnSync(cli, [...args, "--non-interactive"], { cwd: folder, env, encoding: "utf8" });

  beforeAll(async () => {
    cli = await ensurePulumi(silent);
    env = {
      ...pulumiEnv(folder, "passphrase of a test"),
      PATH: `${dirname(cli)}:${process.env["PATH"]}:${join(root, "lab/bin/alone/command")}`,
      PULUMI_HOME: join(folder, "home"),
      FLEET_PULUMI: cli,
    };
    for (const name of ["state", "node_modules"]) mkdirSync(join(folder, name));
    symlinkSync(root, join(folder, "node_modules/p2p-fleet"));
    symlinkSync(join(root, "node_modules/@pulumi"), join(folder, "node_modules/@pulumi"));
    expect((await fleet(["init", "--yes"], "", folder)).code).toBe(0);
  }, 900_000);
  afterAll(() => rmSync(folder, { recursive: true }));

  it("gets no stack without --create-stack, in a dry run, or without a passphrase", async () => {
    const before = read();
    expect(await secrets()).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--create-stack"),
    });
    expect((await secrets("--create-stack", "--dry-run")).stdout).toContain(
      "missing p2p:identitySecret",
    );
    const locked = { ...env, PULUMI_CONFIG_PASSPHRASE: undefined };
    expect((await fleet(["secrets", "--create-stack"], "", folder, locked)).stderr).toContain(
      "PULUMI_CONFIG_PASSPHRASE",
    );
    expect([read(), pulumi("stack", "ls", "--json").stdout.trim()]).toEqual([before, "[]"]);
  });

  it("gets its stack and a random secret, which is shown nowhere and never replaced", async () => {
    const { code, stdout, stderr } = await secrets("--create-stack", "--json");
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      stackCreated: true,
      created: ["identitySecret"],
      pathsEnabled: true,
      missingCredentials: [],
    });
    const secret = pulumi("config", "get", "p2p:identitySecret").stdout.trim();
    expect(secret).toMatch(/^[0-9a-f]{64}$/);
    const before = read();
    expect(stdout + stderr + before).not.toContain(secret);
    for (const [, ...words] of commandsToRun("fleet", "secrets"))
      expect(await fleet(words, "", folder, env)).toMatchObject({ code: 0 });
    expect(read()).toBe(before);
  });

  it("does not share its stack with a second project on the same backend", async () => {
    const second = join(folder, "second");
    expect((await fleet(["init", second, "--yes"])).code).toBe(0);
    const { stdout } = await fleet(["secrets", "--create-stack", "--json"], "", second, env);
    expect(JSON.parse(stdout)).toMatchObject({ stackCreated: true, created: ["identitySecret"] });
    expect(JSON.parse(pulumi("stack", "ls", "--all", "--json").stdout)).toHaveLength(2);
  });

  it("gets the secret after runs without it, and is told to restore one that has gone", async () => {
    const before = read();
    const hosts = { h1: { state: "healthy", deployed: true } };
    const identity = { mode: "required", roots: ["a"], serial: 1, digest: "d", nodes: {} };
    const importRun = (outputs: object): void => {
      const state = JSON.parse(pulumi("stack", "export").stdout) as { deployment: object };
      const record = packRecord({
        version: 1,
        prefix: "",
        hasSelfReference: false,
        outputs: { ...outputs },
      });
      const resources = [
        {
          urn: `urn:pulumi:prod::${parse(readFileSync(join(folder, "Pulumi.yaml"), "utf8")).name}::${FLEET_TYPE}::fleet`,
          type: FLEET_TYPE,
          outputs: record,
        },
      ];
      const copy = join(folder, "state.json");
      writeFileSync(
        copy,
        JSON.stringify({ ...state, deployment: { ...state.deployment, resources } }),
      );
      expect(pulumi("stack", "import", "--file", copy).stderr).toBe("");
    };
    pulumi("config", "rm", "p2p:identitySecret");
    importRun({ hosts, identity });
    const refused = await secrets();
    expect([refused.code, refused.stderr]).toEqual([2, expect.stringContaining("Restore it")]);
    expect(read()).not.toContain("p2p:identitySecret");
    importRun({ hosts });
    expect((await secrets()).stdout).toContain("set     p2p:identitySecret");
    writeFileSync(file, before);
  });

  it("is told of the credentials that its network lacks", async () => {
    const third = join(folder, "third");
    await fleet(["init", third, "--yes"]);
    appendFileSync(join(third, "Pulumi.prod.yaml"), "  p2p:tailnet: { version: 1.102.2 }\n");
    const { stdout } = await fleet(["secrets", "--create-stack"], "", third, env);
    expect(stdout).toContain("pulumi config set --secret tailscale:apiKey");
  });

  it("is warned of a setting that was set without its prefix", async () => {
    const before = read();
    pulumi("config", "set", "takeover", "true");
    const { stdout, stderr } = await fleet(["check"], "", folder, env);
    writeFileSync(file, before);
    expect(stdout + stderr).toContain("takeover: lacks the prefix p2p:, so it has no effect");
  });

  it("has a setting take effect that is uncommented afterwards", () => {
    writeFileSync(file, read().replace(/# p2p:limit:.*/, "p2p:limit: node-1"));
    expect(pulumi("config", "get", "p2p:limit").stdout).toBe("node-1\n");
  });

  it("refuses a run with a setting outside config:, and keeps that line", async () => {
    const text = `${read()}p2p:takeover: true\n`;
    writeFileSync(file, text);
    const { status, stdout, stderr } = pulumi("preview");
    expect(status).not.toBe(0);
    expect(stdout + stderr).toContain("Nothing was changed.");
    expect(stdout + stderr).toMatch(/Pulumi.prod.yaml:\d+:1 p2p:takeover: is outside config:/);
    expect([(await secrets()).code, read()]).toEqual([2, text]);
  });
});
