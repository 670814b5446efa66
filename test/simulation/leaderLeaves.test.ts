/** The entry of the leader h1 is deleted, retired or renamed. */

import { SimulatedStack, withoutWaiting } from "./stack";

/** Says what happens while a run waits. */
let mockMeanwhile: () => void;

jest.mock("node:timers/promises", () => ({
  ...jest.requireActual<object>("node:timers/promises"),
  setTimeout(milliseconds: number) {
    if (milliseconds >= 10_000) mockMeanwhile();
    return Promise.resolve();
  },
}));

withoutWaiting();

let stack: SimulatedStack;
/** The paths on which the other forwarders reach h1. */
let paths: string[];

beforeEach(async () => {
  [paths, mockMeanwhile] = [["direct"], () => undefined];
  stack = new SimulatedStack(["h1", "h2", "h3", "h4"]);
  await stack.up();
  stack.hosts.moreFacts = (_, facts) => {
    const h1 = { active: "direct", up: [...paths], down: {}, daemon: "up" };
    return { paths: facts.paths && { ...facts.paths, watched: { h1 } } };
  };
});

function nameSuccessor(): void {
  [stack.leader, stack.voters] = ["h2", ["h2", "h3", "h4"]];
}

describe("a deleted leader", () => {
  beforeEach(() => void delete stack.entries["h1"]);

  it("gives way to its successor although it has died only a moment ago", async () => {
    nameSuccessor();
    stack.hosts.faults.set("h1", "off");
    mockMeanwhile = () => (paths = []);
    const { recap, outputs } = await stack.up();
    expect(recap.leader?.leaders).toEqual(["h2"]);
    expect(outputs.identity?.nodes).not.toHaveProperty("h1");
  });

  it("is kept while a forwarder reaches it, although no login works", async () => {
    nameSuccessor();
    stack.hosts.withoutSsh.add("h1");
    await expect(stack.up()).rejects.toThrow("h1 would lose the lead");
  });

  it("passes a preview that asks no host, but only with a successor, and no such update", async () => {
    stack.settings["probe"] = "off";
    await expect(stack.preview()).rejects.toThrow("h1 would lose the lead");
    nameSuccessor();
    expect((await stack.preview()).recap.leader?.planned).toBe("h2");
    await expect(stack.up()).rejects.toThrow("h1 would lose the lead");
  });
});

it("counts a dead leader that is retired as no worker", async () => {
  nameSuccessor();
  paths = [];
  stack.hosts.faults.set("h1", "off");
  stack.edit("h1", { status: "retired" });
  for (const { recap } of [await stack.up(), await stack.up()]) {
    expect([recap.light, recap.leader?.leaders]).toEqual(["yellow", ["h2"]]);
    expect(recap.reasons.join()).not.toContain("worker");
  }
});

it("refuses to rename the leader, and lists steps that begin with its move", async () => {
  const { h1 = {}, ...others } = stack.entries;
  const { moreFacts } = stack.hosts;
  const installation = { nodes: ["h1"], machine: "m1", checkout: null };
  stack.hosts.moreFacts = (name, facts) => ({
    ...moreFacts(name, facts),
    ...(name === "hub" && { installation }),
  });
  [stack.entries, stack.leader, stack.voters] = [
    { hub: h1, ...others },
    "hub",
    ["hub", "h2", "h3"],
  ];
  const { said } = await stack.up();
  expect(stack.hosts.started).toEqual([]);
  expect(said).toMatch(/1\. give hub its name h1 back.*2\. .*fleet leader h2 --write.*3\. rename/);
  expect(said).toMatch(/Next: 1\. To rename the leader/);
  expect(said).not.toMatch(/safe steps|is renamed to|Repeat the run/);
});
