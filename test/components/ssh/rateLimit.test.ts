import { Budget } from "../../../components/ssh/budget";
import { DialFailure } from "../../../components/ssh/failure";
import { reportWaitsTo, waitingOutLimits } from "../../../components/ssh/rateLimit";
import { noteAnswer, noteLimit } from "../../../components/ssh/recentAnswers";

jest.mock("node:timers/promises", () => ({
  setTimeout: (milliseconds: number) => new Promise((resolve) => setTimeout(resolve, milliseconds)),
}));

const REFUSED = DialFailure.rejected("refused", "connection refused");
const DROPPED = DialFailure.rejected("timed-out", "no answer");

let announced: string[] = [];
let hosts = 0;

beforeEach(() => {
  jest.useFakeTimers();
  announced = [];
  reportWaitsTo((message) => announced.push(message));
});
afterEach(() => jest.useRealTimers());

/** iptables' `recent` match: every attempt counts, also a rejected one. */
function limitedHost(allowed: number, window: number, failure: DialFailure) {
  const endpoint = `host ${(hosts += 1)}`;
  const hits: number[] = [];
  const attempt = async () => {
    await Promise.resolve();
    hits.push(Date.now());
    if (hits.filter((at) => Date.now() - at <= window).length > allowed) throw failure;
    noteAnswer(endpoint);
    return "logged in";
  };
  const dial = (retryTimeout?: number) =>
    waitingOutLimits(
      { endpoint, address: "h:22", budget: new Budget(1), retryTimeout },
      attempt,
    ).catch((error: Error) => error.message);
  return { endpoint, hits, dial };
}

/** @returns the result, and the seconds that it took on the simulated clock */
async function timed<T>(work: Promise<T>): Promise<[T, number]> {
  const begun = Date.now();
  await jest.runAllTimersAsync();
  return [await work, (Date.now() - begun) / 1000];
}

describe("a limit on new connections", () => {
  it("is waited out for ufw's five in 30 s, and the wait is announced", async () => {
    const host = limitedHost(5, 30_000, REFUSED);
    for (let count = 0; count < 5; count += 1) await host.dial();
    expect(await timed(host.dial())).toEqual(["logged in", 32]);
    expect(announced).toEqual([expect.stringMatching(/^h:22: connection refused; waiting 31 s /)]);
  });

  it("is not prolonged by dials that begin during the wait", async () => {
    const host = limitedHost(2, 30_000, REFUSED);
    await Promise.all([host.dial(), host.dial()]);
    const first = host.dial();
    await jest.advanceTimersByTimeAsync(20_000);
    expect(await timed(Promise.all([first, host.dial()]))).toEqual([
      ["logged in", "logged in"],
      12,
    ]);
  });

  it("is waited out for three in a minute with dropped packets, on a host known to have one", async () => {
    const host = limitedHost(3, 60_000, DROPPED);
    for (let count = 0; count < 3; count += 1) await host.dial();
    noteLimit(host.endpoint);
    expect(await timed(host.dial())).toEqual(["logged in", 62]);
  });

  it("is not waited for beyond the caller's patience", async () => {
    const host = limitedHost(1, 30_000, REFUSED);
    await host.dial();
    expect(await timed(host.dial(10_000))).toEqual(["connection refused", 1]);
  });
});

describe("a host that is down", () => {
  it("costs no wait if it has not answered lately", async () => {
    const host = limitedHost(0, Infinity, REFUSED);
    expect(await timed(host.dial())).toEqual(["connection refused", 0]);
    noteAnswer(host.endpoint);
    jest.advanceTimersByTime(36_000);
    expect(await timed(host.dial())).toEqual(["connection refused", 0]);
  });

  it("costs no wait if it is silent, even just after an answer", async () => {
    const host = limitedHost(1, Infinity, DROPPED);
    await host.dial();
    expect(await timed(host.dial())).toEqual(["no answer", 0]);
  });

  it("is waited for only once, and the message names a ban as a possible cause", async () => {
    const host = limitedHost(1, Infinity, REFUSED);
    await host.dial();
    expect(await timed(host.dial())).toEqual([expect.stringContaining("fail2ban"), 32]);
    expect(await timed(host.dial())).toEqual(["connection refused", 0]);
  });
});
