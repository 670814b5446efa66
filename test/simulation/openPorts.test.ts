/** What runs do about a training loop that listens on all addresses. */

import { type Answer, judgeAnswers } from "../../lab/rehearsal/strangers";
import { NO_FORWARDERS, SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const OPEN = [
  { address: "0.0.0.0", port: 8766 },
  { address: "127.83.139.29", port: 8771 },
  { address: "::", port: 8790 },
];

let stack: SimulatedStack;

async function deployed(settings: Record<string, unknown>): Promise<void> {
  stack = new SimulatedStack(["h1", "h2", "h3"]);
  stack.settings = settings;
  await stack.up();
  stack.hosts.moreFacts = (name, { listening }) =>
    name === "h1" ? { listening: [...listening, ...OPEN] } : {};
}

it("is yellow, names the ports, and restarts nothing", async () => {
  await deployed({});
  const { recap } = await stack.up();
  expect([recap.light, recap.reasons, stack.hosts.started]).toEqual([
    "yellow",
    ["h1: ports 8766, 8790 listen on all addresses, without a login"],
    [],
  ]);
  expect(recap.steps?.[0]?.advice).toContain("End the program");
});

it("is not yellow without forwarders, where the nodes use these ports", async () => {
  await deployed(NO_FORWARDERS);
  expect((await stack.up()).recap.conditions ?? []).not.toContainEqual(
    expect.objectContaining({ code: "open-ports" }),
  );
});

it("is not yellow in the run that restarts our loop, but in the next one", async () => {
  await deployed({ ringrift: true });
  stack.settings["services"] = { "training-loop": { env: { A: "1" } } };
  const lights = [(await stack.up()).recap.light, (await stack.up()).recap.light];
  expect(lights).toEqual(["green", "yellow"]);
});

it.each<[number, Answer["result"], string, string]>([
  [9000, "leaks", "failed", "port 9000 of h1 (10.77.0.11) gives out .env.local"],
  [8790, "answers", "failed", "port 8790 of h1 (10.77.0.11) asks for no certificate"],
  [8766, "closed", "ok", "of the ports 22, 8766, only 22 answer, and none gives out a file"],
])("a rehearsal judges port %d that %s", (port, result, state, text) => {
  const ssh: Answer = { host: "h1", address: "fd77::11", port: 22, result: "answers" };
  expect(judgeAnswers([ssh, { ...ssh, address: "10.77.0.11", port, result }])).toEqual({
    state,
    text,
  });
});
