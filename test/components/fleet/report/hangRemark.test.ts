import { hangRemark } from "../../../../components/fleet/report/hangRemark";
import { watchdogSettings } from "../../../../components/fleet/settings/features/watchdog";
import { hangFact } from "../../../../components/host/facts/hang";
import { observedFact } from "../../../../components/host/facts/observed";

const restart = {
  at: "2026-03-02T10:00:00Z",
  cause: "blocked",
  silentSeconds: 243,
  starting: false,
};
const remark = (...restarts: object[]) =>
  hangRemark({ at: "2026-03-02T12:00:00Z", hang: hangFact.parse({ restarts }) });

test("status gives the time and the reason of the last restart", () => {
  expect(remark(restart)).toBe(
    "the watchdog restarted the hung daemon at 2026-03-02 10:00 UTC: no answer for 243 s, its event loop was blocked",
  );
  expect(remark(restart, { ...restart, starting: true })).toMatch(
    /no answer in the 243 s after its start \(at least 2 times in 24 hours\)$/,
  );
});

test("the restart names the place at which the daemon was killed, and no earlier one", () => {
  const withStall = (secondsEarlier: number) => {
    const at = Date.parse(restart.at) / 1000 - secondsEarlier;
    const figures = { count: 1, longestSeconds: 240, seconds: 240, percent: 100 };
    const place = { cause: "blocked", stack: [["scan", "a.py", 7]], thread: "", threadStack: [] };
    const stall = { program: "daemon", ...figures, ...place, firstAt: at, at, fatalAt: at };
    const observed = observedFact.parse({ isActive: true, stalls: [stall], shortages: [] });
    return hangRemark({ at: restart.at, hang: hangFact.parse({ restarts: [restart] }), observed });
  };
  expect(withStall(2)).toMatch(/was blocked: scan \(a\.py:7\)$/);
  expect(withStall(3600)).toMatch(/was blocked: no place was seen$/);
});

test("old, missing and damaged records give no remark", () => {
  expect(remark({ ...restart, at: "2026-03-01T11:00:00Z" })).toBeUndefined();
  expect(remark()).toBeUndefined();
  expect(remark({ ...restart, cause: "\u001b[2J" })).toBeUndefined();
});

test.each([
  [undefined, 240],
  ["600", 600],
  [30, 30],
  ["off", null],
  [false, null],
])("p2p:watchdog %p is %p", (given, seconds) => {
  expect(watchdogSettings.watchdog.parse(given)).toBe(seconds);
});

test.each([0, "4", -1, "soon", "", true, 1e9, {}])("p2p:watchdog %p is an error", (given) => {
  expect(watchdogSettings.watchdog.safeParse(given).error?.message).toContain("off, or a number");
});
