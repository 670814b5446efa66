/** `fleet status` counts every host that should run, and is green only for what it has seen. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { type FleetStatus } from "../../../cli/shared/health/fleetStatus";
import { MockFleet, NAMES } from "../mockFleet";

const hosts = new MockFleet();
const [inventory, page] = ["distributed_hosts.yaml", "page.html"].map((name) =>
  join(hosts.folder, name),
) as [string, string];
let original: string;

beforeAll(async () => {
  await hosts.start();
  original = readFileSync(inventory, "utf8");
});
beforeEach(() => hosts.reset());
afterAll(() => hosts.close());

function edit(changes: Record<string, object>): void {
  const root = parse(original) as { hosts: Record<string, object> };
  for (const [name, keys] of Object.entries(changes))
    root.hosts[name] = { ...root.hosts[name], ...keys };
  writeFileSync(inventory, stringify(root));
}

async function status(...words: string[]) {
  const { code, stdout } = await hosts.run(["status", "--stack", "prod", "--html", page, ...words]);
  return { code, stdout, said: stdout.replace(/\s+/g, " "), html: readFileSync(page, "utf8") };
}

it("makes a problem of an entry with an error, in every form", async () => {
  edit({ w1: { ssh_port: "22x" } });
  const { code, said, html } = await status();
  expect(code).toBe(1);
  expect(said).toMatch(
    /1 problem needs attention. 4 of 5 hosts are healthy.* - w1: .*ssh_port: .*"22x"/,
  );
  expect(said).toMatch(/Next: 1. Correct the entry of w1 .* npx fleet check/);
  expect(html).toMatch(/<h1 class="ill">1 problem needs attention. 4 of 5[^]*<td>w1<.*22x/);
  const json = JSON.parse((await status("--json")).stdout) as FleetStatus;
  expect(json).toMatchObject({
    problems: [{ kind: "entry-error", host: "w1", text: expect.stringContaining("22x") }],
    providers: [{ hosts: 5, healthy: 4, refused: ["w1"] }],
  });
  expect(json.hosts.map(({ state }) => state)).toEqual(Array(4).fill("HEALTHY"));
});

it.each([
  [{ p2p_enabled: "ture" }, 1],
  [{ p2p_enabled: undefined, p2p_enabeld: true }, 1],
  [{ status: "redy" }, 1],
  [{ ringrift_path: 7 }, 1],
  [{ ssh_port: "22x", status: "offline" }, 0],
  [{ ssh_port: "22x", p2p_enabled: false }, 0],
  [{ ssh_port: "22x", p2p_enabled: undefined }, 0],
])("takes an entry with %j for %d problem", async (keys, count) => {
  edit({ w1: keys });
  const { code, said } = await status();
  expect([code, said]).toEqual([count, expect.stringContaining(`4 of ${4 + count} hosts`)]);
});

it("asks for no new leader because of an error in the leader's entry", async () => {
  edit({ v1: { ssh_port: "22x" } });
  const { code, said } = await status();
  expect([code, said]).toEqual([
    1,
    expect.stringMatching(/1 problem needs.* 1. Correct the entry of v1/),
  ]);
  expect(said).not.toMatch(/ 2\. /);
});

it("gives a healthy part its own figures, exit code 0 and no green", async () => {
  const priced = Object.fromEntries(
    NAMES.map((name) => [name, { provider: "vast", cost_per_hour: 1 }]),
  );
  edit({
    ...priced,
    v3: { ...priced["v3"], ssh_port: "22x" },
    w2: { provider: "lambda", cost_per_hour: 0.5 },
  });
  hosts.change("w1", { service: null, port: [], health: null, status: null });
  const { code, said, html } = await status("--limit", "w2");
  expect(code).toBe(0);
  expect(said).toMatch(/OK: 1 of 1 host is healthy.* This is only 1 of the fleet's 5 hosts/);
  expect(html).toContain('<h1 class="neutral">');
  for (const text of [said, html]) {
    expect(new Set(text.match(/\$[\d.]+/g))).toEqual(new Set(["$12.00"]));
    expect(text).not.toMatch(/vast|0 of 0/);
  }
  expect((await status("--limit", "v3")).code).toBe(1);
});

it("counts only its own hosts and the voters in a shard", async () => {
  edit({ w1: { ssh_port: "22x" } });
  const stack = join(hosts.folder, "Pulumi.prod.yaml");
  const before = readFileSync(stack, "utf8");
  writeFileSync(
    stack,
    stringify({ config: { "p2p:shard": { stacks: { prod: ["w2"], other: ["w1"] } } } }),
  );
  const { code, html } = await status().finally(() => writeFileSync(stack, before));
  expect([code, html]).toEqual([
    0,
    expect.stringMatching(/"neutral">OK: 4 of 4 .* of the fleet&#39;s 5/),
  ]);
});
