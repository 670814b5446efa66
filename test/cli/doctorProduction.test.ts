/** What `fleet doctor --production` finds. test/e2e/installed.soak.test.ts follows the page that it belongs to. */

import { stringify } from "yaml";
import { askOfPasses } from "../../cli/doctor/lastRuns";
import { checkProduction, type ProductionStack } from "../../cli/doctor/production";
import { readSettings } from "../../components/fleet/settings/fleetSettings";
import { planOptionsOf } from "../../components/fleet/settings/planOptions";
import { type Connector } from "../../components/host/connector";
import { loadInventory } from "../../hosts/inventory";
import { type DeployHostPlan, type FleetPlan } from "../../hosts/plan/types";
import { entryOf } from "../../lab/simulation/inventory";
import { commandsOfShell } from "../docs/documentedCommands";
import { mistakeIn } from "../docs/fleetParser";

const pin = (version: string) => ({ version, sha256: { x86_64: "a".repeat(64) } });
const COMPLETE = {
  source: { repository: "/srv/r.git", commit: "a".repeat(40) },
  paths: { enabled: true },
  tailnet: pin("1.90.0"),
  cloudflare: { accountId: "a".repeat(32), zone: "example.com", cloudflared: pin("2026.8.2") },
  requirements: ["torch==2.9.1"],
  standby: "h2",
  monitoring: { prometheus: pin("3.5.3"), alertmanager: pin("0.35.1") },
  repair: "on",
  failover: "on",
  identitySecret: "s",
  cloudflareSecret: "s",
  slackWebhook: "s",
  watchdogUrl: "s",
};
const INVENTORY = stringify({
  p2p_voters: ["h1", "h2", "h3"],
  hosts: {
    h1: { ...entryOf("h1"), role: "coordinator" },
    h2: entryOf("h2"),
    h3: entryOf("h3"),
    c1: { ...entryOf("c1"), is_container: true, nat_blocked: true },
  },
});

function lacks(
  given: Record<string, unknown>,
  more: Partial<Record<keyof ProductionStack, unknown>> = {},
) {
  const names = Object.keys(given).filter((name) => given[name] !== undefined);
  const get = (name: string) =>
    typeof given[name] === "object" ? JSON.stringify(given[name]) : (given[name] as string);
  const read = readSettings({ names, get });
  expect(read.mistakes).toEqual([]);
  const { settings } = read;
  const plan = loadInventory(INVENTORY, "hosts.yaml", planOptionsOf(settings)).plan as FleetPlan;
  const outputs = { repair: { confirmed: {} } };
  const situation = { stack: "prod", backend: "s3://b", settings, names, plan, outputs };
  return checkProduction({ ...situation, passMinutes: 3, ...more } as ProductionStack).filter(
    ({ fix }) => fix,
  );
}

it("misses nothing in a complete stack, also with a relay in place of the tunnels", () => {
  expect(lacks(COMPLETE)).toEqual([]);
  expect(lacks({ ...COMPLETE, cloudflare: undefined, relay: "open" })).toEqual([]);
});

it("takes a standby that a run has chosen", () => {
  const outputs = { repair: { confirmed: {} }, standby: { host: "h2" } };
  expect(lacks({ ...COMPLETE, standby: undefined }, { outputs })).toEqual([]);
});

it("lists everything for a bare stack, with commands that exist", () => {
  const found = lacks({}, { backend: "file://~" });
  expect(found.map(({ name }) => name).join(" ")).toBe(
    "state source identity network torch standby alerts alerts alerts repair timer failover",
  );
  const commands = found
    .flatMap(({ fix }) => (fix ?? "").split(": ").flatMap(commandsOfShell))
    .filter(([program]) => program === "fleet");
  expect(commands.length).toBeGreaterThan(10);
  expect(commands.flatMap((words) => mistakeIn({ words, isWhole: true }) ?? [])).toEqual([]);
});

