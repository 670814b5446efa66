/** The voters restart one after the other, so every round trip between two of them makes the whole rollout longer. */

import { setTimeout as sleep } from "node:timers/promises";
import { SimulatedStack } from "./stack";

// No answer becomes too old while the clock stands still.
beforeEach(() => void jest.spyOn(performance, "now").mockReturnValue(0));
afterEach(() => void jest.restoreAllMocks());

const VOTERS = ["h1", "h2", "h3", "h4", "h5"];

/** Restarts every daemon, and returns the probes of daemons and the restarts in their order. */
async function restartAll(): Promise<string[]> {
  const stack = new SimulatedStack([...VOTERS, "w1", "w2"], VOTERS);
  await stack.up();
  stack.settings["env"] = { EDITED: "1" };
  const { hosts } = stack;
  const events: string[] = [];
  const probe = hosts.probe.bind(hosts);
  const runPhase = hosts.runPhase.bind(hosts);
  jest.spyOn(hosts, "probe").mockImplementation(async (targets, ...rest) => {
    events.push(...targets.flatMap(({ name, request }) => (request.daemonOnly ? name : [])));
    await sleep(5);
    return probe(targets, ...rest);
  });
  jest.spyOn(hosts, "runPhase").mockImplementation((connection, phase, stdin) => {
    const { node } = JSON.parse(stdin) as { node: string };
    if (phase === "activate" && VOTERS.includes(node)) events.push("restart");
    return runPhase(connection, phase, stdin);
  });
  expect((await stack.up()).recap.light).toBe("green");
  return events;
}

it("asks every voter once between two voters' restarts", async () => {
  const between = (await restartAll()).join(" ").split(" restart ").slice(1, -1);
  const asked = between.map((names) => names.split(" ").filter((name) => VOTERS.includes(name)));
  expect(asked.map((names) => names.sort())).toEqual([VOTERS, VOTERS, VOTERS, VOTERS]);
});
