/** A run that sees a mistake does not carry it out. These fleets have a tailnet and tunnels. */

import { join } from "node:path";
import { rollback } from "../../cli/rollback/run";
import { sshConnector } from "../../components/host/sshConnector";
import { withoutWaiting } from "./stack";
import { runCommand } from "./walk/commands";
import { type Machine } from "./walk/machine";
import { type Fleet, SHARD, World } from "./walk/world";

jest.mock("../../components/host/sshConnector");
withoutWaiting();

const RENTALS = ["c4", "c5", "c6", "c7"];

let world: World;
let prod: Fleet;

beforeEach(async () => {
  world = new World(["tailnet", "tunnels"]);
  prod = world.addFleet("prod", "h1");
  await world.start();
  world.turnServicesOn(prod);
  prod.voters = ["h1", "h2", "h3"];
  for (const name of prod.voters) world.addHost(prod, name, { provider: "hetzner" });
  for (const name of RENTALS) world.addHost(prod, name, { provider: "vast" });
});
afterEach(() => world.close());

async function up(variables: Record<string, string> = {}, stack = "prod") {
  const { lines, outputs } = await runCommand(world, { verb: "up", stack, variables });
  return { outputs, light: outputs?.recap.light, said: lines.join(" ") };
}

const machine = (name: string) => prod.machines.get(name) as Machine;

/** Returns the hosts that have a device and a DNS name, and expects that exactly these have a certificate. */
function admitted({ outputs }: Awaited<ReturnType<typeof up>>): string[] {
  const { tailnet, cloudflare } = world;
  const having = (has: (one: Machine) => unknown) =>
    world.machines
      .filter(has)
      .map((one) => one.name)
      .sort();
  const withDevice = having(({ devices }) => devices.some(({ id }) => tailnet.devices.has(id)));
  const names = [...cloudflare.account.records.values()].map(({ name }) => name);
  expect(having(({ name }) => names.some((one) => one.includes(name)))).toEqual(withDevice);
  expect(Object.keys(outputs?.identity?.nodes ?? {}).sort()).toEqual(withDevice);
  return withDevice;
}

function drop(...names: string[]): void {
  for (const name of names) delete prod.entries[name];
}

function powerOff(...names: string[]): void {
  for (const name of names) machine(name).isOn = false;
}

it.each([
  ["one stack", ["prod"]],
  ["a shard", ["prod", SHARD]],
])(
  "gives a revoked host nothing back in %s, even if its entry is ready again",
  async (_, stacks) => {
    if (stacks.includes(SHARD)) {
      prod.settings["shard"] = { stacks: { prod: "", [SHARD]: "c*" } };
      world.states.set(SHARD, new Map());
    }
    const upAll = async () => {
      const first = await up();
      const last = stacks.includes(SHARD) ? await up({}, SHARD) : first;
      return { ...first, state: last.outputs?.hosts["c7"]?.state };
    };
    await upAll();
    prod.edit("c7", { status: "terminated" });
    await upAll();
    prod.edit("c7", { status: "ready" });
    const outdated = await upAll();
    expect(outdated.state).toBe("held");
    expect(admitted(outdated)).toEqual(["c4", "c5", "c6", "h1", "h2", "h3"]);
  },
);

