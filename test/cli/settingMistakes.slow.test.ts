import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fleet } from "./inProcess";

// The only host has no pinned key, so no command connects to it.
const INVENTORY = `p2p_voters: [hub]
hosts:
  hub: {ssh_host: 203.0.113.10, role: coordinator, p2p_enabled: true, ringrift_path: ~/r/ai-service}
`;
const PROJECT =
  "name: p2p\nconfig:\n  limits: {type: object, default: {}}\n  team:owner: {type: string}\n";
const UNNEEDED = `  p2p:services: {trainer: {comand: x}}
  p2p:copies: {models: 7}
  p2p:watchdog: soon
  p2p:limits: much
  p2p:colour: blue
`;

jest.setTimeout(120_000);

const folder = mkdtempSync(join(tmpdir(), "fleet-mistakes-"));
const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
const here = (command: string) => fleet(command.split(" "), "", folder, { HOME: folder });
const configure = (lines: string) => write("Pulumi.prod.yaml", `config:\n${lines}`);

beforeAll(() => {
  write("distributed_hosts.yaml", INVENTORY);
  write("Pulumi.yaml", PROJECT);
  write("list.json", '[{"id": 1, "status": "running"}]');
});
afterAll(() => rmSync(folder, { recursive: true }));

describe("a mistake in a setting that the command does not need", () => {
  it.each([
    "plan --json",
    "status --json",
    "logs hub",
    "restart hub --yes --json",
    "drain hub --yes --json",
    "sync hetzner --from list.json --json",
  ])("is a warning for fleet %s", async (command) => {
    configure("  team:owner: us\n");
    const sound = await here(command);
    configure(UNNEEDED);
    const { code, stdout, stderr } = await here(command);
    const keysOf = (text: string) => Object.keys(JSON.parse(text || "{}") as object);
    expect([code, keysOf(stdout)]).toEqual([sound.code, keysOf(sound.stdout)]);
    for (const key of [
      "p2p:services",
      "p2p:copies",
      "p2p:watchdog",
      "'limits'",
      "p2p:colour",
      "team:owner",
    ])
      expect(stderr).toMatch(new RegExp(`^warning: Pulumi.prod.yaml: .*${key}`, "m"));
  });

  it("is a warning for a start script", async () => {
    const config = { "p2p:services": { value: "7" } };
    const script = `echo '${JSON.stringify(config)}'`;
    writeFileSync(join(folder, "pulumi"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const words = ["outputs", "--format", "onstart", "--provider", "vast"];
    const { stderr } = await fleet(words, "", folder, { FLEET_PULUMI: join(folder, "pulumi") });
    expect(stderr).toMatch(/^warning: p2p:services.*\n.*\nfleet: the stack has no p2p:tailnet/m);
  });
});

it("names a no-break space in the stack's file, and the file once", async () => {
  configure("  p2p:limit: hub\n  p2p:probe:\u00a0true\n  team:owner: us\n");
  expect((await here("check")).stderr).toMatch(/^fleet: Pulumi.prod.yaml:3: there is a no-break/m);
});

describe("a mistake in a setting that it needs", () => {
  it.each([
    ["check", "p2p:copies: {models: 7}"],
    ["plan", "p2p:firewall: maybe"],
    ["status", "p2p:inventry: other.yaml"],
    ["restart hub --yes", "p2p:maxParallel: many"],
    ["rollback --yes", "p2p:limt: hub"],
    ["drain hub --yes", "p2p:shard: {voters: gone}"],
  ])("stops fleet %s: %s", async (command, line) => {
    configure(`  team:owner: us\n  ${line}\n`);
    const { code, stdout, stderr } = await here(command);
    expect([code, stdout]).toEqual([2, ""]);
    expect(stderr).toContain(`fleet: Pulumi.prod.yaml: ${line.split(": ")[0]}`);
  });
});
