/** The whole program on simulated hosts: each preview is compared with the `up` that follows it. */

import { renderText } from "../../../../components/fleet/report/text";
import { FAULTS } from "../../../../lab/simulation/host";
import { isSoak } from "../../../e2e/soak";
import { courseOf, Dice, plannedStarts } from "../../../prediction";
import { commandsOf, SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";

withoutWaiting();

const FIRST_SEED = Number(process.env["SEED"] ?? 1);
const SEEDS = Number(process.env["CASES"] ?? (isSoak ? 300 : 4));
const STEPS = 4;
const HOSTS = ["h1", "h2", "h3", "h4", "h5"];

class Stack extends SimulatedStack {
  commit = 1;
  hasFailed = false;
  readonly retired = new Set<string>();
  readonly wasRetired = new Set<string>();

  constructor(voters: readonly string[]) {
    super(HOSTS, voters);
  }

  /** @returns the recap of the preview */
  async compare() {
    this.settings["source"] = sourceAt(this.commit);
    for (const name of HOSTS)
      this.edit(name, { status: this.retired.has(name) ? "retired" : "ready" });
    const preview = await this.preview();
    const up = await this.up();
    // Only an `up` can show that the cause of an earlier failure is gone, so the preview warns of it.
    const codes = preview.recap.conditions
      ?.map(({ code }) => code)
      .filter((one) => one !== "limited");
    const onlyWarns = this.hasFailed && String(codes) === "step-failed-before";
    this.hasFailed ||= up.recap.groups.some(({ kind }) => kind === "failed");
    expect({
      ...courseOf(preview.recap),
      ...(onlyWarns && { light: "green" }),
      starts: plannedStarts(preview.recap),
      commands: commandsOf(preview),
    }).toEqual({
      ...courseOf(up.recap),
      starts: this.hosts.started.sort(),
      commands: commandsOf(up),
    });
    return preview.recap;
  }
}

function disturb(stack: Stack, dice: Dice, step: number): void {
  stack.hosts.faults.clear();
  for (const host of HOSTS) if (dice.chance(0.25)) stack.hosts.faults.set(host, dice.pick(FAULTS));
  if (dice.chance(0.4)) stack.commit += 1;
  if (dice.chance(0.2)) stack.leader = dice.pick(stack.voters);
  if (dice.chance(0.25)) {
    const host = dice.pick(HOSTS.filter((one) => one !== stack.leader));
    const others = stack.voters.filter((one) => one !== host);
    stack.voters = stack.voters.includes(host) ? others : [...others, host];
  }
  // A retired host's certificate is revoked. It may return without a new one, unless it is to lead.
  if (stack.wasRetired.delete(stack.leader))
    stack.edit(stack.leader, { p2p_key_generation: step + 1 });
  stack.retired.clear();
  if (dice.chance(0.15)) stack.retired.add(dice.pick(HOSTS.filter((one) => one !== stack.leader)));
  for (const name of stack.retired) stack.wasRetired.add(name);
  const share = dice.pick([0, 1, "100%"]);
  stack.settings = {
    env: dice.chance(0.3) ? { STEP: step } : (stack.settings["env"] ?? {}),
    allowQuorumLoss: dice.chance(0.15),
    policy: { maxFailed: share, maxUnreachable: share },
    rollout: { drainSeconds: dice.pick([0, 1]), endJobs: dice.chance(0.15) },
    ...(dice.chance(0.15) ? { limit: `${dice.pick(HOSTS)},${dice.pick(HOSTS)}` } : {}),
  };
}

async function installed(voters: readonly string[]): Promise<Stack> {
  const stack = new Stack(voters);
  await stack.compare();
  expect(stack.hosts.started).toEqual(HOSTS);
  return stack;
}

describe("a preview", () => {
  const seeds = Array.from({ length: SEEDS }, (_, index) => FIRST_SEED + index);

  it.each(seeds)("predicts its up after random faults and changes, seed %d", async (seed) => {
    const dice = new Dice(seed);
    const stack = await installed(HOSTS.slice(0, dice.pick([1, 2, 3, 3, 3, 5])));
    for (let step = 1; step <= STEPS; step++) {
      disturb(stack, dice, step);
      await stack.compare();
    }
  });

  it("is red for a change that would restart the only voter", async () => {
    const stack = await installed(["h1"]);
    stack.settings = { env: { THREADS: 2 } };
    expect(courseOf(await stack.compare())).toMatchObject({ light: "red", waiting: ["h1 held"] });
  });

  it("is yellow for a change of voters whose limit leaves the leader out", async () => {
    const stack = await installed(["h1", "h2", "h3", "h4"]);
    stack.voters = ["h1", "h2", "h3"];
    stack.settings = { limit: "h2,h5" };
    expect((await stack.compare()).reasons).toEqual([
      "the change of voters is not finished: the leader has h1, h2, h3, h4",
    ]);
  });

  it("says why a host with a revoked certificate cannot take the lead", async () => {
    const stack = await installed(["h1", "h2", "h3"]);
    stack.retired.add("h2");
    await stack.compare();
    stack.retired.clear();
    stack.leader = "h2";
    await expect(stack.compare()).rejects.toThrow(
      "h2, which has role: coordinator, is refused (its certificate is revoked) (pull the latest inventory",
    );
  });

  it("counts a voter that up would start, and not one that is off", async () => {
    const stack = await installed(["h1", "h2", "h3"]);
    stack.hosts.faults.set("h2", "stopped").set("h3", "off");
    expect(renderText(await stack.compare(), 100)).toContain(
      "\nVoters: 2 of 3 are alive, and none may fail\n",
    );
  });

  it("defers the voters behind canaries whose training outlasts the wait", async () => {
    const stack = await installed(["h1", "h2", "h3"]);
    stack.hosts.faults.set("h4", "training").set("h5", "training");
    stack.commit += 1;
    stack.settings = { rollout: { drainSeconds: 1 } };
    expect(courseOf(await stack.compare())).toMatchObject({
      light: "yellow",
      waiting: HOSTS.map((host) => `${host} deferred`),
    });
  });

  it.each([
    [["gone"], "no effective voter"],
    [["h1", "gone"], "no quorum: 1 of 2 votes"],
  ])("is yellow with the voters %j", async (voters, reason) => {
    expect(await new Stack(voters).compare()).toMatchObject({ light: "yellow", reasons: [reason] });
  });
});
