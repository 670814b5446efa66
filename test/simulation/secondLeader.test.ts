/** A commit that passes the canary, and then makes another host a second leader. */

import { stepsAfter } from "../../cli/deploy/advice";
import { type Deployment } from "../../cli/deploy/deployment";
import { type Facts } from "../../components/host/facts";
import { recapOf } from "../components/fleet/plan/screens";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

const VOTERS = ["h1", "h2", "h3", "h4", "h5"];
const TRAINERS = ["w2", "w3"];
const [OLD, NEW] = [sourceAt(1).commit, sourceAt(2).commit];

let stack: SimulatedStack;

const updated = () => stack.hosts.all().flatMap(({ name, commit }) => (commit === NEW ? name : []));
const stateOfCode = () => stack.outputs.verdicts?.code.find(({ commit }) => commit === NEW)?.state;

/** Makes a host lead while the condition holds, which by default is that it runs the new commit. */
function leads(host: string, when = () => updated().includes(host), uptimeSeconds = 5): void {
  stack.hosts.moreFacts = (name, { health }): Partial<Facts> =>
    name === host && health && when()
      ? { health: { ...health, role: "leader", leaderId: host, uptimeSeconds } }
      : {};
}

function endJobs(): void {
  for (const name of TRAINERS) stack.hosts.faults.delete(name);
  for (const host of stack.hosts.all()) host.lookAtPendingSwitch();
}

beforeEach(async () => {
  stack = new SimulatedStack([...VOTERS, "w1", ...TRAINERS], VOTERS);
  stack.settings = { source: sourceAt(1) };
  await stack.up();
  stack.settings["source"] = sourceAt(2);
  for (const name of TRAINERS) stack.hosts.faults.set(name, "training");
});

it("begins no further host, arms nobody, and makes the code untried", async () => {
  leads("h2");
  const { recap, said } = await stack.up();
  endJobs();
  expect([recap.light, updated(), stateOfCode()]).toEqual(["red", ["h2", "w1"], "untried"]);
  expect(recap.next?.command).toMatch(/^npx fleet rollback --for \S+Z --stack test$/);
  expect(said).toContain("with the new code, h2 has made itself a second leader");
  expect(said).not.toMatch(/pulumi up|--wait-for-jobs|WAIT_FOR_JOBS/);
});

it("stops later runs and their previews too, while the split lasts", async () => {
  leads("h2");
  await stack.up();
  stack.hosts.faults.delete("w2");
  expect((await recapOf(stack, "preview")).light).toBe("red");
  const { recap } = await stack.up();
  endJobs();
  expect([recap.next?.command, updated()]).toEqual([
    expect.stringMatching(/^npx fleet rollback --for \S+Z --stack test$/),
    ["h2", "w1"],
  ]);
  stack.settings["source"] = sourceAt(3);
  leads("h2", () => stack.hosts.host("h2").commit === NEW);
  expect((await stack.up()).recap.light).toBe("green");
});

it("is found although one probe of the leader has failed", async () => {
  let misses = 0;
  leads("h2");
  const probe = stack.hosts.probe.bind(stack.hosts);
  stack.hosts.probe = (targets) => {
    const isMissed = updated().includes("h2") && misses++ === 0;
    if (isMissed) stack.hosts.withoutSsh.add("h1");
    return probe(targets).finally(() => stack.hosts.withoutSsh.clear());
  };
  await stack.up();
  endJobs();
  expect([misses > 1, stateOfCode()]).toEqual([true, "untried"]);
  expect(updated().filter((name) => TRAINERS.includes(name))).toEqual([]);
});

it("is found at the end, after the leader's own restart", async () => {
  leads("h2", () => updated().includes("h1"));
  await stack.up();
  endJobs();
  expect([updated(), stateOfCode()]).toEqual([[...VOTERS, "w1"], "untried"]);
});

it("makes the way back the only step after a deploy", async () => {
  leads("h2");
  const result = await recapOf(stack, "up");
  const deployment = { target: { commit: NEW, name: null }, pinned: OLD };
  expect(stepsAfter(deployment as Deployment, { pin: "new", result })).toMatchObject([
    {
      advice: expect.stringMatching(/^The release splits the fleet. To go back/),
      command: expect.stringMatching(/^npx fleet rollback/),
    },
  ]);
});

it("ends the wait of a run for the trainers", async () => {
  leads("h2", () => updated().includes("h5"));
  const runPhase = stack.hosts.runPhase.bind(stack.hosts);
  // The callback may run during the next test, which has another stack.
  const { faults } = stack.hosts;
  stack.hosts.runPhase = (...request) => {
    if (updated().includes("h5")) setImmediate(() => faults.clear());
    return runPhase(...request);
  };
  await stack.up({ P2P_WAIT_FOR_JOBS: "true" });
  expect(updated().filter((name) => TRAINERS.includes(name))).toEqual([]);
});

it.each<[string, () => void]>([
  ["a second leader that was there before", () => leads("h2", () => true)],
  [
    "an election while the leader is dead",
    () =>
      leads("h2", () => {
        if (updated().includes("w1")) stack.hosts.faults.set("h1", "off");
        return updated().includes("h2");
      }),
  ],
  [
    "an election during a long restart of the leader",
    () => leads("h2", () => updated().includes("h1"), 300),
  ],
])("takes %s for no evidence", async (_, arrange) => {
  arrange();
  const { recap } = await stack.up();
  expect(recap.conditions?.map(({ code }) => code)).not.toContain("splits-fleet");
  expect(stateOfCode()).toBe("proven");
  for (const name of TRAINERS) expect(stack.hosts.host(name).pending.isDrained).toBe(true);
});

it("does not look if the checks are skipped", async () => {
  leads("h2");
  await stack.up({ P2P_SKIP_CHECKS: "true" });
  expect(updated()).toEqual([...VOTERS, "w1"]);
});
