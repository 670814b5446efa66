/** What a rollback takes back, and what the commands that it prints do later. */

import "./standIns";
import { withoutWaiting } from "../../../stack";
import { simulateDate } from "../../search";
import { Operator } from "./operator";

withoutWaiting();

let operator: Operator;

async function run(line: string) {
  const ended = await operator.project.run(line.split(" "));
  operator.fleet.wait(1);
  return { ...ended, text: ended.text.replace(/\s+/g, " ") };
}
const deploy = (flags = "") => run(`deploy ${operator.fleet.push("good")} --yes${flags}`);
const rollBack = () => run("rollback --yes --write");
const pinned = () => parseInt(operator.project.pin.commit);
const runs = (...hosts: string[]) =>
  hosts.map((one) => parseInt(operator.fleet.commitOn(one) ?? ""));

/** Returns the printed command that follows these words. */
function printed({ text }: { text: string }, words: string): string {
  const found = new RegExp(`${words}.*?npx fleet (.*? --for \\S+)`).exec(text);
  if (!found?.[1]) throw new Error(`no command follows "${words}" in: ${text}`);
  return found[1];
}

function rest(...names: string[]): void {
  for (const name of names) operator.fleet.resting.add(name);
  for (const name of names) operator.fleet.endJob(name);
}

async function install(voters = ["h1", "h2", "h3"]): Promise<void> {
  operator = new Operator();
  operator.fleet.voters = voters;
  await operator.install();
  rest(...operator.fleet.workers);
}

beforeEach(simulateDate);
afterEach(() => {
  operator.project.remove();
  jest.useRealTimers();
});

