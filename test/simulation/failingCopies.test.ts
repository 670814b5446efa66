import { type CopiesFact } from "../../components/host/facts/transfers";
import { SUDO_REFUSED } from "../../components/host/sudoPassword";
import { SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

type Rule = CopiesFact["rules"][number];

const GAMES: Rule = {
  name: "games",
  behindFiles: 0,
  behindBytes: 0,
  behindSeconds: 0,
  checkedSeconds: 5,
  copiedFiles: 0,
  copiedBytes: 0,
  failingSources: 0,
  problems: [],
};

const failing = (kind: string, seconds: number): Partial<Rule> => ({
  problems: [{ source: "w2", kind, error: "it is refused", seconds, persists: true }],
});

let stack: SimulatedStack;
beforeEach(async () => {
  stack = new SimulatedStack(["h1", "w2"], ["h1"]);
  stack.settings = { ringrift: true };
  await stack.up();
});

/** Makes a run in which the leader reports this about its copies of games. */
async function upWith(report: Partial<Rule>): Promise<string> {
  const copies = { running: true, rules: [{ ...GAMES, ...report }] };
  stack.hosts.moreFacts = (name, { transfers }) =>
    name === "h1" ? { transfers: { ...transfers, copies } } : {};
  return (await stack.up()).said;
}

it("is yellow once a copy has failed for an hour, until the quota is raised", async () => {
  expect(await upWith(failing("quota", 3599))).toContain("Fleet: green");
  expect(await upWith(failing("quota", 3600))).toMatch(
    /Fleet: yellow.*the copy of games from w2 to h1 has been failing for .*: it is refused/,
  );
  stack.settings["copies"] = { games: { quota: "40G" } };
  expect(await upWith(failing("quota", 3700))).toContain("Fleet: green");
});

it("expects no files from a paused host", async () => {
  expect(await upWith(failing("unreachable", 9000))).toContain("Fleet: yellow");
  stack.edit("w2", { status: "stopped" });
  expect(await upWith(failing("unreachable", 9000))).toContain("Fleet: green");
});

it("notes a quota that is nearly full", async () => {
  expect(await upWith({ nearQuota: [{ source: "w2", percent: 91 }] })).toMatch(
    /Fleet: green.* nearly full for w2 \(91 %\); raise p2p:copies.games.quota, or archive/,
  );
});

it("also asks a Mac whose sudo needs a password", async () => {
  stack.edit("h1", { p2p_managed: "installer", supervisor: "launchd" });
  stack.hosts.run = () =>
    Promise.resolve({ ok: true, milliseconds: 1, code: SUDO_REFUSED, stdout: "", stderr: "" });
  expect(await upWith(failing("quota", 3600))).toContain("from w2 to h1 has been failing");
});

it("is red if such a Mac has lost its ratings, in a fleet without a standby", async () => {
  stack.edit("h1", { p2p_managed: "installer", supervisor: "launchd" });
  stack.hosts.run = () =>
    Promise.resolve({ ok: true, milliseconds: 1, code: SUDO_REFUSED, stdout: "", stderr: "" });
  stack.hosts.moreFacts = (name, { transfers }) =>
    name === "h1" ? { transfers: { ...transfers, loss: "no ratings" } } : {};
  const { recap } = await stack.up();
  expect([recap.light, recap.conditions?.map(({ code }) => code)]).toEqual([
    "red",
    expect.arrayContaining(["data-lost"]),
  ]);
});
