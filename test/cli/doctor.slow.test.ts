/** `fleet doctor` as a process, on the embedded engine. Every API address is that of a stand-in. */

import { execFileSync, spawnSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { type Check } from "../../cli/doctor/check";
import { LAB_ACCOUNT_ID, LAB_ZONE } from "../../lab/cloudflare/names";
import { makeKeys, pinOf } from "../components/ssh/sshServer";
import { commandsToRun } from "../docs/commandsToRun";
import { cheapEngine } from "../e2e/cheapRuns";
import { API_TOKEN, Loopback } from "../lab/cloudflare/loopback";
import { fleet } from "./inProcess";
import { root } from "./run";

const folder = mkdtempSync(join(tmpdir(), "doctor-"));
const ENV = {
  ...cheapEngine(folder),
  HOME: folder,
  PULUMI_ENGINE: "embedded",
  PULUMI_BACKEND_URL: `file://${folder}`,
  PULUMI_CONFIG_PASSPHRASE: "planted-passphrase",
};
const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
const pulumi = (...args: string[]) =>
  execFileSync(join(root, "lab/bin/pulumi"), args, {
    cwd: folder,
    env: { PATH: process.env["PATH"], ...ENV },
    stdio: "ignore",
  });
let lab: Loopback;
let sound: string;

async function doctor(env: NodeJS.ProcessEnv = {}, cwd = folder) {
  const { code, stdout, stderr } = await fleet(["doctor", "--json"], "", cwd, { ...ENV, ...env });
  expect(stdout + stderr).not.toMatch(new RegExp(`planted|${API_TOKEN}`));
  const { checks } = JSON.parse(stdout) as { checks: Check[] };
  const faults = checks.filter(({ fix }) => fix !== null);
  return {
    code,
    checks,
    faults: faults.map(({ status, name }) => `${status} ${name}`),
    of: (name: string) => checks.find((check) => check.name === name),
  };
}

/** A release of this year is still supported. */
const CLOUDFLARED = `${new Date().getUTCFullYear()}.1.2`;

beforeAll(async () => {
  lab = await Loopback.start();
  const keys = makeKeys();
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  write("key", keys.private);
  write("Pulumi.yaml", "name: p2p\nruntime: nodejs\n");
  const host = `ssh_host: 203.0.113.1, ssh_user: root, ssh_key: ~/key, ssh_host_key: ${pinOf(keys)}, p2p_enabled: true, role: coordinator, ringrift_path: /srv/ringrift/ai-service`;
  write("distributed_hosts.yaml", `p2p_voters: [a]\nhosts:\n  a: {${host}}\n`);
  const zone = `{accountId: "${LAB_ACCOUNT_ID}", zone: ${LAB_ZONE}, cloudflared: {version: ${CLOUDFLARED}, sha256: {x86_64: ${"a".repeat(64)}}}}`;
  write(
    "Pulumi.prod.yaml",
    `config:\n  cloudflare:baseUrl: ${lab.apiUrl}\n  p2p:cloudflare: ${zone}\n`,
  );
  pulumi("stack", "init", "prod");
  pulumi("config", "set", "--secret", "cloudflare:apiToken", API_TOKEN);
  pulumi("config", "set", "--secret", "p2p:cloudflareSecret", "planted-secret");
  pulumi("config", "set", "--secret", "p2p:identitySecret", "planted-secret".repeat(3));
  sound = readFileSync(join(folder, "Pulumi.prod.yaml"), "utf8");
}, 120_000);
beforeEach(() => write("Pulumi.prod.yaml", sound));
afterAll(async () => {
  await lab.close();
  rmSync(folder, { recursive: true });
});

it("passes a sound project as documented, and changes nothing", async () => {
  const { code, faults, of } = await doctor();
  expect({ code, faults }).toEqual({ code: 0, faults: [] });
  expect(of("cloudflare")?.status).toBe("ok");
  expect(of("pins")?.message).toBe(`cloudflared ${CLOUDFLARED} for x86_64`);
  for (const [, ...words] of commandsToRun("fleet", "doctor"))
    expect({ words, code: (await fleet(words, "", folder, ENV)).code }).toEqual({
      words,
      code: words.includes("--production") ? 1 : 0,
    });
  expect(readFileSync(join(folder, "Pulumi.prod.yaml"), "utf8")).toBe(sound);
});

it("lists with --production what a sound project still lacks", async () => {
  const { stdout } = await fleet(["doctor", "--production", "--offline"], "", folder, ENV);
  expect(stdout).toMatch(/^warning +state [^]*^failed +standby .*\n +-> .*npx fleet up/m);
});

it("reports several faults at once, each with what to do", async () => {
  const more = "config:\n  p2p:monitoring: {port: 1}\n  p2p:requireAuth: true\n  p2p:typo: 1\n";
  write("Pulumi.prod.yaml", sound.replace("config:\n", `${more}  p2p:slackWebhook: planted-url\n`));
  const locks = join(folder, ".pulumi/locks/organization/p2p/prod");
  mkdirSync(locks, { recursive: true });
  const owner = { pid: spawnSync("true").pid, username: "me", hostname: hostname(), timestamp: "" };
  writeFileSync(join(locks, "1.json"), JSON.stringify(owner));
  const { code, checks } = await doctor({ HOME: join(folder, "elsewhere") });
  rmSync(join(locks, "1.json"));
  expect(code).toBe(1);
  expect(checks.flatMap(({ name, fix }) => (fix ? [`${name}: ${fix}`] : []))).toEqual([
    "lock: pulumi cancel --stack prod",
    "settings: correct it in Pulumi.prod.yaml",
    "pins: npx fleet pin prometheus --stack prod",
    "pins: npx fleet pin alertmanager --stack prod",
    "secrets: pulumi config set --secret p2p:clusterToken --stack prod",
    "secrets: replace it: pulumi config set --secret p2p:slackWebhook",
    "ssh key: name the key with ssh_key, or load it into an ssh agent with ssh-add",
  ]);
});

it("names fleet secrets for a random secret, and skips the API of an unpinned tailnet", async () => {
  const more = "config:\n  p2p:tailnet: {keyMinutes: 5}\n";
  const lacking = sound.replace(/^ {2}p2p:identitySecret:\n.*\n/m, "");
  write("Pulumi.prod.yaml", lacking.replace("config:\n", more));
  const { of } = await doctor();
  expect([of("secrets")?.fix, of("pins")?.fix, of("tailscale")?.status]).toEqual([
    "npx fleet secrets --stack prod",
    "npx fleet pin tailscale --stack prod",
    "skipped",
  ]);
});

it("asks no API if the passphrase is wrong", async () => {
  const { faults, of } = await doctor({ PULUMI_CONFIG_PASSPHRASE: "planted-wrong" });
  expect([faults, of("cloudflare")?.status]).toEqual([["failed decryption"], "skipped"]);
});

it("goes on without a login, and past a settings file that it must not quote", async () => {
  write("Pulumi.prod.yaml", "config:\n  p2p:clusterToken: planted: [\n");
  const { faults, of } = await doctor({ PULUMI_BACKEND_URL: "" });
  expect([faults, of("ssh key")?.status]).toEqual([["failed login", "failed settings"], "ok"]);
});

it("reports a missing stack without writing to the backend, and a setting outside config:", async () => {
  mkdirSync(join(folder, "other"));
  write("Pulumi.prod.yaml", `${sound}p2p:limit: a\n`);
  const { faults, of } = await doctor({ PULUMI_BACKEND_URL: `file://${folder}/other` });
  expect(faults).toEqual(["failed stack", "failed settings"]);
  expect(of("stack")?.fix).toContain("npx fleet secrets --create-stack --stack prod");
  expect(of("settings")?.message).toContain("p2p:limit is outside config:");
  expect(readdirSync(join(folder, "other"))).toEqual([]);
});

it("runs in an empty folder without any program", async () => {
  const empty = mkdtempSync(join(tmpdir(), "empty-"));
  const { code, faults } = await doctor({ PATH: empty, PULUMI_ENGINE: "" }, empty);
  rmSync(empty, { recursive: true });
  expect([code, faults]).toEqual([
    1,
    ["failed pulumi", "failed project", "failed inventory", "warning ssh"],
  ]);
});
