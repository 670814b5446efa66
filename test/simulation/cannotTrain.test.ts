/** What runs and status say about a host whose daemon is healthy, and whose jobs would fail or crawl. */

import { type WorkAlerts } from "../../components/fleet/settings/features/monitoring";
import { workProblems } from "../../components/fleet/work/problems";
import { type Facts } from "../../components/host/facts";
import { cpuQuotaWarnings } from "../../components/host/notes/jobs";
import { SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const torch = { isChecked: true, problem: "torch 2.7.0 cannot use NumPy 2.2.6" };

let stack: SimulatedStack;
const reasons = async () => (await stack.up()).recap.reasons;

beforeEach(() => {
  stack = new SimulatedStack(["h1", "w1"], ["h1"]);
  stack.edit("w1", { gpu: "GH200" });
});

it("is yellow while the host should train, and restarts nothing", async () => {
  await stack.up();
  stack.hosts.moreFacts = () => ({ torch });
  const { recap, said } = await stack.up();
  expect([recap.light, recap.reasons, stack.hosts.started]).toEqual([
    "yellow",
    ["w1 cannot train"],
    [],
  ]);
  expect(said).toContain(torch.problem);
  stack.edit("w1", { training_enabled: false });
  expect(await reasons()).toEqual([]);
});

it("is yellow in the run that finds the fault", async () => {
  const runPhase = stack.hosts.runPhase.bind(stack.hosts);
  stack.hosts.runPhase = async (...args) => {
    const result = await runPhase(...args);
    return result.kind === "verdict"
      ? { ...result, verdict: { ...result.verdict, cannotTrain: true } }
      : result;
  };
  expect(await reasons()).toEqual(["w1 cannot train"]);
});

it.each([
  [true, ["w1 cannot train"]],
  [false, []],
])("counts a missing torch if the checkout needs it: %s", async (needsTorch, expected) => {
  await stack.up();
  stack.hosts.moreFacts = (_, { jobs }) => ({ jobs: { ...jobs, hasTorch: false, needsTorch } });
  expect(await reasons()).toEqual(expected);
});

it("is a problem of fleet status", () => {
  const host = (training: boolean) => ({ torch, work: { expected: { training } } }) as Facts;
  const facts = new Map(Object.entries({ h1: host(false), w1: host(true) }));
  expect(workProblems({ facts, queue: undefined, leader: undefined }, {} as WorkAlerts)).toEqual([
    { kind: "cannot-train", host: "w1", text: torch.problem },
  ]);
});

it("names only a CPU quota that is far below the cores", () => {
  const said = [13.6, 120, null].flatMap((cpuQuota) => cpuQuotaWarnings({ cores: 128, cpuQuota }));
  expect(said).toEqual([expect.stringContaining("CPU quota is 13.6 of the 128 cores")]);
});
