/** Somebody rolls back, and then a checkout with the former pin or settings is applied. */

import "./standIns";
import { withoutWaiting } from "../../../stack";
import { simulateDate } from "../../search";
import { Operator } from "./operator";
import { stepsIn } from "./screen";

withoutWaiting();

let operator: Operator;
let bad: string;

async function run(line: string) {
  const { code, text } = await operator.project.run(line.split(" "));
  if (process.env["WALK_LOG"]) process.stderr.write(`\n== fleet ${line}: ${code}\n${text}`);
  operator.fleet.wait(1);
  return { code, text: text.replace(/\s+/g, " "), steps: stepsIn(text) };
}

/** No run changes the Mac h1. */
const MANAGED = ["h2", "h3", "w1", "w2", "w3"];
const commits = () => MANAGED.map((one) => parseInt(operator.fleet.commitOn(one) ?? "")).join("");
const pin = (commit: string) => (operator.project.pin = { ...operator.project.pin, commit });

function rest(...names: string[]): void {
  for (const name of names) operator.fleet.resting.add(name);
  for (const name of names) operator.fleet.endJob(name);
  operator.fleet.wait(10);
}

// Every host runs commit 2, and w1 and w2 train with it.
beforeEach(async () => {
  simulateDate();
  operator = new Operator();
  await operator.install();
  rest("w3");
  bad = operator.fleet.push("good");
  await run(`deploy ${bad} --yes`);
  await run("install h1");
  for (const name of ["w1", "w2"]) operator.fleet.endJob(name);
  operator.fleet.wait(10);
});
afterEach(() => {
  operator.project.remove();
  jest.useRealTimers();
});

describe("after a rollback of the fleet", () => {
  beforeEach(async () => {
    await run("rollback --yes --write");
    await run("install h1 --rollback");
    pin(bad);
  });

  it("ships nothing with up, lets the trainers go back, and prints a step that works", async () => {
    await run("up --yes");
    const { code, steps } = await run("up --yes");
    await run("install h1");
    rest("w1", "w2");
    expect([code, commits(), operator.fleet.commitOn("h1")?.[0]]).toEqual([1, "11111", "1"]);
    expect(steps[0]?.command).toMatch(/^npx fleet deploy 1aaaaaa/);
    await run(`${steps[0]?.command?.replace("npx fleet ", "")} --yes`);
    expect([(await run("up --yes")).code, commits()]).toEqual([0, "11111"]);
  });

  it.each<[string, () => unknown]>([
    ["deploy --yes", () => undefined],
    ["deploy main --yes", () => undefined],
    ["up --yes", () => pin(operator.fleet.push("README"))],
  ])("ships nothing with %s", async (line, prepare) => {
    rest("w1", "w2");
    prepare();
    expect((await run(line)).text).toContain("a rollback has withdrawn commit");
    expect(commits()).toBe("11111");
  });

  it.each(["deploy 2aaaaaa --yes", "up --yes --skip-checks"])("ships it with %s", async (line) => {
    rest("w1", "w2");
    await run(line);
    expect(commits()).toBe("22222");
    expect((await run("up --yes")).text).not.toContain("withdrawn");
  });

  it("ships a fix", async () => {
    rest("w1", "w2");
    pin(operator.fleet.push("good"));
    await run("up --yes");
    expect(commits()).toBe("33333");
  });
});

it("holds settings that were rolled back, until they are reverted", async () => {
  const { project } = operator;
  const before = project.pin;
  rest("w1", "w2");
  project.pin = { ...before, step: "9" };
  await run("up --yes");
  await run("rollback --yes");
  expect((await run("up --yes")).text).toContain("a rollback has withdrawn these settings");
  expect(MANAGED.map((name) => operator.fleet.versionOn(name)?.step)).not.toContain("9");
  project.pin = before;
  expect((await run("up --yes")).code).toBe(0);
});
