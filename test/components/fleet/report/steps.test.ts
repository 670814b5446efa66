/** How the recap of a run ends. test/simulation/follow/ takes such steps, and checks that they work. */

import { type Recap } from "../../../../components/fleet/report/report";
import { type Caller } from "../../../../components/fleet/report/steps";
import { renderText } from "../../../../components/fleet/report/text";
import { SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";

withoutWaiting();

const HOSTS = ["h1", "h2", "h3", "w1", "w2", "w3"];

async function running(settings: Record<string, unknown> = {}): Promise<SimulatedStack> {
  const stack = new SimulatedStack(HOSTS);
  stack.settings = {
    source: sourceAt(1),
    paths: { enabled: true },
    ...settings,
  };
  await stack.up();
  return stack;
}

/** Returns the text of each step, on one line. */
function stepsIn(recap: Recap, caller: Caller = { by: "fleet" }): string[] {
  const [, block = ""] = renderText(recap, 1000, caller).split("\nNext:\n");
  return block
    .split(/^ +\d\. /m)
    .slice(1)
    .map((step) => step.replace(/\s+/g, " ").trim());
}

it("has no step for a healthy fleet", async () => {
  const { recap, outputs } = await (await running()).up();
  expect(renderText(recap, 100) + outputs.report).not.toContain("Next:");
});

it("gives a hold's own remedy, once for all hosts that have it", async () => {
  const stack = new SimulatedStack(["h1", "h2", "h3"]);
  const text = "/srv/r is not empty and not a checkout; move it away, or remove p2p:source";
  stack.hosts.moreFacts = () => ({ refusals: [{ step: "source", text }] });
  const { recap } = await stack.up();
  expect(renderText(recap, 1000)).toMatch(/^Fleet: red \([^)]*3 of 3 voters are held\)\n/);
  expect(stepsIn(recap)).toEqual([
    `Fix h1: ${text}. Do the same on the other hosts that are listed above. Then run: npx fleet up --stack test`,
  ]);
  expect(recap.retry).toBe("*");
});

it("puts the leader's successor before a dead rental, and a failed host between them", async () => {
  const stack = await running();
  stack.settings["env"] = { STEP: "2" };
  stack.hosts.faults.set("w3", "off").set("h1", "off").set("w2", "full disk");
  expect(stepsIn((await stack.up()).recap).map((step) => /\b[hw]\d\b/.exec(step)?.[0])).toEqual([
    "h2",
    "w2",
    "w3",
  ]);
});

it("types a further run as its reader has typed this one", async () => {
  const stack = await running();
  stack.hosts.faults.set("w2", "off");
  const { recap, outputs } = await stack.up();
  expect(stepsIn(recap)[1]).toMatch(/: npx fleet up --stack test --limit w2$/);
  expect(stepsIn(recap, { by: "pulumi" })[1]).toMatch(/: P2P_LIMIT=w2 pulumi up --stack test$/);
  expect(stepsIn(recap, { by: "lab", id: "x" })[1]).toMatch(
    /: npx fleet lab up --id x --limit w2$/,
  );
  expect(outputs.report).toMatch(/\*\*Next:\*\*\n\n1\. [^]*P2P_LIMIT=w2 pulumi up --stack test\n/);
});

it("repeats an override only for hosts that the run was meant for", async () => {
  const stack = await running();
  stack.hosts.faults.set("w2", "off");
  const said = async (limit: string) =>
    (await stack.up({ P2P_END_JOBS: "true", P2P_LIMIT: limit })).said;
  expect(await said("w1")).toContain("on w2: P2P_LIMIT=w2 pulumi up");
  expect(await said("w*")).toContain("on w2: P2P_END_JOBS=true P2P_LIMIT=w2 pulumi up");
});

it("asks only for a fix after a canary has rejected the commit, and for no retry of a dead rental", async () => {
  const stack = await running();
  stack.settings["source"] = sourceAt(2);
  stack.hosts.idleCommits.add(sourceAt(2).commit);
  stack.hosts.faults.set("w3", "off");
  const { recap, said } = await stack.up();
  const [first, second, ...others] = stepsIn(recap);
  expect(first).toMatch(
    /^Commit aaaaaaa failed on w\d\. Fix or revert it, .*: npx fleet up --stack test$/,
  );
  expect([second, others]).toEqual([expect.stringContaining("w3"), []]);
  expect(second).not.toContain("fleet up");
  expect(said).not.toContain("comparison");
});

describe("a worker that trains", () => {
  it("gets no step if it switches by itself, and is not called caught up afterwards", async () => {
    const stack = await running({ busyWorkers: "drain" });
    stack.settings["source"] = sourceAt(2);
    stack.hosts.faults.set("w1", "training");
    const { recap, said } = await stack.up();
    expect(said).toContain("w1: claims nothing new, and switches by itself");
    expect([stepsIn(recap), /END_JOBS|end-jobs/.test(renderText(recap, 1000))]).toEqual([
      [],
      false,
    ]);

    stack.hosts.faults.delete("w1");
    stack.hosts.host("w1").lookAtPendingSwitch();
    const after = (await stack.up()).recap;
    expect(after.paid).toMatchObject([{ hosts: ["w1"], byItself: true }]);
    expect(renderText(after, 100)).not.toContain("Caught up");
  });

  it("is waited for, in one step, if all of them train", async () => {
    const stack = await running({ busyWorkers: "drain" });
    stack.settings["source"] = sourceAt(2);
    for (const name of ["w1", "w2", "w3"]) stack.hosts.faults.set(name, "training");
    expect(stepsIn((await stack.up()).recap)).toEqual([
      expect.stringMatching(
        /^Wait for the jobs on w1, w2, w3 .*: npx fleet up --stack test --wait-for-jobs$/,
      ),
    ]);
  });
});

it("always says that repair is suspended, however many steps are more urgent", async () => {
  const stack = await running({ repair: "on" });
  stack.settings["env"] = { STEP: "2" };
  stack.hosts.faults.set("w3", "off").set("h1", "off").set("w2", "full disk");
  const limited = stepsIn((await stack.up({ P2P_LIMIT: "w*" })).recap);
  expect(limited).toHaveLength(4);
  expect(limited[3]).toBe(
    "Automatic repair and failover are suspended until a run on all hosts: npx fleet up --stack test 1 less urgent step is not shown.",
  );
  stack.hosts.faults.clear();
  expect(stepsIn((await stack.up()).recap)).toEqual([]);
});
