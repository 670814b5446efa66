/** Rentals come and go on simulated hosts, and the operator does only what the runs advise. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { NODES } from "../../components/host/forwarderNames";
import { type Entry } from "../../lab/simulation/inventory";
import { fleet } from "../cli/inProcess";
import { isSoak } from "../e2e/soak";
import { withoutWaiting } from "./stack";
import { runCommand } from "./walk/commands";
import { type Machine } from "./walk/machine";
import { World } from "./walk/world";

withoutWaiting();

const RENTALS_A_WEEK = 20;
const WEEKS = isSoak ? 50 : 1;
const WEEK_MS = 7 * 86_400_000;
const SERVERS = ["h1", "h2", "w3"];

let world: World;
beforeEach(async () => {
  // Only the date is simulated.
  jest.useFakeTimers({
    doNotFake: [
      "hrtime",
      "nextTick",
      "performance",
      "queueMicrotask",
      "setImmediate",
      "clearImmediate",
      "setInterval",
      "clearInterval",
      "setTimeout",
      "clearTimeout",
    ],
    advanceTimers: true,
  });
  // A thousand tunnels would take too long, so only the short run has them.
  world = new World(isSoak ? ["tailnet"] : ["tailnet", "tunnels"]);
  await world.start();
  world.turnServicesOn(world.addFleet("prod", "h1"));
  // The only voter restarts for each week's rentals.
  world.prod.settings["allowQuorumLoss"] = true;
  for (const name of SERVERS) world.addHost(world.prod, name, { provider: "hetzner" });
});
afterEach(() => {
  world.close();
  jest.useRealTimers();
});

async function up() {
  jest.setSystemTime(Date.now() + WEEK_MS);
  const probe = jest.spyOn(world.prod.hosts, "probe");
  const { lines, outputs } = await runCommand(world, { verb: "up", stack: "prod" });
  const dialled = new Set(probe.mock.calls.flatMap(([all]) => all.map(({ name }) => name)));
  probe.mockRestore();
  return { said: lines.join("\n"), light: outputs?.recap.light, dialled: [...dialled].sort() };
}

/** Runs the real command on the inventory and the state of the last run. */
async function prune(): Promise<void> {
  const { folder, prod, states } = world;
  const [file, pulumi] = [join(folder, "distributed_hosts.yaml"), join(folder, "pulumi")];
  const deployment = { resources: [...(states.get("prod")?.values() ?? [])] };
  writeFileSync(file, prod.inventoryText());
  writeFileSync(join(folder, "Pulumi.prod.yaml"), "config: {}\n");
  writeFileSync(`${pulumi}.json`, JSON.stringify({ deployment }));
  writeFileSync(pulumi, '#!/bin/sh\nexec cat "$0.json"\n', { mode: 0o755 });
  const result = await fleet(["prune", "--yes", "-s", "prod"], "", folder, {
    FLEET_PULUMI: pulumi,
  });
  expect(result).toMatchObject({ code: 0, stderr: "" });
  prod.entries = (parse(readFileSync(file, "utf8")) as { hosts: Record<string, Entry> }).hosts;
}

async function followAdvice(said: string): Promise<void> {
  const [, names, status] = /for the uninstall: (.*?)\. .*set status: (\w+)/.exec(said) ?? [];
  for (const name of names?.split(", ") ?? []) world.prod.edit(name, { status });
  if (said.includes("npx fleet prune")) await prune();
}

function rent(week: number): Machine[] {
  return Array.from({ length: RENTALS_A_WEEK }, (_, index) => {
    const name = `c${1000 + week * RENTALS_A_WEEK + index}`;
    return world.addHost(world.prod, name, { provider: "vast", ssh_host: `${name}.example.com` });
  });
}

/** Most rentals are retired in good order. Two vanish first, and the provider's list shows that two more are gone. */
async function replace(leaving: readonly Machine[], arriving: readonly Machine[]): Promise<void> {
  for (const [index, machine] of leaving.entries()) {
    machine.isOn = index >= 4;
    world.prod.edit(machine.name, { status: index < 2 ? "terminated" : "retired" });
  }
  const { said } = await up();
  expect(said).toMatch(/Fleet: (green|yellow \(2 retired hosts could not be reached)/);
  expect(arriving.every(({ host, device }) => host.active && device)).toBe(true);
  for (const machine of leaving) machine.isOn = false;
  await followAdvice(said);
}

it(`is as on its first day after ${WEEKS * RENTALS_A_WEEK} rentals`, async () => {
  const { prod, tailnet, cloudflare } = world;
  const access = () => ({
    devices: [...tailnet.devices.keys()],
    tunnels: cloudflare.tunnels.map(({ id }) => id),
    records: [...cloudflare.account.records.keys()],
    certificates: SERVERS.map((name) =>
      Object.keys((JSON.parse(prod.hosts.host(name).text(NODES) ?? "") as { nodes: object }).nodes),
    ),
  });
  const { dialled } = await up();
  const atFirst = access();
  let rented: Machine[] = [];
  for (let week = 0; week <= WEEKS; week++) {
    const arriving = week < WEEKS ? rent(week) : [];
    await replace(rented, arriving);
    rented = arriving;
  }
  expect(await up()).toMatchObject({ light: "green", dialled });
  expect(prod.hosts.started).toEqual([]);
  expect(access()).toEqual(atFirst);
  expect(Object.keys(prod.entries).length).toBeLessThan(SERVERS.length + 100);
}, 3_600_000);

it("deletes a device after the uninstall's run could not", async () => {
  await up();
  const id = world.prod.machines.get("w3")?.device?.id ?? "";
  world.prod.edit("w3", { status: "retired" });
  await runCommand(world, { verb: "up", stack: "prod", failing: /^DELETE .*device/ });
  expect(world.tailnet.devices.has(id)).toBe(true);
  expect((await up()).dialled).toEqual(["h1", "h2"]);
  expect(world.tailnet.devices.has(id)).toBe(false);
});

it("counts every tagged device against Tailscale's limit, before and after the hosts join", async () => {
  for (let id = 0; id < 70; id++)
    world.tailnet.addDevice(`guest-${id}`, id < 60 ? ["tag:guests"] : []).connectedToControl =
      false;
  for (const { said } of [await up(), await up()])
    expect(said).toMatch(/tailnet: 63 tagged devices; .*npx fleet orphans/);
});
