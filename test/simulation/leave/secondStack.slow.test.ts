/** A host belongs to one stack. test/e2e/habits.test.ts has `stack init` and `stack rename` with the real CLI. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { sshConnector, withConnectionPool, withSsh } from "../../../components/host/sshConnector";
import { fleet } from "../../cli/inProcess";
import { withoutWaiting } from "../stack";
import { runCommand, writePulumi } from "../walk/commands";
import { SHARD } from "../walk/world";
import { Project } from "./project";

jest.mock("../../../components/host/sshConnector");
withoutWaiting();

const CLAIM = { P2P_CLAIM_HOSTS: "true" };
const ALL = { h1: "prod", w2: "prod", c3: "prod", c4: "prod" };

let project: Project;
beforeEach(async () => {
  project = await new Project().start();
  await project.run("up");
  // The stack `staging` has prod's inventory and settings, and no state.
  project.world.fleets.set("staging", project.prod);
});
afterEach(() => project.world.close());

async function up(stack: string, variables = {}) {
  const result = await runCommand(project.world, { verb: "up", stack, variables });
  return { ...result, said: result.lines.join(" ") };
}

const owners = () =>
  Object.fromEntries(project.world.machines.map(({ name, host }) => [name, host.prepared?.stack]));

function record(name: string, stack: string | undefined): void {
  const { host } = project.machine(name);
  host.prepared &&= { ...host.prepared, stack };
}

async function expectRefused(): Promise<void> {
  const [things, before] = [project.things(), owners()];
  const { isFailed, said } = await up("staging");
  expect([isFailed, said]).toEqual([true, expect.stringContaining("the stack prod has")]);
  expect([project.differencesFrom(things), owners()]).toEqual([[], before]);
  expect(
    [...(project.world.states.get("staging")?.values() ?? [])].map(({ name }) => name),
  ).toEqual(["fleet"]);
}

describe("the first run of a second stack", () => {
  it("changes and imports nothing, whatever its voters can tell", async () => {
    await expectRefused();
    record("h1", undefined);
    await expectRefused();
    project.machine("h1").isOn = false;
    await expectRefused();
  });

  it("is refused although its copied settings list the first stack as a shard", async () => {
    project.prod.settings["shard"] = { stacks: { prod: "", staging: "c*" } };
    await expectRefused();
  });

  it("takes the hosts with --claim-hosts, restarts none, and the first stack then holds them", async () => {
    expect((await up("staging", CLAIM)).outputs?.recap.light).toBe("green");
    expect([new Set(Object.values(owners())), project.prod.hosts.started]).toEqual([
      new Set(["staging"]),
      [],
    ]);
    expect((await up("prod")).said).toContain("it belongs to the stack staging");
    expect(new Set(Object.values(owners()))).toEqual(new Set(["staging"]));
  });
});

it("holds only the host that records another stack, unless its disk is a clone", async () => {
  record("w2", "other");
  project.prod.settings["env"] = { CHANGED: "1" };
  project.prod.settings["policy"] = { maxFailed: 1 };
  project.prod.settings["allowQuorumLoss"] = true;
  expect((await up("prod")).said).toContain("it belongs to the stack other");
  expect([...project.prod.hosts.started].sort()).toEqual(["c3", "c4", "h1"]);

  const { hosts } = project.prod;
  const { moreFacts } = hosts;
  hosts.moreFacts = (name, facts) => ({
    ...moreFacts(name, facts),
    isCopy: facts.stack === "other",
  });
  await up("prod");
  expect(owners()).toEqual(ALL);
});

it("goes on after a lost state, and gives hosts of an older version the name without a restart", async () => {
  project.world.states.set("prod", new Map());
  record("w2", undefined);
  expect((await up("prod")).outputs?.recap.light).toBe("green");
  expect([owners(), project.prod.hosts.started]).toEqual([ALL, []]);
});

it("takes back the hosts of a shard that has left the settings", async () => {
  project.prod.settings["shard"] = { stacks: { prod: "", [SHARD]: "c*" } };
  await up("prod");
  await up(SHARD);
  expect(owners()).toEqual({ ...ALL, c3: SHARD, c4: SHARD });
  delete project.prod.settings["shard"];
  await up("prod");
  expect(owners()).toEqual(ALL);
});

it("lets fleet restart reach a host only from its own stack, also under a new name", async () => {
  const { world, prod } = project;
  writeFileSync(join(world.folder, "Pulumi.yaml"), "name: p2p\nruntime: nodejs\n");
  writeFileSync(join(world.folder, "Pulumi.staging.yaml"), "config: {}\n");
  jest.mocked(withSsh).mockImplementation((work) => work(prod.hosts));
  jest.mocked(withConnectionPool).mockImplementation((work) => work());
  jest.mocked(sshConnector).mockReturnValue(prod.hosts);
  const restart = async () => {
    prod.connect();
    world.caller = { fleet: "prod", started: prod.hosts.started, mayChange: () => true };
    const env = { FLEET_PULUMI: writePulumi(world, "prod"), PULUMI_HOME: world.folder };
    const words = ["restart", "w2", "--yes", "--stack", "staging"];
    const { stdout, stderr } = await fleet(words, "", world.folder, env);
    return { said: (stdout + stderr).replace(/\s+/g, " "), started: [...prod.hosts.started] };
  };
  world.states.set("staging", new Map());
  expect(await restart()).toEqual({
    said: expect.stringContaining("the stack prod") as string,
    started: [],
  });
  world.states.set("staging", new Map(world.states.get("prod")));
  expect(await restart()).toMatchObject({ started: ["w2"] });
});
