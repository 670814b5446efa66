import { type CheckedFacts } from "../../../../components/fleet/checks/judge";
import { awaitChecks, type CheckRun } from "../../../../components/fleet/checks/wait";
import { fleetOf, untried, voter, worker } from "./reports";

const ALL = ["v1", "v2", "w1", "w2"];
const LOST = { w1: worker({ relays: { v1: "connection refused" } }) };

/** Runs on a clock that only sleeping advances. @param at the hosts' facts after so many seconds */
async function wait(
  run: Partial<CheckRun>,
  at: (seconds: number) => Record<string, CheckedFacts | undefined>,
) {
  let seconds = 0;
  const asked: string[] = [];
  const open = await awaitChecks(
    {
      seen: fleetOf(),
      outdated: [],
      settled: new Set(ALL),
      touched: new Set(),
      seconds: 90,
      ...run,
    },
    {
      ask: (hosts) => {
        asked.push(hosts.join());
        const answers = [...fleetOf(at(seconds))].flatMap(([host, facts]) =>
          facts && hosts.includes(host) ? [[host, facts] as const] : [],
        );
        return Promise.resolve(new Map(answers));
      },
      sleep: (pause) => Promise.resolve(void (seconds += pause)),
      now: () => seconds,
      onWait: () => undefined,
    },
  );
  return { open: open.map(({ name, host }) => `${name} ${host}`), seconds, asked };
}

const installed = { outdated: ALL, touched: new Set(ALL) };

it("asks nobody if nothing has changed and everything works", async () => {
  expect(await wait({}, () => ({}))).toEqual({ open: [], seconds: 0, asked: [] });
});

it("gives a new relay time, and asks only the hosts that still wait", async () => {
  const { open, seconds, asked } = await wait(installed, (now) => (now < 40 ? LOST : {}));
  expect([open, seconds, new Set(asked)]).toEqual([[], 40, new Set([ALL.join(), "w1"])]);
});

it.each([90, 0])("gives up after p2p:rollout.checkSeconds: %d", async (seconds) => {
  expect(await wait({ ...installed, seconds }, () => LOST)).toMatchObject({
    open: ["v1 w1"],
    seconds,
  });
});

it("tries an old failure briefly, unless the run has changed one of its ends", async () => {
  const seen = fleetOf(LOST);
  const changing = (host: string) => ({ seen, outdated: [host], touched: new Set([host]) });
  expect(await wait({ seen }, () => LOST)).toMatchObject({ open: ["v1 w1"], seconds: 6 });
  expect(await wait(changing("w2"), () => LOST)).toMatchObject({ seconds: 6 });
  expect(await wait(changing("v1"), () => LOST)).toMatchObject({ seconds: 90 });
});

it("does not wait for a relay whose host has failed, nor report a host that has", async () => {
  const without = (host: string) => ({
    ...installed,
    settled: new Set(ALL.filter((one) => one !== host)),
  });
  expect(await wait(without("v1"), () => LOST)).toMatchObject({ open: ["v1 w1"], seconds: 6 });
  expect(await wait(without("w1"), () => LOST)).toMatchObject({ open: [], seconds: 0 });
});

it("has a path tried that has not carried a request yet", async () => {
  const fresh = voter({ problems: [untried("direct", ["w1"])] });
  const { open, asked } = await wait({ seen: fleetOf({ v1: fresh, v2: fresh }) }, () => ({}));
  expect([open, asked]).toEqual([[], ["v1,v2"]]);
});

it("reports a changed host that cannot be asked", async () => {
  expect((await wait(installed, () => ({ w2: undefined }))).open).toEqual(["SSH w2"]);
});
