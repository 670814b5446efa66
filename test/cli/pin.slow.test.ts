/** `fleet pin` against the lab's mirror. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { readSettings } from "../../components/fleet/settings/fleetSettings";
import { sha256 } from "../../components/host/digest";
import { packageServer } from "../../lab/fleet/packageServer";
import { commandsToRun } from "../docs/commandsToRun";
import { fleet } from "./inProcess";

const folder = mkdtempSync(join(tmpdir(), "pin-"));
const mirror = join(folder, "mirror");
const stackFile = join(folder, "Pulumi.prod.yaml");
const server = packageServer({ wheels: folder, debs: folder, gone: folder, mirror });

const tailscale = (version: string, arch: string) => `stable/tailscale_${version}_${arch}.tgz`;
const archive = (name: string, version: string) =>
  `prometheus/${name}/releases/download/v${version}/${name}-${version}.linux-amd64.tar.gz`;
const sums = (version: string) => ({
  x86_64: sha256(tailscale(version, "amd64")),
  aarch64: sha256(tailscale(version, "arm64")),
});

/** Every stack names the mirror, so that no vendor is asked. */
function stack(settings: Record<string, unknown> = {}): string {
  const lines = Object.entries(settings).map(([key, one]) => `  ${key}: ${JSON.stringify(one)}\n`);
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/mirror`;
  const text = `# Ours.\nconfig:\n  p2p:mirror: ${url} # near\n${lines.join("")}`;
  writeFileSync(stackFile, text);
  return text;
}

const pin = (...words: string[]) => fleet(["pin", ...words], "", folder);
const written = () => readFileSync(stackFile, "utf8");
const setting = (name: string): unknown => parse(written()).config[`p2p:${name}`];

beforeAll(async () => {
  writeFileSync(join(folder, "Pulumi.yaml"), "name: p2p\nruntime: nodejs\n");
  for (const path of [
    ...["1.98.0", "1.102.2"].flatMap((one) => [tailscale(one, "amd64"), tailscale(one, "arm64")]),
    archive("prometheus", "2.53.0"),
    archive("prometheus", "3.5.3"),
    archive("prometheus", "3.6.0-rc.0"),
    archive("alertmanager", "0.34.2"),
    "cloudflare/cloudflared/releases/download/2026.8.2/cloudflared-linux-amd64",
    "nats-io/nats-server/releases/download/v2.9.10/nats-server-v2.9.10-linux-amd64.tar.gz",
  ]) {
    mkdirSync(dirname(join(mirror, path)), { recursive: true });
    writeFileSync(join(mirror, path), path);
    writeFileSync(join(mirror, `${path}.sha256`), `${sha256(path)}\n`);
  }
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
});
afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

it("pins every program in a new stack, and says what is still missing", async () => {
  const before = stack();
  const { code, stdout, stderr } = await pin("tailscale", "cloudflared", "prometheus", "nats");
  expect({ code, lines: stdout.trim().split("\n") }).toEqual({
    code: 0,
    lines: [
      "tailscale: 1.102.2 (x86_64, aarch64)",
      "cloudflared: 2026.8.2 (x86_64 only: the mirror has no other)",
      "prometheus: 3.5.3 (x86_64 only: the mirror has no other)",
      "nats: 2.9.10 (x86_64 only: the mirror has no other)",
      "alertmanager: 0.34.2 (x86_64 only: the mirror has no other)",
    ],
  });
  expect(written().startsWith(before)).toBe(true);
  expect(setting("tailnet")).toEqual({ version: "1.102.2", sha256: sums("1.102.2") });
  expect(stderr).toMatch(/still to do: p2p:cloudflare.accountId/);
  expect((await pin("--check")).code).toBe(0);
});

it("lists a newer version with --check, and updates to it", async () => {
  const before = stack({ "p2p:tailnet": { version: "1.98.0", sha256: sums("1.98.0") } });
  const checked = await pin("--check", "--json");
  expect([checked.code, written()]).toEqual([1, before]);
  expect(JSON.parse(checked.stdout).programs).toMatchObject([
    { name: "tailscale", before: "1.98.0", version: "1.102.2", state: "outdated" },
  ]);
  expect((await pin("--dry-run")).stdout).toMatch(/^\+.*1\.102\.2/m);
  expect(written()).toBe(before);
  expect((await pin()).stdout).toBe("tailscale: 1.98.0 -> 1.102.2 (x86_64, aarch64)\n");
  expect(setting("tailnet")).toEqual({ version: "1.102.2", sha256: sums("1.102.2") });
});

it("completes a version that the user wrote", async () => {
  stack({ "p2p:tailnet": { version: "1.98.0" } });
  await pin();
  expect(setting("tailnet")).toEqual({ version: "1.98.0", sha256: sums("1.98.0") });
});

it("accepts another checksum for the pinned version only with --force", async () => {
  const before = stack({ "p2p:tailnet": { version: "1.102.2", sha256: sums("1.98.0") } });
  expect(await pin()).toMatchObject({ code: 1, stdout: expect.stringContaining("--force") });
  expect(written()).toBe(before);
  await pin("--force");
  expect(setting("tailnet")).toEqual({ version: "1.102.2", sha256: sums("1.102.2") });
});

it.each([
  ["prometheus", 1, "the mirror has no 3.5.3 for aarch64"],
  ["alertmanager@0.99.0", 1, "has no version 0.99.0"],
  ["promethues", 2, "Did you mean"],
  ["nats@latest", 2, "expected a version"],
])("writes nothing if %s fails", async (word, code, why) => {
  const before = stack({
    "p2p:monitoring": { prometheus: { version: "3.5.0", sha256: sums("") } },
  });
  const result = await pin("tailscale", word);
  expect(result.stdout + result.stderr).toContain(why);
  expect([result.code, written()]).toEqual([code, before]);
});

it("puts no version beside a checksum of an unknown release", async () => {
  const before = stack({ "p2p:relay": { kind: "nats", nats: { sha256: sums("") } } });
  expect((await pin()).stdout).toContain("remove p2p:relay.nats.sha256.aarch64");
  expect(written()).toBe(before);
});

it("refuses a version that the settings do not allow", async () => {
  const before = stack();
  expect((await pin("prometheus@2.53.0")).stdout).toContain("expected 3.5.0 or newer");
  expect(written()).toBe(before);
});

it("is named by the message about a missing pin, and by no other", () => {
  const values: Record<string, string> = {
    tailnet: '{"keyMinutes": 0}',
    monitoring: '{"port": 1}',
  };
  const { mistakes } = readSettings({ names: Object.keys(values), get: (name) => values[name] });
  expect(mistakes.map((text) => text.replace(/: expected [^;]*/, "")).sort()).toEqual([
    "p2p:monitoring.alertmanager; to set it: npx fleet pin alertmanager",
    "p2p:monitoring.prometheus; to set it: npx fleet pin prometheus",
    "p2p:tailnet.keyMinutes",
    "p2p:tailnet.sha256; to set it: npx fleet pin tailscale",
    "p2p:tailnet.version; to set it: npx fleet pin tailscale",
  ]);
});

it("runs as documented", async () => {
  stack();
  for (const [, ...words] of commandsToRun("fleet", "pin"))
    expect({ words, code: (await fleet(words, "", folder)).code }).toEqual({ words, code: 0 });
}, 600_000);
