import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  cloudflareOrphans,
  type CloudflareScope,
  removeFromCloudflare,
} from "../../cli/shared/leftovers/cloudflare";
import { findAndRemove } from "../../cli/shared/leftovers/findAndRemove";
import { stateOf } from "../../cli/shared/leftovers/stack";
import { deviceOrphans, keyOrphans, type TailnetScope } from "../../cli/shared/leftovers/tailnet";
import { parseState } from "../../cli/shared/stack/state";
import { type Device } from "../../components/features/tailnet/api";
import { CloudflareApi } from "../../components/features/tunnels/api";
import { recordComment } from "../../components/features/tunnels/survey";
import { ownerMark, tunnelSecret } from "../../components/features/tunnels/token";
import { LAB_ACCOUNT_ID, LAB_ZONE } from "../../lab/cloudflare/names";
import { readCloudflare } from "../components/fleet/settings/readers";
import { commandsToRun } from "../docs/commandsToRun";
import { cheapEngine } from "../e2e/cheapRuns";
import { ACCOUNT, API_TOKEN, Loopback, RECORDS } from "../lab/cloudflare/loopback";
import { root } from "./run";

const SECRET = "stack-secret";
const LATER = new Date(Date.now() + 2 * 3_600_000);

describe("orphans at Cloudflare", () => {
  let lab: Loopback;
  let api: CloudflareApi;
  beforeAll(async () => {
    lab = await Loopback.start();
    const headers = { Authorization: `Bearer ${API_TOKEN}` };
    api = new CloudflareApi({ baseUrl: lab.apiUrl, headers }, 1);
  });
  afterAll(() => lab.close());

  const make = async (path: string, body: object): Promise<string> => {
    const reply = await lab.api("POST", path, body);
    expect(reply.body.errors).toEqual([]);
    return String(reply.body.result["id"]);
  };
  const tunnel = (node: string, secret: string) =>
    make(`${ACCOUNT}/cfd_tunnel`, {
      name: `${node}.${LAB_ZONE}`,
      config_src: "cloudflare",
      tunnel_secret: tunnelSecret(secret, `node:${node}`, 1),
    });
  const record = (node: string, id: string, comment?: string) =>
    make(RECORDS, {
      name: `${node}.${LAB_ZONE}`,
      type: "CNAME",
      content: `${id}.cfargotunnel.com`,
      proxied: true,
      ttl: 1,
      comment,
    });

  it("finds and removes only this stack's orphans", async () => {
    const mark = (node: string, secret = SECRET) => recordComment(secret, `${node}.${LAB_ZONE}`);
    const [kept, gone, other] = [
      await tunnel("kept", SECRET),
      await tunnel("gone", SECRET),
      await tunnel("other", "another stack's"),
    ];
    const keptRecord = await record("kept", kept, mark("kept"));
    const goneRecord = await record("gone", gone, mark("gone"));
    await record("other", other, mark("other", "another stack's"));
    await record("by-hand", other);
    const access = ownerMark(SECRET, `access ${LAB_ZONE}`);
    const token = await make(`${ACCOUNT}/access/service_tokens`, {
      name: `p2p ${LAB_ZONE} 1 ${access}`,
    });
    await make(`${ACCOUNT}/access/service_tokens`, { name: `p2p ${LAB_ZONE} 1 01234567` });

    const settings = readCloudflare(
      {
        accountId: LAB_ACCOUNT_ID,
        zone: LAB_ZONE,
        cloudflared: { version: "2026.8.2", sha256: { x86_64: "0".repeat(64) } },
      },
      () => undefined,
    );
    if (!settings) throw new Error("no settings");
    const scope: CloudflareScope = {
      settings,
      secret: SECRET,
      names: [],
      now: LATER,
      managed: new Set([kept, keptRecord]),
    };
    const place = {
      find: () => cloudflareOrphans(api, scope),
      remove: (orphan: Parameters<typeof removeFromCloudflare>[2]) =>
        removeFromCloudflare(api, settings, orphan),
    };
    // Recently created objects may belong to a run in progress.
    expect(await cloudflareOrphans(api, { ...scope, now: new Date() })).toEqual([]);
    const shown = await findAndRemove([place], false);
    expect(shown.orphans.map(({ id, isOurs, removed }) => [id, isOurs, removed])).toEqual([
      [token, true, false],
      [goneRecord, true, false],
      [gone, true, false],
    ]);
    const removed = await findAndRemove([place], true);
    expect(removed.failures).toEqual([]);
    expect(removed.orphans.map((one) => one.removed)).toEqual([true, true, true]);
    expect(await cloudflareOrphans(api, scope)).toEqual([]);
    const left = await api.tunnels(LAB_ACCOUNT_ID);
    expect(left.map(({ id }) => id).sort()).toEqual([kept, other].sort());
    expect(lab.stand.account.records.size).toBe(3);
    expect(lab.stand.account.serviceTokens.size).toBe(1);
  });
});