describe("after a deploy of commit 2", () => {
  beforeEach(async () => {
    await install();
    await deploy();
  });

  it.each(["w1", "w1,h2"])("a trial on %s is no target", async (limit) => {
    await deploy(` --limit ${limit}`);
    await deploy();
    await rollBack();
    expect([pinned(), ...runs("h3", "w2")]).toEqual([2, 2, 2]);
  });

  it("passes over a trial that 0.11.0 has recorded as the release before", async () => {
    await deploy(" --limit w1");
    const trial = operator.fleet.hosts.host("w1").releases.deploys.at(-1)!;
    await deploy();
    for (const { releases } of operator.fleet.hosts.all())
      releases.deploys = releases.deploys.map((one) =>
        one.id > trial.id ? { ...one, from: trial.to } : one,
      );
    await rollBack();
    expect([pinned(), ...runs("h2", "h3")]).toEqual([2, 2, 2]);
  });

  it("takes only the trial back, also when repeated, and prints the way round it", async () => {
    await deploy(" --limit w1");
    const first = await rollBack();
    expect(first.text).toContain("on w1. The voters never got it, and stay on commit 2aaaaaa.");
    await rollBack();
    expect([pinned(), ...runs("h2", "w1", "w2")]).toEqual([2, 2, 2, 2]);
    await run(`${printed(first, "To take back the voters' deploy")} --yes --write --deploy`);
    expect([pinned(), ...runs("h2", "w1", "w2")]).toEqual([1, 1, 1, 1]);
  });

  it("takes back new settings of one worker, and nothing else", async () => {
    const { fleet, project } = operator;
    project.pin = { ...project.pin, step: "5" };
    await run("up --yes --skip-preview --limit w1");
    await rollBack();
    expect([pinned(), fleet.versionOn("w1")?.step, ...runs("h2", "w1")]).toEqual([2, "0", 2, 2]);
  });

  it("does not take a host that catches up on settings for the last deploy", async () => {
    const { fleet, project } = operator;
    fleet.hosts.withoutSsh.add("w3");
    project.pin = { ...project.pin, step: "5" };
    await run("up --yes --skip-preview");
    fleet.hosts.withoutSsh.clear();
    fleet.edit("w4", {});
    await run("up --yes --skip-preview");
    await rollBack();
    expect(["h2", "w1", "w3"].map((host) => fleet.versionOn(host)?.step)).toEqual(["0", "0", "0"]);
  });

  it.each([
    ["is retired", () => operator.fleet.retire("w1")],
    ["does not answer", () => operator.fleet.hosts.withoutSsh.add("w1")],
  ])("refuses with both ways on if the only host of a trial %s", async (_, lose) => {
    await deploy(" --limit w1");
    lose();
    const refusal = await rollBack();
    expect([refusal.code, pinned(), ...runs("h2")]).toEqual([2, 3, 2]);
    await run(`${printed(refusal, "to restore only the pin")} --yes`);
    expect([pinned(), ...runs("h2")]).toEqual([2, 2]);
    await run(`${printed(refusal, "to take back the last known deploy")} --yes --write`);
    expect([pinned(), ...runs("h2")]).toEqual([1, 1]);
  });

  it("finishes a rollback that only a silent voter has recorded", async () => {
    const { withoutSsh } = operator.fleet.hosts;
    await deploy();
    withoutSsh.add("h3");
    const first = await rollBack();
    withoutSsh.clear();
    withoutSsh.add("h2");
    const retry = await run(`${printed(first, "once the login works again")} --yes --write`);
    expect([retry.code, pinned()]).toEqual([1, 2]);
  });

  it("does not withdraw the voters' earlier commit with a worker's trial of it", async () => {
    const earlier = operator.project.pin.commit;
    await deploy();
    await run(`deploy ${earlier} --yes --limit w1`);
    const first = await rollBack();
    await run(`${printed(first, "To take back the voters' deploy")} --yes --write`);
    expect([pinned(), ...runs("h2", "w2")]).toEqual([2, 2, 2]);
  });

  it("takes back a trial that has gone to all hosts after a later trial", async () => {
    await deploy(" --limit w1");
    const trial = operator.project.pin.commit;
    await deploy(" --limit w2");
    operator.fleet.hosts.withoutSsh.add("w2");
    await run(`deploy ${trial} --yes`);
    operator.fleet.hosts.withoutSsh.clear();
    await rollBack();
    expect([pinned(), ...runs("h2", "w1")]).toEqual([2, 2, 2]);
  });

  it("refuses a printed wait after an older trial has gone to all hosts", async () => {
    await deploy(" --limit w1");
    const trial = operator.project.pin.commit;
    operator.fleet.resting.clear();
    operator.fleet.wait(5);
    const wait = printed(await deploy(), "To ship it once");
    rest("w2");
    await run(`deploy ${trial} --yes`);
    expect([(await run(`${wait} --yes`)).code, pinned()]).toEqual([2, 3]);
  });

  it("takes a trial back with a clock that is behind", async () => {
    operator.fleet.wait(30);
    await deploy(" --limit w1");
    jest.setSystemTime(Date.now() - 10 * 60_000);
    await rollBack();
    expect([pinned(), ...runs("w1")]).toEqual([2, 2]);
  });

  it("stays on the voters' commit if one of them is silent, and the Mac is behind", async () => {
    await deploy(" --limit w1");
    operator.fleet.hosts.withoutSsh.add("h3");
    await rollBack();
    expect([pinned(), ...runs("h1", "w1")]).toEqual([2, 1, 2]);
  });

  it("drains a worker that switches between the probe and the cancellation", async () => {
    const { fleet } = operator;
    fleet.resting.delete("w1");
    fleet.wait(5);
    await deploy();
    const runPhase = fleet.hosts.runPhase.bind(fleet.hosts);
    jest.spyOn(fleet.hosts, "runPhase").mockImplementationOnce((...args) => {
      fleet.endJob("w1");
      fleet.wait(2);
      return runPhase(...args);
    });
    const { text } = await rollBack();
    expect(text).toContain("it has switched meanwhile, and claims nothing new");
    expect(fleet.drained).toEqual(["w1"]);
  });

  it("lets a trainer go back although another worker remembers a failure of that commit", async () => {
    const { fleet, project } = operator;
    const good = project.pin.commit;
    await deploy();
    await deploy(" --limit w1");
    fleet.resting.delete("w1");
    fleet.wait(5);
    const trial = await rollBack();
    await run(`${printed(trial, "To take back the voters' deploy")} --yes --write`);
    fleet.hosts.moreFacts = (name, { release }) =>
      name === "w3" ? { release: { ...release, failed: [{ digest: "x", commit: good }] } } : {};
    await run(`deploy ${good} --yes --limit w1`);
    fleet.endJob("w1");
    fleet.wait(10);
    expect(runs("w1")).toEqual([2]);
  });

  it("waits for a canary although a new rental has the commit, if the free worker is broken", async () => {
    const { fleet } = operator;
    fleet.breakHost("w3");
    fleet.resting.clear();
    fleet.wait(5);
    fleet.edit("w4", {});
    await deploy(" --wait-for-canary");
    expect([pinned(), ...runs("w4", "h2")]).toEqual([3, 3, 3]);
  });

  it("prints commands that refuse after the fix", async () => {
    const { fleet } = operator;
    await run("install h1");
    fleet.hosts.withoutSsh.add("w3");
    const ended = await rollBack();
    await deploy();
    fleet.hosts.withoutSsh.clear();
    const stale = [
      `${printed(ended, "once the login works again")} --yes --write`,
      printed(ended, "To roll back the leader h1"),
    ];
    for (const line of stale) {
      const { code, text } = await run(line);
      expect([code, text]).toEqual([2, expect.stringContaining("this command is out of date")]);
    }
    expect([pinned(), ...runs("h1", "h2", "w3")]).toEqual([3, 2, 3, 2]);
  });

  it("leaves a worker with a later trial alone when a printed command is run", async () => {
    const { fleet } = operator;
    for (const name of ["w1", "w2"]) fleet.hosts.withoutSsh.add(name);
    await deploy();
    fleet.hosts.withoutSsh.clear();
    await deploy();
    const finish = printed(await rollBack(), "To finish the rollback on w1, w2");
    await deploy(" --limit w1");
    expect((await run(`${finish} --yes`)).text).toContain("w1: left alone");
    expect(runs("h2", "w1", "w2")).toEqual([3, 5, 3]);
  });

  it("prints fleet up only once the stack's file agrees", async () => {
    const { fleet } = operator;
    fleet.hosts.withoutSsh.add("w1");
    await deploy();
    await deploy();
    fleet.hosts.withoutSsh.clear();
    const unpinned = await run("rollback --yes");
    expect(unpinned.text).not.toContain("npx fleet up");
    expect(printed(unpinned, "also to h1 \\(the leader\\), w1")).toMatch(
      /^deploy 3a{39} --limit h1,w1/,
    );
    expect((await rollBack()).text).toContain("also to h1, w1: npx fleet up");
  });

  it("shows a worker that is drained on withdrawn code as a problem", async () => {
    const { hosts } = operator.fleet;
    hosts.withoutSsh.add("w1");
    await deploy();
    hosts.withoutSsh.clear();
    await deploy();
    await rollBack();
    expect((await run("status")).text).toContain("w1: it runs withdrawn code");
  });

  it("says that the history ends after ten rows", async () => {
    const { releases } = operator.fleet.hosts.host("h2");
    const last = releases.deploys.at(-1)!;
    expect((await run("status --history")).text).not.toContain("keep only");
    for (let day = 10; day < 20; day++)
      releases.record({ ...last, id: `2020-01-${day}T00:00:00.000Z` });
    expect((await run("status --history")).text).toContain("Hosts keep only the last 10.");
  });

  it("lets each host on the pinned commit go back if neither a voter nor most hosts answer", async () => {
    for (const name of ["h1", "h2", "h3"]) operator.fleet.hosts.withoutSsh.add(name);
    const { text } = await rollBack();
    expect([pinned(), ...runs("w1", "w2", "w3")]).toEqual([2, 1, 1, 1]);
    expect(text).toContain("each host on the pinned commit returns to its own previous release");
  });
});

