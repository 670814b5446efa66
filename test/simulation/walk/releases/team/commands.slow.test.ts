/** What the walk cannot type: answers on a terminal, Ctrl-C, and a failed command's screens. */

import "./standIns";
import type * as prompts from "../../../../../cli/confirm";
import { withoutWaiting } from "../../../stack";
import { simulateDate } from "../../search";
import { Operator } from "./operator";

withoutWaiting();

let operator: Operator;

const run = async (line: string) => {
  const ended = await operator.project.run(line.split(" "));
  return { ...ended, text: ended.text.replace(/\s+/g, " ") };
};
const pinned = () => parseInt(operator.project.pin.commit);
const runsOn = (host: string) => parseInt(operator.fleet.commitOn(host) ?? "");

/** Gives the command a terminal, and returns the questions that it asks. */
function answer(...answers: boolean[]): string[] {
  const asked: string[] = [];
  const module = jest.requireMock<typeof prompts>("../../../../../cli/confirm");
  jest.spyOn(module, "canAsk").mockReturnValue(true);
  jest.spyOn(module, "confirm").mockImplementation((question) => {
    asked.push(question.trim());
    return Promise.resolve(answers.shift() ?? false);
  });
  return asked;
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

describe("a deploy while every worker trains", () => {
  it("shows the run after the wait, the jobs' ages and the Mac's password, and offers the wait", async () => {
    const asked = answer(true);
    const { code, text } = await run(`deploy ${operator.fleet.push("good")}`);
    expect(text).toMatch(
      /Restarts: h2, h3, w1: new commit 2aaaaaa; restart w2, w3: .*once its job/,
    );
    expect(text).toMatch(/w1: training \S+ \(pid 9, 1 min\).*The password of h1 is needed/);
    expect(asked).toEqual(["Wait for the first free one, and deploy 2aaaaaa?"]);
    expect([code, pinned(), runsOn("h1"), runsOn("w1")]).toEqual([0, 2, 2, 2]);
  });

  it("changes nothing in a script without the flag", async () => {
    const { code, runs, text } = await run(`deploy ${operator.fleet.push("good")} --yes`);
    expect([code, runs, pinned(), operator.fleet.drained]).toEqual([1, [], 1, []]);
    expect(text).toMatch(/npx fleet deploy 2a{39} --wait-for-canary --yes/);
  });

  it("keeps the old pin during the wait, and ends its drains after Ctrl-C", async () => {
    const { fleet } = operator;
    let during: unknown;
    jest.spyOn(fleet, "pause").mockImplementation((milliseconds) => {
      if (milliseconds < 1000) return;
      during = [pinned(), fleet.drained];
      process.emit("SIGINT");
    });
    const { code, runs, text } = await run(`deploy ${fleet.push("good")} --yes --wait-for-canary`);
    expect(during).toEqual([1, fleet.workers]);
    expect([code, runs, pinned(), fleet.drained]).toEqual([130, [], 1, []]);
    expect(text).toContain("every host keeps its release");
  });

  it("gives up if no host answers any more", async () => {
    const { fleet } = operator;
    jest.spyOn(fleet, "pause").mockImplementation(() => {
      for (const name of fleet.workers) fleet.hosts.withoutSsh.add(name);
    });
    const { code, text } = await run(`deploy ${fleet.push("good")} --yes --wait-for-canary`);
    expect([code, pinned()]).toEqual([1, 1]);
    expect(text).toMatch(/no host answers.*w1, w2, w3: the drain could not be ended/);
    fleet.wait(4);
    expect(fleet.drained).toEqual([]);
  });
});

describe("a rollback past a commit that the trainers have skipped", () => {
  beforeEach(async () => {
    const { fleet } = operator;
    fleet.resting.add("w3");
    fleet.endJob("w3");
    for (const quality of ["good", "good"] as const)
      await run(`deploy ${fleet.push(quality)} --yes`);
  });

  it("asks for the run apart from the rollback and the pin", async () => {
    const asked = answer(true, true, false);
    const { code, runs, text } = await run("rollback");
    expect(asked.map((question) => question.split(" ")[0])).toEqual(["Roll", "Put", "Deploy"]);
    expect([code, runs, pinned(), operator.fleet.drained]).toEqual([1, [], 2, ["w1", "w2"]]);
    expect(text).toMatch(/To finish the rollback on w1, w2: npx fleet deploy 2a{39} --limit w1,w2/);
  });

  it("makes that run with --deploy, which a repeat does not undo", async () => {
    expect((await run("rollback --yes --deploy")).code).toBe(3);
    expect((await run("rollback --yes --write")).text).toContain("keeps its pending switch");
    for (const name of ["w1", "w2"]) operator.fleet.endJob(name);
    operator.fleet.wait(1);
    expect([pinned(), runsOn("w1"), runsOn("w2")]).toEqual([2, 2, 2]);
  });

  it("returns no named host to the withdrawn commit", async () => {
    await run("rollback --yes --write --limit h2,h3");
    await run("rollback --yes --write --limit w1");
    await run("up --yes --skip-preview");
    const { code, text } = await run("rollback w3 --yes --write");
    expect([code, runsOn("w3"), pinned()]).toEqual([1, 2, 2]);
    expect(text).toContain("its previous release was withdrawn");
  });
});
