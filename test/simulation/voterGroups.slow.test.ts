/** An observer of the simulated daemons sees which of them are down together. */

import { setTimeout as sleep } from "node:timers/promises";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

const VOTERS = ["h1", "h2", "h3", "h4", "h5", "h6", "h7", "h8", "h9"];

let stack: SimulatedStack;

async function install(
  entries: Record<string, Record<string, unknown>> = { w1: {} },
): Promise<void> {
  stack = new SimulatedStack(VOTERS, VOTERS);
  stack.settings = { source: sourceAt(1) };
  for (const [name, entry] of Object.entries(entries)) stack.edit(name, entry);
  await stack.up();
  stack.settings["source"] = sourceAt(2);
}

/**
 * Runs `up`, and returns the hosts whose restarts have overlapped, such as `h2 h3 h4`. A restart lasts until the run
 * begins no further one.
 */
async function restarts(onRestart: (name: string) => unknown = () => {}): Promise<string[]> {
  const runPhase = stack.hosts.runPhase.bind(stack.hosts);
  const groups: string[][] = [];
  let ended: Promise<void> | undefined;
  const whenQuiet = async (): Promise<void> => {
    groups.push([]);
    for (let turn = 0; turn < 20; turn++) await sleep(1);
    ended = undefined;
  };
  stack.hosts.runPhase = async (connection, phase, stdin) => {
    if (phase === "activate") {
      const { node } = JSON.parse(stdin) as { node: string };
      ended ??= whenQuiet();
      groups.at(-1)?.push(node);
      await ended;
      onRestart(node);
    }
    return runPhase(connection, phase, stdin);
  };
  await stack.up();
  return groups.map((names) => names.sort().join(" "));
}

withoutWaiting();

it("restarts three of nine voters at a time, and the leader last and alone", async () => {
  await install();
  expect((await stack.preview()).recap.light).toBe("green");
  expect(await restarts()).toEqual(["w1", "h2 h3 h4", "h5 h6 h7", "h8 h9", "h1"]);
});

it("restarts one at a time with serial", async () => {
  await install();
  stack.settings["voterRestarts"] = "serial";
  expect(await restarts()).toEqual(["w1", ...VOTERS.slice(1), "h1"]);
});

it("counts again for each group", async () => {
  await install();
  const groups = await restarts((name) => name === "h4" && stack.hosts.faults.set("h9", "stopped"));
  expect(groups).toEqual(["w1", "h2 h3 h4", "h5 h6", "h7 h8", "h9", "h1"]);
});

it("restarts a silent voter alone, and does not count its vote", async () => {
  await install();
  stack.hosts.faults.set("h2", "silent");
  expect(await restarts()).toEqual(["w1", "h3 h4", "h5 h6", "h7 h8", "h9", "h2", "h1"]);
});

it("holds the later groups after a failure", async () => {
  await install();
  stack.hosts.faults.set("h3", "bad release");
  expect(await restarts()).toEqual(["w1", "h2 h3 h4"]);
  expect(stack.states()).toMatchObject({ h1: "held", h3: "failed", h5: "held" });
});

it("tries new settings on one voter first, if there is no worker", async () => {
  await install({});
  Object.assign(stack.settings, { source: sourceAt(1), env: { A: "1" } });
  expect(await restarts()).toEqual(["h2", "h3 h4 h5", "h6 h7 h8", "h9", "h1"]);
});

it.each([
  ["h2", "h3"],
  ["h2", "w2"],
  ["w2", "w3"],
])("never restarts a node's relays %s and %s together", async (one, other) => {
  const relay = { relay_capable: true };
  await install({ w1: { nat_blocked: true }, [one]: relay, [other]: relay });
  const groups = await restarts();
  expect(groups.filter((group) => group.includes(one) || group.includes(other))).toHaveLength(2);
  expect(groups).toHaveLength(5);
});

it.each<[string, () => unknown]>([
  ["the leader moves", () => (stack.leader = "h2")],
  ["the voters change", () => (stack.voters = VOTERS.slice(0, 8))],
])("restarts one at a time while %s", async (_, change) => {
  await install();
  change();
  expect((await restarts()).sort()).toEqual([...VOTERS, "w1"]);
});
