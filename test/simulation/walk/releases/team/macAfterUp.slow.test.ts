/** What a run and its preview advise for the Mac that leads, which only `fleet install` changes. */

import "./standIns";
import { withoutWaiting } from "../../../stack";
import { simulateDate } from "../../search";
import { type Quality } from "../fleet";
import { Operator } from "./operator";

withoutWaiting();

let operator: Operator;

beforeEach(async () => {
  simulateDate();
  operator = new Operator();
  await operator.install();
});
afterEach(() => {
  operator.project.remove();
  jest.useRealTimers();
});

/** Pins a new commit, as a merged pull request does. */
function merge(quality: Quality): void {
  const { fleet, project } = operator;
  project.pin = { ...project.pin, commit: fleet.push(quality) };
}

function freeWorker(): void {
  operator.fleet.resting.add("w1");
  operator.fleet.endJob("w1");
}

const screenOf = async (line: string): Promise<string> =>
  (await operator.project.run(line.split(" "))).text;

const UP = "up --yes --skip-preview";

it("does not name its installation while every worker trains, but the wait for a canary", async () => {
  merge("good");
  const text = await screenOf(`${UP} --details`);
  expect(text + (operator.fleet.outputs.report ?? "")).not.toMatch(/fleet install h1|install h1/);
  expect(text).toMatch(/Next:\n +1\. [^]*?\n +npx fleet deploy 2a+ --wait-for-canary --for \S+ /);
  expect(await screenOf("preview")).not.toContain("install h1");
});

it("names it first once a canary has passed the code, and not in the preview before", async () => {
  freeWorker();
  merge("good");
  expect(await screenOf("preview")).not.toContain("install h1");
  const text = await screenOf(UP);
  expect(/^Fleet: [^]*?\nVoters/m.exec(text)?.[0]).not.toContain("npx");
  expect(text).toMatch(
    /Next:\n +1\. [^]*?the leader h1[^]*?\n +npx fleet install h1 --stack test\n$/,
  );
});

it("does not name it after a canary has rejected the code", async () => {
  freeWorker();
  merge("idle");
  for (const line of [UP, "preview"]) {
    const text = await screenOf(line);
    expect(text).toMatch(/Fix or\s+revert it/);
    expect(text).not.toContain("install h1");
  }
});
