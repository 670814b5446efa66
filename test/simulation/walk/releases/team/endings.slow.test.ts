/** How `deploy`, `rollback` and `install` end, and that their first step works. */

import "./standIns";
import type * as prompts from "../../../../../cli/shared/terminal/confirm";
import { withoutWaiting } from "../../../stack";
import { simulateDate } from "../../search";
import { Operator } from "./operator";
import { stepsIn } from "./screen";

withoutWaiting();

let operator: Operator;

async function run(line: string) {
  const { code, text } = await operator.project.run(line.split(" "));
  if (process.env["WALK_LOG"]) process.stderr.write(`\n== fleet ${line}: ${code}\n${text}`);
  operator.fleet.wait(1);
  return { code, text: text.replace(/\s+/g, " "), steps: stepsIn(text) };
}
const runs = (...hosts: string[]) =>
  hosts.map((one) => parseInt(operator.fleet.commitOn(one) ?? ""));
const pin = (commit: string) => (operator.project.pin = { ...operator.project.pin, commit });
const typed = (command = "") => command.replace("npx fleet ", "");

function rest(...names: string[]): void {
  for (const name of names) operator.fleet.resting.add(name);
  for (const name of names) operator.fleet.endJob(name);
}

/** Ships a new commit to every host. Afterwards, w1 and w2 train with it. */
async function ship(): Promise<void> {
  rest("w3");
  await run(`deploy ${operator.fleet.push("good")} --yes`);
  await run("install h1");
  for (const name of ["w1", "w2"]) operator.fleet.endJob(name);
  operator.fleet.wait(10);
}

function answer(yes: boolean): jest.SpyInstance {
  const module = jest.requireMock<typeof prompts>("../../../../../cli/shared/terminal/confirm");
  jest.spyOn(module, "canAsk").mockReturnValue(true);
  return jest.spyOn(module, "confirm").mockResolvedValue(yes);
}

beforeEach(async () => {
  simulateDate();
  operator = new Operator();
  await operator.install();
});
afterEach(() => {
  operator.project.remove();
  jest.useRealTimers();
});