describe.each([
  ["whose only voter is a Mac", ["h1"]],
  ["without voters", []],
])("a stack %s", (_, voters) => {
  beforeEach(async () => {
    await install(voters);
    await deploy();
  });

  it("goes back to what most hosts have recorded, past a trial", async () => {
    await deploy(" --limit w1");
    await deploy();
    await rollBack();
    await rollBack();
    expect([pinned(), ...runs("h2", "w2", "w3")]).toEqual([2, 2, 2, 2]);
  });

  it("believes no single host", async () => {
    const { releases } = operator.fleet.hosts.host("h2");
    const last = releases.deploys.at(-1)!;
    releases.record({ ...last, revision: 1, from: { id: "", commit: "9".padEnd(40, "a") } });
    await rollBack();
    expect([pinned(), ...runs("h3", "w1")]).toEqual([1, 1, 1]);
  });
});

it("pins the commit before if the only voter is the Mac, and the deploy has seen only half of the hosts", async () => {
  await install(["h1"]);
  await deploy();
  await operator.project.run(["install", "h1"]);
  for (const name of ["w2", "w3"]) operator.fleet.hosts.withoutSsh.add(name);
  await deploy();
  await operator.project.run(["install", "h1"]);
  expect(runs("h1", "w1")).toEqual([3, 3]);
  await rollBack();
  expect([pinned(), ...runs("w1")]).toEqual([2, 2]);
});
