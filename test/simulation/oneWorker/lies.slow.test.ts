/**
 * Gives one worker, which is not the canary, another well-formed value in one field of its facts. The pin, the stored
 * verdicts and what every other host gets have to be as without it. The soak tries every field. `SEED` draws other
 * values, `CASES` sets the groups of lies per situation, and `FIELD` is a pattern for the fields to try.
 */

import { type Facts } from "../../../components/host/facts";
import { randomNumbers } from "../../conformance/random";
import { isSoak } from "../../e2e/soak";
import { simulateDate } from "../walk/search";
import { isException } from "./exceptions";
import { Fleet, LIAR, type Outcome } from "./fleet";
import { fieldOf, type Lie, Lies, noteReads, withLie } from "./lies";
import { type Situation, SITUATIONS } from "./situations";

const SEED = Number(process.env["SEED"] ?? 1);
const CASES = Number(process.env["CASES"] ?? (isSoak ? Infinity : 3));
const FIELD = new RegExp(process.env["FIELD"] ?? "");
const VARIANTS = 3;
const GROUP_SIZE = 8;

// A rollback waits for minutes if the worker claims to be switching. Here a pause only moves the clock.
jest.mock("node:timers/promises", () => ({
  ...jest.requireActual<object>("node:timers/promises"),
  setTimeout(milliseconds: number) {
    jest.setSystemTime(Date.now() + milliseconds);
    return new Promise((resolve) => setImmediate(resolve));
  },
}));

jest.setTimeout(3_600_000);
beforeAll(() => {
  simulateDate();
  // A rollout waits for voters by this clock. A spy would keep each of its calls in memory.
  let now = 0;
  performance.now = () => (now += 600_000);
});
// All files of a worker share this object.
afterAll(() => void Reflect.deleteProperty(performance, "now"));
afterAll(() => jest.useRealTimers());

/** Runs a situation without a lie, and notes what the hosts report before, during and after it. */
async function observe(situation: Situation, lies: Lies) {
  const fleet = new Fleet();
  fleet.intercept((_, facts) => (lies.remember(facts), facts));
  await situation.prepare(fleet);
  fleet.stack.hosts.beginRun();
  const start = Date.now() + 1;
  const control = fleet.copy();
  const read = new Set<string>();
  let truth: Facts | undefined;
  control.intercept((name, facts) => {
    lies.remember(facts);
    if (name !== LIAR) return facts;
    truth ??= facts;
    return noteReads(facts, read);
  });
  jest.setSystemTime(start);
  await situation.act(control);
  const honest = control.outcome(start);
  control.intercept((_, facts) => (lies.remember(facts), facts));
  await situation.goOn?.(control);
  return { fleet, start, honest, read, truth: truth as Facts };
}

function differences(honest: Outcome, outcome: Outcome): string[] {
  return Object.keys(honest).flatMap((key) =>
    outcome[key] === honest[key] ? [] : [`${key} is ${outcome[key]}`],
  );
}

/** Puts lies about different parts of the facts together, because nearly all of them have no effect. */
function inGroups(lies: readonly Lie[]): Lie[][] {
  const groups: Lie[][] = [];
  for (const lie of lies) {
    const hasRoom = (group: Lie[]) =>
      group.length < GROUP_SIZE && group.every(({ path }) => path[0] !== lie.path[0]);
    const group = groups.find(hasRoom);
    if (group) group.push(lie);
    else groups.push([lie]);
  }
  return groups;
}

it.each(SITUATIONS)("one worker decides nothing for the others in $name", async (situation) => {
  const random = randomNumbers(SEED);
  const lies = new Lies(random, VARIANTS);
  const { fleet, start, honest, read, truth } = await observe(situation, lies);
  expect(honest).toMatchObject(situation.expected);
  const before = fleet.outcome(start);

  async function tell(told: readonly Lie[]) {
    const copy = fleet.copy();
    copy.intercept((name, facts) => (name === LIAR ? told.reduce(withLie, facts) : facts));
    jest.setSystemTime(start);
    await situation.act(copy);
    const outcome = copy.outcome(start);
    return { screen: copy.screen, outcome, changed: differences(honest, outcome) };
  }

  // A field that the command never reads cannot change its course.
  const shuffled = lies
    .about(truth)
    .filter(({ path }) => read.has(fieldOf(path)) && FIELD.test(fieldOf(path)))
    .map((lie) => ({ lie, order: random() }))
    .sort((a, b) => a.order - b.order)
    .map(({ lie }) => lie);
  expect(shuffled).not.toEqual([]);
  const findings: string[] = [];
  for (const group of inGroups(shuffled).slice(0, CASES)) {
    if (group.length > 1 && (await tell(group)).changed.length === 0) continue;
    for (const lie of group) {
      const { screen, outcome, changed } = await tell([lie]);
      const field = fieldOf(lie.path);
      const effect = { field, situation: situation.name, screen, before, honest, outcome };
      if (changed.length === 0 || isException(effect)) continue;
      findings.push(`${field} = ${JSON.stringify(lie.value)}: ${changed.join("; ")}`);
    }
  }
  expect(findings.sort()).toEqual([]);
});
