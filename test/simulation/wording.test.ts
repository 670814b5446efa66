/** Decisions read the kind of a drift or of a host's reason, and never its text. */

import type * as drift from "../../components/host/drift";
import type * as action from "../../hosts/plan/action";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

let mockReword = (text: string): string => text;

jest.mock("../../components/host/drift", () => {
  const real = jest.requireActual<typeof drift>("../../components/host/drift");
  const reworded = Object.entries(real).map(([name, make]) => [
    name,
    (...given: unknown[]) => {
      const { what, want, is, ...rest } = Reflect.apply(make, undefined, given) as drift.Drift;
      return { ...rest, what: mockReword(what), want: mockReword(want), is: mockReword(is) };
    },
  ]);
  return Object.fromEntries(reworded);
});

jest.mock("../../hosts/plan/action", () => {
  const real = jest.requireActual<typeof action>("../../hosts/plan/action");
  const decideAction: typeof real.decideAction = (...given) => {
    const decision = real.decideAction(...given);
    return { ...decision, reason: mockReword(decision.reason) };
  };
  return { ...real, decideAction };
});

withoutWaiting();

const VOTERS = ["h1", "h2", "h3"];

/** Lives through some ordinary changes, and returns what was done and summarized, and apart from that what was said. */
async function decisionsOfADay() {
  const stack = new SimulatedStack([...VOTERS, "w1", "w2", "w3", "w4"], VOTERS);
  const { hosts } = stack;
  const [decisions, texts]: [unknown[], string[]] = [[], []];
  const runPhase = hosts.runPhase.bind(hosts);
  let commands: string[] = [];
  hosts.runPhase = (connection, phase, stdin) => {
    commands.push(`${connection.host} ${phase}`);
    return runPhase(connection, phase, stdin);
  };
  const steps = [
    () => {
      stack.settings = { source: sourceAt(1) };
    },
    () => hosts.faults.set("w1", "stopped"),
    () => {
      hosts.faults.set("w2", "training");
      stack.settings["source"] = sourceAt(2);
    },
    () => (stack.settings["secretEnv"] = { TOKEN: "a".repeat(20) }),
    () => delete stack.settings["secretEnv"],
    () => stack.edit("w3", { status: "terminated" }),
    () => stack.edit("w4", { status: "retired" }),
  ];
  for (const step of steps) {
    step();
    for (const run of ["preview", "up"] as const) {
      commands = [];
      const { recap, said } = await stack[run]();
      const outcomes = recap.groups.flatMap(({ kind, summary, hosts: names }) =>
        names.map((name) => [name, kind, ["planned", "changed"].includes(kind) && summary].join()),
      );
      decisions.push([run, recap.light, outcomes.sort(), commands.sort()]);
      texts.push(said);
    }
    decisions.push(Object.keys(stack.outputs.leftNumbers ?? {}));
  }
  return { decisions, text: texts.join() };
}

it("decides the same when all wording has changed", async () => {
  const before = await decisionsOfADay();
  mockReword = (text) => `x${Buffer.from(text).toString("hex")}`;
  const after = await decisionsOfADay();
  expect(after.decisions).toEqual(before.decisions);
  expect([before.text, after.text].map((text) => text.includes("status: terminated"))).toEqual([
    true,
    false,
  ]);
});