describe("a rollback", () => {
  beforeEach(ship);

  it("puts the leader before the pin and a dead rental, and asks nothing for the trainers", async () => {
    operator.fleet.hosts.faults.set("w3", "off");
    const { text, steps } = await run("rollback --yes --write");
    expect(text).toMatch(
      /The rollback to commit 1aaaaaa is finished on 2 of 6 hosts, but not on h1 \(the leader\), w3\. w1, w2 follow by themselves after their jobs\. HOST RESULT.* h2, h3 done .* w1, w2 deferred .*goes back by itself/,
    );
    expect(steps).toMatchObject([
      {
        advice: expect.stringContaining("the leader h1"),
        command: expect.stringMatching(/^npx fleet install h1 --rollback/),
      },
      { advice: expect.stringMatching(/^Commit and push Pulumi.\w+.yaml/) },
      { advice: expect.stringMatching(/^Check whether w3 has stopped/) },
      { command: expect.stringMatching(/^npx fleet rollback --limit w3 --for /) },
    ]);
    expect(JSON.stringify(steps)).not.toMatch(/w1|w2/);
    const back = await run(typed(steps[0]?.command));
    expect([back.code, ...runs("h1")]).toEqual([0, 1]);
    expect(back.text).toMatch(/h1 was rolled back from commit 2aaaaaa to 1aaaaaa\. Next: .*push/);
  });

  it("says that the time after --for is the rollback's", async () => {
    const { text } = await run("rollback --yes");
    expect(text).toMatch(/Note: The time after --for is that of this rollback\..* Next: .* --for /);
  });

  it("keeps the entries of its advice in JSON", async () => {
    operator.fleet.hosts.faults.set("w3", "off");
    const { text } = await operator.project.run(["rollback", "--yes", "--json"]);
    const { advice, hosts } = JSON.parse(text.slice(0, text.lastIndexOf("\n}") + 2)) as {
      advice: string[];
      hosts: object[];
    };
    expect(advice).toEqual([
      expect.stringMatching(/^To roll back h1: npx fleet install h1 --rollback --for \S+$/),
      expect.stringMatching(/^A switch may still be pending on w3/),
      "The stack's settings do not agree with this rollback yet:",
      `  pulumi config set --path p2p:source.commit ${"1".padEnd(40, "a")}`,
      expect.stringMatching(/^`fleet preview` shows/),
      expect.stringMatching(/^To try again later on w3: npx fleet rollback --for \S+$/),
    ]);
    expect(JSON.stringify(hosts)).not.toMatch(/cause|jobsText|wasTried/);
  });

  it("tells a checkout that has not pulled to pull, and not that its pin agrees", async () => {
    pin(operator.fleet.commits.all[0] ?? "");
    const { text, steps } = await run("rollback --yes");
    expect(text).not.toContain("agree");
    expect(steps[1]).toMatchObject({
      advice: expect.stringMatching(/may be out of date\. Pull\./),
      command: expect.stringMatching(/^pulumi config set --path p2p:source.commit 1a{39}$/),
    });
  });

  it("offers the whole fleet's rollback, and not the pin, after that of one named worker", async () => {
    const { steps } = await run("rollback w3 --yes");
    expect(steps).toMatchObject([{ advice: expect.stringMatching(/^The other hosts keep/) }]);
    expect(steps[0]?.advice).toContain("the next up does not bring it back here");
    await run("up --yes --skip-preview");
    expect(runs("h2", "w3")).toEqual([2, 1]);
    await run(`${typed(steps[0]?.command)} --yes --write`);
    expect(runs("h2", "h3", "w3")).toEqual([1, 1, 1]);
  });

  it("always shows the pin and suspended repair", async () => {
    const { fleet, project } = operator;
    fleet.settings["repair"] = "on";
    project.pin = { ...project.pin };
    fleet.hosts.faults.set("h2", "training");
    fleet.hosts.faults.set("w3", "off");
    fleet.breakHost("w2");
    // By themselves, simulated hosts keep no records of repair.
    fleet.hosts.handlers.unshift((_, { command }) =>
      command.includes("rollback.json") ? "notes-done" : undefined,
    );
    const { text, steps } = await run("rollback --yes --write");
    const advice = steps.map((one) => one.advice).join("\n");
    expect(advice).toMatch(/^Commit and push/m);
    expect(advice).toMatch(/^Automatic repair and failover are suspended/m);
    expect(text).toMatch(/\d less urgent steps? (is|are) not shown/);
  });

  it("does not call repair suspended if the pause was not recorded", async () => {
    const { fleet, project } = operator;
    fleet.settings["repair"] = "on";
    project.pin = { ...project.pin };
    const { text, steps } = await run("rollback --yes --write");
    expect(text).toContain("goes on without the pause");
    expect(text).not.toContain("are suspended");
    expect(steps.at(-1)).toMatchObject({
      advice: expect.stringContaining("could not be paused"),
      command: "npx fleet up",
    });
  });

  it("advises no retry where the old code has failed", async () => {
    const { fleet } = operator;
    fleet.qualities.set(fleet.commits.all[0] ?? "", "crashing");
    const { steps } = await run("rollback --yes --write --limit h2,w3");
    expect(steps[0]?.command).toMatch(/^npx fleet logs (h2|w3)$/);
    expect(JSON.stringify(steps)).not.toContain("try again");
  });

  it("keeps its row in the history after a revert", async () => {
    const { fleet } = operator;
    await run("rollback --yes --write");
    const revert = fleet.push("good");
    fleet.commits.revert(revert, fleet.commits.all[0] ?? "");
    await run(`deploy ${revert} --yes`);
    expect((await run("status --history")).text).toMatch(
      /rollback 2aaaaaa 1aaaaaa code .*commit 3aaaaaa has brought the same code/,
    );
  });
});

