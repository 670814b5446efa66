/** Checks the first steps in an emergency, and what they leave. The Linux voter h2 leads, and every worker trains. */

import "../standIns";
import { leads } from "../../../../lab/simulation/host";
import { withoutWaiting } from "../../stack";
import { simulateDate } from "../../walk/search";
import { deployedToAll, pinned, typeAll } from "../scenarios/parts";
import { allSteps, firstStep, inOneLine, nextBlock } from "../screen";
import { SimulatedWorld } from "../world";

withoutWaiting();

let world: SimulatedWorld;

const screenOf = async (line: string) => (await world.type(line.split(" "))).text;
const commandOf = (screen: string) =>
  firstStep(screen)?.commands[0]?.join(" ").replace(" --stack test", "");

beforeEach(async () => {
  simulateDate();
  world = new SimulatedWorld({ title: "", leader: "h2" });
  await world.operator.install();
});

afterEach(() => {
  world.project.remove();
  jest.useRealTimers();
});

describe("after the leader has died", () => {
  beforeEach(() => void world.fleet.hosts.faults.set("h2", "off"));

  it("every screen first names a successor", async () => {
    for (const line of ["status", "why h2", "why w1", "up", "restart h2"])
      expect([line, commandOf(await screenOf(line))]).toEqual([line, "leader h3 --write"]);
  });

  it("every screen offers to end only the job of a successor that trains", async () => {
    const { fleet } = world;
    fleet.hosts.faults.set("h3", "training");
    fleet.leader = "h3";
    for (const line of ["status", "why h3", "up"]) {
      const screen = await screenOf(line);
      expect([line, commandOf(screen)]).toEqual([line, "up --limit h3 --end-jobs"]);
      expect(nextBlock(screen).join()).not.toContain("for hours");
    }
    await typeAll(world, "up --limit h3 --end-jobs");
    expect(leads(fleet.hosts.host("h3"))).toBe(true);
    expect(world.takeHarms()).toEqual(["the training on h3 is ended"]);
  });

  it("a successor whose release is held does not wait for the job that the run has ended", async () => {
    world.fleet.hosts.faults.set("h3", "training");
    world.fleet.leader = "h3";
    pinned(world, "good");
    const screen = await screenOf("up --limit h3 --end-jobs");
    expect(screen).toMatch(/^Leader: h3$[^]*new code waits/m);
    expect(screen).not.toContain("h3 waits for training");
  });

  it("a successor that has restarted as a follower is not taken to be starting", async () => {
    world.suffer({
      on: ["h3"],
      facts: ({ health }) => ({ health: health && { ...health, uptimeSeconds: 5 } }),
    });
    world.fleet.leader = "h3";
    const status = await screenOf("status");
    expect(inOneLine(status)).toMatch(/problems need attention\.[^.]* nobody leads\./);
    expect(commandOf(status)).toBe("up");
    const limited = await screenOf("up --limit w1");
    expect(limited).toContain("Fleet: red (no leader");
    expect(commandOf(limited)).toBe("up");
  });

  it("a successor that a killed move has left stopped gets a run, and no restart", async () => {
    world.fleet.leader = "h3";
    world.fleet.hosts.faults.set("h3", "stopped");
    const status = await screenOf("status");
    expect(commandOf(status)).toBe("up");
    expect(status).not.toContain("fleet restart");
  });

  it("a successor that cannot start gives way to another voter", async () => {
    world.fleet.leader = "h3";
    world.fleet.hosts.faults.set("h3", "bad release");
    const screen = await screenOf("up");
    expect(screen).toContain("Fleet: red (no leader");
    expect(commandOf(screen)).toBe("leader h1 --write");
  });
});

it("a run offers to ship the commit that waits if the leader cannot start on its own code", async () => {
  const { fleet } = world;
  const broken = fleet.commitOn("h2");
  fleet.hosts.crashes = ({ launch: { environment } }) =>
    environment["RINGRIFT_BUILD_VERSION"] === broken &&
    environment["RINGRIFT_IS_COORDINATOR"] === "true";
  fleet.hosts.faults.set("h2", "stopped");
  pinned(world, "good");
  world.rest("w1");
  const commands = allSteps(await screenOf("up")).flatMap((step) => step.commands);
  expect(commands.map((words) => words.join(" "))).toContain("deploy 2aaaaaa --stack test");
  await typeAll(world, "deploy 2aaaaaa");
  expect([fleet.commitOn("h2")?.[0], fleet.hosts.host("h2").answers]).toEqual(["2", true]);
});

it("offers no successor first if only the login to the leader fails", async () => {
  world.fleet.hosts.withoutSsh.add("h2");
  for (const line of ["status", "up"])
    expect(firstStep(await screenOf(line))?.advice).toMatch(/^Check whether (the leader )?h2/);
});

it("says first that a retired host which trains is revoked already", async () => {
  world.fleet.edit("w1", { status: "retired" });
  for (const screen of [await screenOf("up"), await screenOf("up")]) {
    expect(inOneLine(screen)).toMatch(/Fleet: yellow \([^)]*w1 is revoked already/);
    expect(firstStep(screen)?.advice).toContain("w1 is revoked already");
    expect(screen).not.toContain("for hours");
  }
});

it("says that the run which restarts the leader for a new rental ships a waiting merge", async () => {
  pinned(world, "good");
  world.fleet.edit("w4", {});
  const steps = allSteps(await screenOf("up --limit w4"));
  expect(steps.map(({ advice }) => advice)).toContainEqual(
    expect.stringMatching(/^Restart the leader.* also ships commit 2aaaaaa/),
  );
});

it("keeps a new token through a rollback of the deploy before it", async () => {
  const { fleet } = world;
  world.configure({ clusterToken: "the-token-that-leaks" });
  for (const name of fleet.workers) world.rest(name);
  await typeAll(world, "up", "install h1");
  await deployedToAll(world);
  for (const name of fleet.workers) world.rest(name);
  world.configure({ clusterToken: "the-token-after-the-leak" });
  await typeAll(world, "up", "install h1", "rollback", "install h1 --rollback");
  const states = fleet.hosts.all().map((host) => {
    const token = host.text(host.setting("RINGRIFT_CLUSTER_AUTH_TOKEN_FILE"))?.trim();
    return `${parseInt(fleet.commitOn(host.name) ?? "")} ${token}`;
  });
  expect(states).toEqual(fleet.names.map(() => "1 the-token-after-the-leak"));
});