describe("entries that vanish", () => {
  const VOTERS = ["h1", "h2", "h3"];
  beforeEach(() => up());

  it("cost running hosts nothing in any run, until they are back", async () => {
    const entries = { ...prod.entries };
    drop(...RENTALS);
    const first = await up();
    expect([first.light, admitted(first)]).toEqual(["yellow", [...RENTALS, ...VOTERS]]);
    expect(first.said).toMatch(/Next:.*Restore the missing entries/);
    expect(first.said).not.toMatch(/complete run|admin console/);
    const second = await up();
    expect([admitted(second), prod.hosts.started]).toEqual([[...RENTALS, ...VOTERS], []]);
    expect(second.outputs?.sshHosts).toHaveProperty("c4");
    prod.entries = entries;
    expect([(await up()).light, prod.hosts.started]).toEqual(["green", []]);
  });

  it("revoke the dead, and spare a running host also once it is the only one", async () => {
    powerOff("c5", "c6", "c7");
    drop(...RENTALS);
    expect(admitted(await up())).toEqual(["c4", ...VOTERS]);
    expect(admitted(await up())).toEqual(["c4", ...VOTERS]);
    const allowed = await up({ P2P_ALLOW_CUT_OFF: "true" });
    expect(admitted(allowed)).toEqual(VOTERS);
  });

  it.each(["retired", "terminated"])("do not keep a %s host from being revoked", async (status) => {
    drop("c4", "c5", "c6");
    prod.edit("c7", { status });
    expect(admitted(await up())).toEqual(["c4", "c5", "c6", ...VOTERS]);
  });

  it("are revoked if they are few", async () => {
    drop("c4", "c5");
    expect(admitted(await up())).toEqual(["c6", "c7", ...VOTERS]);
  });

  it("restart no daemon if one is a voter's", async () => {
    drop("h3");
    const run = await up();
    expect([admitted(run), prod.hosts.started]).toEqual([[...RENTALS, ...VOTERS], []]);
  });

  it("are judged by the workers if no voter answers", async () => {
    powerOff(...VOTERS, "c4", "c5");
    drop("c4", "c5", "c6");
    const { outputs } = await up();
    expect(RENTALS.filter((name) => outputs?.hosts[name]?.vanished)).toEqual(["c6"]);
  });

  it("are all spared if nobody answers", async () => {
    powerOff(...VOTERS, ...RENTALS);
    drop("c4", "c5", "c6");
    expect(admitted(await up())).toEqual([...RENTALS, ...VOTERS]);
  });

  it("include a single one that is indented wrongly", async () => {
    const text = prod.inventoryText();
    prod.inventoryText = () =>
      text.replace(/^ {2}c7:\n( {4}.*\n)+/m, (entry) => entry.replace(/^(?=.)/gm, "  "));
    expect(admitted(await up())).toEqual([...RENTALS, ...VOTERS]);
  });
});

describe("a policy that is held", () => {
  const OWNERS = ["vast-nodes", "hetzner-nodes", "p2p-voter"].map((tag) => [
    `tag:${tag}`,
    ["autogroup:admin"],
  ]);

  function teamPolicy(rules: object): void {
    delete (prod.settings["tailnet"] as { policy?: object }).policy;
    world.tailnet.policy = JSON.stringify({
      tagOwners: Object.fromEntries(OWNERS) as object,
      ...rules,
    });
  }

  it.each([
    ["allows everything", { grants: [{ src: ["*"], dst: ["*"], ip: ["*"] }] }],
    ["has no rules", {}],
    [
      "opens the people's devices",
      { acls: [{ action: "accept", src: ["*"], dst: ["autogroup:member:*"] }] },
    ],
  ])("keeps a rental out if it %s", async (_, rules) => {
    teamPolicy(rules);
    const { said } = await up();
    expect(machine("c4").device).toBeUndefined();
    expect(said).toMatch(/it would reach other devices' SSH, because .* policy\.existing to adopt/);
  });

  it("lets a rental in that it confines", async () => {
    teamPolicy({ grants: [{ src: ["autogroup:member"], dst: ["*"], ip: ["*"] }] });
    await up();
    expect(machine("c4").device).toBeDefined();
  });
});

it("revokes a host while the pinned commit is withdrawn", async () => {
  const source = (digit: string) => ({ repository: "file:///repo", commit: digit.repeat(40) });
  prod.settings["source"] = source("1");
  await up();
  prod.settings["source"] = source("2");
  await up();
  const file = join(world.folder, "distributed_hosts.yaml");
  jest.mocked(sshConnector).mockReturnValue(prod.hosts);
  jest.spyOn(process.stdout, "write").mockReturnValue(true);
  world.caller = { fleet: "prod", started: [], mayChange: () => true };
  const { exitCode } = process;
  const noDeploy = () => Promise.reject(new Error("a rollback with --json makes no deploy"));
  await rollback([], { file, yes: true, json: true }, noDeploy).finally(
    () => (process.exitCode = exitCode),
  );
  prod.edit("c7", { status: "retired" });
  powerOff("c7");
  const run = await up();
  expect([admitted(run), prod.hosts.started]).toEqual([["c4", "c5", "c6", "h1", "h2", "h3"], []]);
  expect(run.said).toContain("a rollback has withdrawn commit 2222222");
});