describe("commands that ask Pulumi for the stack's settings", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-orphans-"));
  let lab: Loopback;
  beforeAll(async () => {
    lab = await Loopback.start();
  });
  afterAll(async () => {
    await lab.close();
    rmSync(folder, { recursive: true });
  });

  /** Unlike `fleet` in run.ts, this does not block: the lab's API runs in this process. */
  const run = (program: string, ...args: string[]) =>
    new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
      const env = {
        PATH: process.env["PATH"],
        ...cheapEngine(folder),
        HOME: folder,
        NO_COLOR: "1",
        PULUMI_ENGINE: "embedded",
        PULUMI_BACKEND_URL: `file://${folder}`,
        PULUMI_CONFIG_PASSPHRASE: "test",
      };
      execFile(join(root, program), args, { cwd: folder, env }, (error, stdout, stderr) =>
        resolve({ code: error ? error.code : 0, stdout, stderr }),
      );
    });

  it("fleet orphans reads settings, credentials and state from the stack", async () => {
    const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
    const zone = `{accountId: "${LAB_ACCOUNT_ID}", zone: ${LAB_ZONE}, cloudflared: {version: 2026.8.2, sha256: {x86_64: "${"0".repeat(64)}"}}}`;
    write("Pulumi.yaml", "name: p2p\nruntime: nodejs\n");
    write("distributed_hosts.yaml", "hosts:\n  a: {ssh_host: 192.0.2.1, status: stopped}\n");
    expect((await run("lab/bin/pulumi", "stack", "init", "t")).code).toBe(0);
    const config = [
      `p2p:cloudflare: ${zone}`,
      `p2p:cloudflareSecret: ${SECRET}`,
      `cloudflare:apiToken: ${API_TOKEN}`,
      `cloudflare:baseUrl: ${lab.apiUrl}`,
    ];
    const file = join(folder, "Pulumi.t.yaml");
    const salt = readFileSync(file, "utf8").match(/^encryptionsalt:.*$/m)?.[0] ?? "";
    write("Pulumi.t.yaml", `${salt}\nconfig:\n${config.map((line) => `  ${line}\n`).join("")}`);
    const name = `gone.${LAB_ZONE}`;
    const record = { name, type: "A", content: "192.0.2.1", comment: recordComment(SECRET, name) };
    await lab.api("POST", RECORDS, record);
    for (const found of lab.stand.account.records.values())
      Object.assign(found, { createdOn: "2026-11-01T00:00:00Z" });
    const shown = await run("bin/fleet.js", "orphans", "-s", "t");
    expect(shown).toMatchObject({ code: 1, stderr: "" });
    expect(shown.stdout).toMatch(/^gone\.\S+ +DNS record +2026-11-01 +takes the name/m);
    const removed = await run("bin/fleet.js", "orphans", "-s", "t", "--remove", "--json");
    expect(removed.code).toBe(0);
    expect(JSON.parse(removed.stdout)).toMatchObject({ orphans: [{ name, removed: true }] });
    expect(lab.stand.account.records.size).toBe(0);
    expect(shown.stdout + removed.stdout).not.toContain(SECRET);
    for (const [, ...words] of commandsToRun("fleet", "orphans")) {
      const { code } = await run("bin/fleet.js", ...words, "--stack", "t");
      expect({ words, code }).toEqual({ words, code: 0 });
    }
  });

  it("fleet outputs renders a start script from them", async () => {
    const onstart = (...args: string[]) =>
      run("bin/fleet.js", "outputs", "-s", "t", "--format", "onstart", ...args);
    expect((await onstart()).stderr).toMatch(
      /^fleet: --provider is needed: vast, runpod, vultr, hetzner, lambda, aws$/m,
    );
    expect((await onstart("--provider", "vast")).stderr).toMatch(/no p2p:tailnet to join$/m);
    const sum = "0123456789abcdef".repeat(4);
    const tailnet = `{version: 1.102.2, sha256: {x86_64: "${sum}"}}`;
    const file = join(folder, "Pulumi.t.yaml");
    writeFileSync(file, `${readFileSync(file, "utf8")}  p2p:tailnet: ${tailnet}\n`);
    const made = await onstart("--provider", "vast");
    expect(made.code).toBe(0);
    expect(made.stdout).toContain(`sum="${sum}"`);
    expect(made.stdout).toContain("https://pkgs.tailscale.com/stable/tailscale_1.102.2_$arch.tgz");
    expect(made.stdout).not.toMatch(/\{\{|undefined|null;/);
    // `up` creates the keys: test/e2e/provisioning.test.ts runs `--format onstart-env`.
    const documented = commandsToRun("fleet", "outputs").filter(
      (words) => words.includes("onstart") && words.includes("--provider"),
    );
    expect(documented).not.toEqual([]);
    for (const [, ...words] of documented) {
      const { code } = await run("bin/fleet.js", ...words, "--stack", "t");
      expect({ words, code }).toEqual({ words, code: 0 });
    }
    // User data contains the keys, so it can only be generated after them.
    expect((await onstart("--provider", "aws")).stderr).toMatch(/no key for machines of aws$/m);
    const { stderr } = await run(
      "bin/fleet.js",
      "outputs",
      "-s",
      "t",
      "--format",
      "onstart-env",
      "--provider",
      "aws",
    );
    expect(stderr).toMatch(/^fleet: machines of AWS get no variables: their keys are in the user/m);
    // A service that could not be checked is an error, not a clean result.
    expect(await run("bin/fleet.js", "orphans", "-s", "t")).toMatchObject({
      code: 1,
      stdout: "",
      stderr: expect.stringMatching(/^fleet: Tailscale: set tailscale:apiKey/) as string,
    });
  });
});