describe("a deploy", () => {
  it("says that it has changed nothing before the push", async () => {
    await ship();
    await run("up --yes --skip-preview");
    const { code, text, steps } = await run("deploy --yes");
    expect([code, steps]).toEqual([0, []]);
    expect(text).toContain("No new code was deployed: main (2aaaaaa) was on all 6 hosts already.");
  });

  it("has one command for the leader, and none for a trainer that switches by itself", async () => {
    rest("w3");
    const { text, steps } = await run(`deploy ${operator.fleet.push("good")} --yes`);
    const ending = text.slice(text.indexOf("Deployed"));
    expect(ending.match(/npx fleet .*?(?= \d\. |$)/g)).toEqual([
      expect.stringMatching(/^npx fleet install h1 --folder \w+$/),
    ]);
    expect(ending).not.toMatch(/a later up|end-jobs/);
    expect(steps.map(({ advice }) => advice)).toEqual([
      expect.stringMatching(/^To install the leader h1/),
      expect.stringMatching(/^Commit and push/),
    ]);
  });

  it("does not advise the Mac's installation while no canary is free", async () => {
    const { text, steps } = await run(`deploy ${operator.fleet.push("good")} --yes`);
    expect(text).not.toContain("fleet install");
    await run(typed(steps[0]?.command));
    expect(runs("h2", "w1")).toEqual([2, 2]);
  });

  it("prints a wait that still works after a colleague has deployed during the first", async () => {
    const { fleet } = operator;
    const [theirs, ours] = [fleet.push("good"), fleet.push("good")];
    const confirm = answer(true).mockImplementationOnce(async () => {
      const { env } = process;
      process.env = { ...env, FLEET_SHOWN_INPUTS: "" };
      rest("w3");
      fleet.pinned = theirs;
      await fleet.deploy().finally(() => (process.env = env));
      return true;
    });
    const { code, steps } = await run(`deploy ${ours}`);
    expect([code, confirm.mock.calls.length, ...runs("h2")]).toEqual([1, 1, 2]);
    expect([(await run(typed(steps[0]?.command))).code, ...runs("h2")]).toEqual([0, 3]);
  });

  it("repeats no override beyond its limit", async () => {
    const { steps } = await run(
      `deploy ${operator.fleet.push("good")} --yes --limit w3 --end-jobs`,
    );
    expect(steps[0]?.command).toMatch(/^npx fleet (up|deploy \w+)$/);
    await run(`${typed(steps[0]?.command)} --yes`);
    expect(runs("h2", "w1")).toEqual([2, 1]);
  });
});

describe("fleet install with code that no canary has tried", () => {
  beforeEach(async () => {
    await ship();
    operator.fleet.resting.clear();
    operator.fleet.wait(5);
    pin(operator.fleet.push("good"));
    await run("up --yes --skip-preview");
  });

  it("asks on a terminal, and leads to a canary after a no", async () => {
    const confirm = answer(false);
    const { code, text, steps } = await run("install h1");
    expect([code, confirm.mock.calls, ...runs("h1")]).toEqual([
      1,
      [["Install it on h1 anyway?"]],
      2,
    ]);
    expect(text).toContain("no canary has tried commit 3aaaaaa yet");
    const next = await run(`${typed(steps[0]?.command)} --yes`);
    expect((await run(typed(next.steps[0]?.command))).text).not.toContain("no canary");
    expect([confirm.mock.calls.length, ...runs("h1", "h2")]).toEqual([1, 3, 3]);
  });

  it("goes on after a yes", async () => {
    answer(true);
    expect([(await run("install h1")).code, ...runs("h1")]).toEqual([0, 3]);
  });

  it("warns in a script", async () => {
    const { code, text } = await run("install h1");
    expect([code, ...runs("h1")]).toEqual([0, 3]);
    expect(text).toContain("warning: no canary has tried commit 3aaaaaa yet");
  });
});

describe("fleet install asks nothing", () => {
  it("in a first installation", async () => {
    operator.project.remove();
    operator = new Operator();
    await run("up --yes --skip-preview");
    const confirm = answer(false);
    expect([(await run("install h1")).code, confirm.mock.calls]).toEqual([0, []]);
  });

  it("on the way back to the first commit, which never had a canary", async () => {
    await ship();
    await run("rollback --yes --write");
    await run("up --yes --skip-preview");
    const confirm = answer(false);
    expect([(await run("install h1")).code, confirm.mock.calls, ...runs("h1")]).toEqual([0, [], 1]);
  });
});
