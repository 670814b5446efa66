import { setTimeout as sleep } from "node:timers/promises";
import { slotTimeOf, makeStallTolerantLimit } from "../../../components/ssh/stallTolerantLimit";

/** A task that ends when the test ends it. */
function manual<T>(value: T) {
  let end: () => void = () => undefined;
  let isBegun = false;
  const over = new Promise<T>((resolve) => (end = () => resolve(value)));
  const work = (): Promise<T> => {
    isBegun = true;
    return over;
  };
  return { work, end: () => end(), isBegun: () => isBegun };
}

const turn = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 5));

describe("makeStallTolerantLimit", () => {
  it("starts no more tasks than there are slots", async () => {
    const lease = makeStallTolerantLimit(1, 60_000);
    const [first, second] = [manual("a"), manual("b")];
    const both = [lease(first.work), lease(second.work)];
    await turn();
    expect([first.isBegun(), second.isBegun()]).toEqual([true, false]);
    first.end();
    await both[0];
    await turn();
    expect(second.isBegun()).toBe(true);
    second.end();
    expect(await Promise.all(both)).toEqual(["a", "b"]);
  });

  it("frees the slot of a task that takes long, and still returns its result", async () => {
    const lease = makeStallTolerantLimit(1, 20);
    const [stalled, next] = [manual("late"), manual("soon")];
    const late = lease(stalled.work);
    const soon = lease(next.work);
    next.end();
    expect(await soon).toBe("soon");
    stalled.end();
    expect(await late).toBe("late");
  });

  it("keeps the slot of a task whose host sends data", async () => {
    const lease = makeStallTolerantLimit(1, 20);
    const [slow, next] = [manual("slow"), manual("next")];
    let asked = 0;
    let wasBegun: boolean | undefined;
    const host = {
      // Read before and after each extension: active for three extensions, then silent.
      get signs() {
        asked += 1;
        if (asked === 7) wasBegun = next.isBegun();
        return Math.min(asked, 7);
      },
    };
    next.end();
    const both = [lease(slow.work, host), lease(next.work)];
    expect(await both[1]).toBe("next");
    expect(wasBegun).toBe(false);
    slow.end();
    expect(await both[0]).toBe("slow");
  });

  it("frees the slot sooner when others finished much faster", async () => {
    const lease = makeStallTolerantLimit(1, 3_000);
    await lease(() => Promise.resolve());
    const stalled = manual("late");
    const late = lease(stalled.work);
    // Timers of one process fire in order, however slow it is.
    const first = await Promise.race([
      lease(() => Promise.resolve("next")),
      sleep(2_500, "its whole time", { ref: false }),
    ]);
    expect(first).toBe("next");
    stalled.end();
    expect(await late).toBe("late");
  });

  it("passes on errors, and continues", async () => {
    const lease = makeStallTolerantLimit(1, 60_000);
    await expect(lease(() => Promise.reject(new Error("no")))).rejects.toThrow("no");
    expect(await lease(() => Promise.resolve(1))).toBe(1);
  });
});

describe("slotTimeOf", () => {
  it.each([
    ["nothing is known: the whole", 0, undefined, 3_000],
    ["others took a second: twice that", 0, 1_000, 2_000],
    ["and some stall: no more than that", 2, 1_000, 1_000],
    ["others were very quick: a sixth", 0, 40, 500],
    ["some stall and nobody is done: a sixth", 1, undefined, 500],
    ["others are slow, too: the whole", 3, 8_000, 3_000],
  ])("%s", (_case, late, slowest, expected) => {
    expect(slotTimeOf(3_000, late, slowest)).toBe(expected);
  });
});