describe("orphans in the tailnet", () => {
  const scope: TailnetScope = {
    hosts: new Map([["gpu-7", "100.64.0.7"]]),
    names: ["gpu-7", "gone", "vast-nodes"],
    tags: ["tag:vast-nodes"],
    selfJoining: ["vast"],
    managed: new Set(["k-managed"]),
    now: new Date("2026-12-01T00:00:00Z"),
  };
  const device = (hostname: string, last: number, changes: Partial<Device> = {}): Device => ({
    id: `${last}`,
    nodeId: `n${last}`,
    name: `${hostname}.example.ts.net`,
    hostname,
    addresses: [`100.64.0.${last}`],
    tags: ["tag:vast-nodes"],
    lastSeen: "2026-11-01T00:00:00Z",
    connectedToControl: false,
    ...changes,
  });

  it("lists devices of removed hosts, but no connected or personal device", () => {
    const found = deviceOrphans(
      [
        device("gpu-7", 7, { connectedToControl: true }),
        device("gpu-7", 8, { name: "gpu-7-1.example.ts.net" }),
        device("gone", 9),
        device("stranger", 10),
        device("new", 11, { connectedToControl: true }),
        device("phone", 12, { tags: [] }),
        device("gpu-7", 13, { tags: [] }),
        // A container that joined by itself and has not been adopted.
        device("vast-4711003", 14),
      ],
      scope,
    );
    expect(found.map(({ id, isOurs }) => [id, isOurs]).sort()).toEqual([
      ["n10", false],
      ["n13", false],
      ["n14", true],
      ["n8", true],
      ["n9", true],
    ]);
    expect(found[0]).toMatchObject({ since: "2026-11-01T00:00:00Z", kind: "device" });
  });

  it("lists auth keys that are still valid and in no state", () => {
    const key = (id: string, description: string, expires = "2027-01-01T00:00:00Z") => ({
      id,
      description,
      expires,
      created: "2026-11-01T00:00:00Z",
    });
    const found = keyOrphans(
      [
        key("k-managed", "p2p vast-nodes 20261101"),
        key("k1", "p2p vast-nodes 20261001"),
        key("k2", "p2p elsewhere 20261101T100000000Z"),
        key("k3", "p2p gone 20261101", "2026-11-02T00:00:00Z"),
        key("k4", "my laptop"),
      ],
      scope,
    );
    expect(found.map(({ id, isOurs, effect }) => [id, isOurs, effect])).toEqual([
      ["k1", true, "lets devices in until 2027-01-01"],
      ["k2", false, "lets devices in until 2027-01-01"],
    ]);
  });
});

describe("the stack's resources", () => {
  it("are read from its state", () => {
    const outputs = { hosts: { a: {} }, leftNumbers: [{ node: "b", number: 1, since: "x" }] };
    const state = {
      deployment: {
        resources: [
          { type: "pulumi:pulumi:Stack", outputs },
          { type: "x:y:Z", id: "id-1" },
        ],
        pending_operations: [{ type: "creating", resource: { urn: "urn" } }],
      },
    };
    expect(stateOf(parseState(JSON.stringify(state)))).toEqual({
      managed: new Set(["id-1"]),
      names: ["a", "b"],
      isInterrupted: true,
    });
    expect(() => parseState("{}")).toThrow("the stack's state cannot be read");
  });
});
