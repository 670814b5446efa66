/** The voters restart one after the other, so every round trip between two of them makes the whole rollout longer. */

import { setTimeout as sleep } from "node:timers/promises";
import { SimulatedStack, sourceAt } from "./stack";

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

describe("the hosts that restart in a row", () => {
  /** Ships a commit, and returns the commands as they begin. `prepare` on w1, the canary, ends when `isDone`. */
  async function ship(isDone: (commands: readonly string[]) => boolean): Promise<string[]> {
    const stack = new SimulatedStack([...VOTERS, "w1", "w2"], VOTERS);
    stack.settings["source"] = sourceAt(1);
    await stack.up();
    stack.settings["source"] = sourceAt(2);
    const { hosts } = stack;
    const [probe, runPhase] = [hosts.probe.bind(hosts), hosts.runPhase.bind(hosts)];
    const commands: string[] = [];
    jest.spyOn(hosts, "probe").mockImplementation(async (targets, ...rest) => {
      // Only a voter's check of the quorum has to wait for the last voter.
      if (targets.some(({ name }) => name === "h5")) await sleep(50);
      return probe(targets, ...rest);
    });
    jest.spyOn(hosts, "runPhase").mockImplementation(async (connection, phase, stdin) => {
      const command = `${phase} ${(JSON.parse(stdin) as { node: string }).node}`;
      if (phase === "prepare" || phase === "activate") commands.push(command);
      if (command === "prepare w1")
        do await sleep(50);
        while (!isDone(commands));
      return runPhase(connection, phase, stdin);
    });
    expect((await stack.up()).recap.light).toBe("green");
    return commands;
  }

  it("get their commands before the others", async () => {
    const commands = await ship(() => true);
    expect(commands.slice(0, 2)).toEqual(["prepare w1", "activate w1"]);
    expect(commands.filter((one) => one.startsWith("activate"))[1]).toBe("activate h2");
  });

  it("do not keep the others from being prepared during a long download", async () => {
    const commands = await ship((begun) => begun.includes("prepare w2"));
    expect(commands.indexOf("prepare w2")).toBeLessThan(commands.indexOf("activate w1"));
  });
});
