/** The order and the budget together, on four simulated workers. */

import timings from "../timings.json";
import { Budget } from "./budget";
import { limitOf } from "./durations";
import { orderTurns, type Turn } from "./order";

const MINUTE = 60;
/** .ci/run ends every file in this minute. */
const STOP = 72;
const filesOf = (name: string, count: number, seconds: number) =>
  Array.from({ length: count }, (_, index) => ({ file: `${name}-${index}`, seconds }));
const namesOf = (files: readonly { file: string }[]) => files.map(({ file }) => file);

const CORE = filesOf("core", 8, 300);
const LABS = filesOf("lab", 30, 240);
/** Four workers need 68 minutes for these. */
const FILES = [...CORE, ...LABS, ...filesOf("short", 150, 40), ...filesOf("longest", 1, 700)];

/** The long files begin after `setUp` minutes, and take `slowdown` times as long as recorded. */
function simulate({ budget = 50, setUp = 7, slowdown = 1, position = 1, edited = [] as string[] }) {
  const decider = new Budget(budget * MINUTE, STOP * MINUTE);
  const ran: (Turn & { start: number; end: number })[] = [];
  const running: typeof ran = [];
  let now = setUp * MINUTE;
  for (const turn of orderTurns(FILES, namesOf(CORE), { edited, position })) {
    const ended = running.length === 4 && running.sort((a, b) => a.end - b.end).shift();
    if (ended) decider.finish(ended, (now = ended.end));
    if (!decider.admit(turn, now)) continue;
    for (const list of [ran, running])
      list.push({ ...turn, start: now, end: now + turn.seconds * slowdown });
  }
  const rest = ran.filter(({ group }) => group === "rest");
  const minutes = Math.max(...ran.map(({ end }) => end)) / MINUTE;
  const restMinutes = minutes - (rest[0]?.start ?? NaN) / MINUTE;
  return { files: namesOf(ran), rest: namesOf(rest), minutes, restMinutes };
}

it("runs every file once on a fast machine, also if all were edited", () => {
  for (const edited of [[], namesOf(FILES)])
    expect(simulate({ setUp: 3, slowdown: 0.45, edited }).files.sort()).toEqual(
      namesOf(FILES).sort(),
    );
});

it.each([1, 1.5, 2])(
  "uses the budget and keeps to it if files take %d times as long",
  (slowdown) => {
    for (let position = 0; position < 10; position += 1) {
      const { minutes } = simulate({ slowdown, position, setUp: 5 });
      expect(minutes).toBeGreaterThan(43);
      expect(minutes).toBeLessThanOrEqual(50);
    }
  },
);

it("runs the core, then the edited files, the latest first", () => {
  const { files } = simulate({ edited: ["short-7", "README.md", "core-3", "lab-2"] });
  expect(files.slice(0, 10)).toEqual([...namesOf(CORE), "short-7", "lab-2"]);
});

it("leaves the rest ten minutes within the budget, however much was edited", () => {
  const { minutes, restMinutes } = simulate({ edited: namesOf(LABS) });
  expect(restMinutes).toBeGreaterThanOrEqual(10);
  expect(minutes).toBeLessThanOrEqual(50);
});

it("runs the core, the latest edit and ten minutes of the rest without any budget", () => {
  const { files, restMinutes } = simulate({ budget: 0, edited: ["lab-2"] });
  expect(files.slice(0, 9)).toEqual([...namesOf(CORE), "lab-2"]);
  expect(Math.round(restMinutes)).toBe(10);
});

it("reaches mostly different files with three commits in a row", () => {
  for (const first of [1, 500, 2001]) {
    const reached = [0, 1, 2].flatMap((n) => simulate({ budget: 0, position: first + n }).rest);
    expect(new Set(reached).size / reached.length).toBeGreaterThan(0.9);
  }
});

it("reaches every file in time, also one that takes over ten minutes", () => {
  const runs = Array.from({ length: 40 }, (_, position) => simulate({ budget: 0, position }));
  expect(new Set(runs.flatMap(({ files }) => files))).toEqual(new Set(namesOf(FILES)));
});

it("starts no file outside the core that the stop could end on a slow machine with cold caches", () => {
  for (let setUp = 20; setUp <= 50; setUp += 2) {
    const { files, minutes } = simulate({ setUp, slowdown: 2, edited: ["longest-0", "lab-1"] });
    expect(files).toEqual(expect.arrayContaining(namesOf(CORE)));
    expect(minutes).toBeLessThan(STOP);
  }
});

it("gives every file time for a slow machine and cold caches, and a new file time for its tier", () => {
  for (const [file, seconds] of Object.entries(timings))
    expect(limitOf(file)).toBeGreaterThan(2 * seconds + 10 * MINUTE);
  const minutesOf = (file: string) => Math.round(limitOf(file) / MINUTE);
  const files = ["test/new.test.ts", "test/new.slow.test.ts", "test/e2e/new.test.ts"];
  expect(files.map(minutesOf)).toEqual([15, 28, 28]);
});

it("refuses a core whose file is gone", () => {
  expect(() => orderTurns(FILES, ["renamed"], { edited: [], position: 0 })).toThrow(
    "test/schedule/core.json names missing test files: renamed",
  );
});