it.each([
  [{ cloudflare: undefined }, {}, /Tailscale cuts off c1 from .*fleet pin cloudflared/],
  [
    { cloudflare: undefined, relay: "on" },
    {},
    /cuts off c1 from the leader h1 -> .*p2p:relay open/,
  ],
  [{ requirements: ["torch-geometric"] }, {}, /nothing installs it on h1/],
  [{ standby: undefined }, {}, /no copy -> npx fleet up --stack prod/],
  [{ standby: "false" }, {}, /no copy -> pulumi config rm p2p:standby --stack prod && /],
  [{ standby: "h1" }, {}, /no copy -> npx fleet up/],
  [{ watchdogUrl: undefined }, {}, /--secret p2p:watchdogUrl/],
  [{}, { outputs: {} }, /no up on all hosts is confirmed/],
  [{}, { passMinutes: null }, /no pass .* -> .*--print-units/],
  [{}, { passMinutes: 61 }, /in the last 60 min/],
  [
    { requirements: "jobs.txt" },
    {
      outputs: {
        repair: { confirmed: {} },
        recap: { conditions: [{ code: "lacks-package" }] },
      },
    },
    /the last up found hosts that lack a package/,
  ],
])("finds the one gap of %j %j", (settings, more, text) => {
  const found = lacks({ ...COMPLETE, ...settings }, more);
  expect(found.map(({ message, fix }) => `${message} -> ${fix}`)).toEqual([
    expect.stringMatching(text),
  ]);
});

it("asks for the fence, and keeps the failover's other keys", () => {
  const [found] = lacks({ ...COMPLETE, failover: { afterSeconds: 600, fence: false } });
  expect(found?.fix).toContain("--path p2p:failover.fence true");
});

it("counts only a pass that could have acted, by the notes on the hosts", async () => {
  const ago = (minutes: number) => new Date(Date.now() - minutes * 60_000).toISOString();
  const keepers = [{ name: "h1" } as DeployHostPlan];
  const since = async (more?: object) => {
    const note = more && { kind: "pass", at: ago(2), told: [], lockedSince: null, ...more };
    const run = () => Promise.resolve({ ok: true, stdout: `${JSON.stringify(note)}\nnotes-done` });
    return (await askOfPasses(keepers, { run } as unknown as Connector)).passMinutes;
  };
  const notes = [undefined, {}, { actedAt: ago(7) }, { actedAt: null }];
  expect(await Promise.all(notes.map(since))).toEqual([null, 2, 7, null]);
  expect(await askOfPasses([])).toEqual({ passMinutes: undefined });
});

it("says that failover is off as soon as a pass is refused, with the reason and the machine", () => {
  const hindrance = { outcome: "refused", why: "p2p:source has changed" } as const;
  const ran = { at: "2026-01-01T00:00:00Z", told: [], lockedSince: null, machine: "ops-1" };
  expect(lacks(COMPLETE, { notes: { pass: { kind: "pass", ...ran, hindrance } } })).toMatchObject([
    {
      name: "timer",
      message: "passes on ops-1 are refused: p2p:source has changed",
      fix: expect.stringMatching(/on ops-1, .*fleet repair --fetch --stack prod$/) as string,
    },
    { status: "failed", message: "failover is off, because passes on ops-1 are refused" },
  ]);
});

it("says for which hosts the exporter's alerts cannot fire", () => {
  const blind = (keys: object, outputs: object = {}) => {
    const text = stringify({
      p2p_voters: ["h1"],
      hosts: { h1: entryOf("h1"), h2: { ...entryOf("h2"), ...keys } },
    });
    return lacks(COMPLETE, { plan: loadInventory(text, "hosts.yaml").plan, outputs })
      .flatMap(({ name, message }) => (name === "alerts" ? message : []))
      .join();
  };
  const mac = { p2p_managed: "installer", supervisor: "launchd" };
  const outdated = {
    recap: { conditions: [{ code: "member-outdated" }] },
    hosts: { h2: { folder: {} } },
  };
  expect(blind(mac)).toBe("");
  expect(blind(mac, outdated)).toMatch(/^StorageFails.* cannot fire for h2 unless/);
  expect(blind({ p2p_managed: false })).toMatch(/cannot fire for h2: .* has no exporter/);
});
