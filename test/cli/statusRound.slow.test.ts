/** The queue, services, copies and results in `fleet status` and `fleet why`, against SSH servers in this process. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { type Facts } from "../../components/host/facts";
import { type WorkFact } from "../../components/host/facts/work";
import { WORKING } from "../components/fleet/work/cases";
import { viewOf } from "../components/fleet/work/problemCases";
import { mistakeIn } from "../docs/fleetParser";
import { healthy, MockFleet } from "./mockFleet";

const hosts = new MockFleet();
beforeAll(() => hosts.start());
beforeEach(() => hosts.reset());
afterAll(() => hosts.close());

async function fleet(...args: string[]) {
  const { code, stdout } = await hosts.run(args);
  return { code, stdout, flat: stdout.replace(/\s+/g, " ") };
}

/** Gives the leader v1 the queue of a case, whose workers become w1 and w2. */
function lead(name: string, changes: Partial<WorkFact> = {}, lastError = "out of memory"): void {
  const text = JSON.stringify(viewOf(name).queue)
    .replace(/"v(\d)"/g, '"w$1"')
    .replaceAll('"lastError":"failed"', `"lastError":${JSON.stringify(lastError)}`);
  const queue = { ...(JSON.parse(text) as object), leader: "v1" } as WorkFact["queue"];
  const expected = { selfplay: false, training: false };
  hosts.change("v1", { work: { ...WORKING, expected, queue, ...changes } });
}

const NEW_FLEET = "a fleet that never had a job, a training file or a model";

it("finds nothing wrong with a new fleet", async () => {
  lead(NEW_FLEET);
  hosts.change("w1", { work: WORKING });
  const { code, flat } = await fleet("status", "--strict");
  expect(flat).toContain("queue 0 pending, 0 running; 0 completed and 0 failed in the last 2 h");
  expect([code, flat.includes("problems")]).toEqual([0, false]);
});

it("names a host without the data guard, and what a full disk loses all the same", async () => {
  hosts.change("w1", { lacksDataGuard: true });
  hosts.change("w2", { disk: [{ path: "/", freeBytes: 14, totalBytes: 100 }] });
  const { flat } = await fleet("status");
  expect(flat).toContain("the data guard is missing, so at 88 % disk the daemon can delete all");
  expect(flat).toContain("from 88 % of its data's disk, the daemon deletes selfplay");
});

it("fails for a fleet whose jobs all fail only with --strict", async () => {
  lead("a fleet whose jobs all fail");
  const [plain, strict] = await Promise.all([
    fleet("status"),
    fleet("status", "--strict", "--json"),
  ]);
  expect([plain.code, strict.code]).toEqual([0, 1]);
  expect(plain.flat).toContain("tournament 0 0 0 3 out of memory");
  expect(plain.flat).toContain("w1 tournament 0 0 2 out of memory");
  const status = JSON.parse(strict.stdout) as FleetStatus;
  expect(status.hosts.map(({ state }) => state)).toEqual(Array(5).fill("HEALTHY"));
  expect(status.queue).toMatchObject({ pending: 1, completed: 0, failed: 3 });
  const text = "the fleet has completed no job: 3 in a row have failed; last error: out of memory";
  expect(status.problems).toEqual([{ kind: "nothing-completes", host: null, text }]);
});

it("lets no error text of a worker add a row, or markup", async () => {
  lead("a node that fails where another completes", {}, "\u001b[2J<img src=x>\nw9 HEALTHY");
  const { stdout } = await fleet("status", "--html", "page.html");
  expect(stdout).not.toMatch(/\u001b|^w9/m);
  const page = readFileSync(join(hosts.folder, "page.html"), "utf8");
  expect(page).toContain("5 of 5 hosts healthy, 1 problem<");
  expect([page.includes("<img"), page.includes("&#60;img")]).toEqual([false, true]);
});

it("names old files in why only if some node trains, also one that why would not ask", async () => {
  lead(NEW_FLEET, { promotedModelAgeSeconds: 4 * 86_400, modelAgeSeconds: 5 });
  expect((await fleet("why", "v1")).flat).not.toContain("promoted");
  hosts.change("w2", { work: WORKING });
  const { flat } = await fleet("why", "v1");
  expect(flat).toContain("but the fleet has a problem");
  expect(flat).toContain("the leader has got no new promoted model for 4 days");
});

it("says the same about the round in text, JSON and page", async () => {
  const ages = { gameAgeSeconds: 40, trainingFileAgeSeconds: 600, promotedModelAgeSeconds: 900 };
  const candidates = { candidateAgeSeconds: null, copiedCandidateAgeSeconds: 300 };
  lead("old jobs that only the queue's file has", { ...ages, ...candidates });
  hosts.change("w1", { work: { ...WORKING, promotedModelAgeSeconds: 903 } });
  hosts.change("w2", { work: { ...WORKING, promotedModelAgeSeconds: 9000 } });
  const [text, json] = await Promise.all([
    fleet("status", "--strict", "--html", "page.html"),
    fleet("status", "--json"),
  ]);
  const { round = [] } = JSON.parse(json.stdout) as FleetStatus;
  expect(Object.fromEntries(round.map(({ link, ageSeconds }) => [link, ageSeconds]))).toEqual({
    games: 40,
    export: 600,
    training: null,
    candidate: null,
    evaluation: null,
    promotion: 900,
    workers: 903,
  });
  const notes = round.flatMap(({ note }) => note ?? []);
  expect(notes).toEqual([
    expect.stringContaining("5 min old, is only in data/candidates"),
    "the queue's file has 1 gauntlet job that the daemon does not hand out",
    "the newest promoted model is missing on 1 of 2 workers",
  ]);
  const page = readFileSync(join(hosts.folder, "page.html"), "utf8").replaceAll("&#39;", "'");
  const links = ["export 10 min ago", "no recent evaluation", "model on the workers 15 min ago"];
  for (const shown of [text.flat, page])
    for (const part of [...links, ...notes, "1 pending", "at its start: 1 gauntlet"])
      expect(shown).toContain(part);
  expect(text.code).toBe(0);
});

const crashed = { condition: "crashed", why: "exit code 1: KeyError", exits: 3, since: null };
const loop = { ...crashed, leaderOnly: false, wanted: true, installed: null };
const rule = {
  name: "models",
  behindFiles: 2,
  behindBytes: 2 << 20,
  behindSeconds: 900,
  checkedSeconds: 5,
  copiedFiles: 0,
  copiedBytes: 0,
  failingSources: 1,
  problems: [{ source: "v1", kind: "error", error: "rsync failed", seconds: 900, persists: true }],
};
const result = {
  workId: "3f2a",
  model: "models/c.pth",
  ageSeconds: 70,
  refused: true,
  reason: "no claim",
};
const paths = { watched: {}, cutOff: [], waiting: [], mistake: null, error: "busy" };

it("calls a receiver current while it leaves games to the daemon", async () => {
  const rules = [
    { ...rule, behindFiles: 0, failingSources: 0, problems: [], deferredFiles: 2, pacedFiles: 1 },
  ];
  hosts.change("v1", {
    transfers: { ...healthy("v1").transfers, copies: { running: true, rules } },
  });
  const { flat } = await fleet("status");
  expect(flat).toContain("1 of 1 receiver current; the daemon has time to fetch 2 files itself");
  expect(flat).toContain("; 1 large database copied less often, to take at most 5 % of the time");
});

it.each<[string, object, string[], string]>([
  [
    "a GPU that the daemon does not see",
    { work: { ...WORKING, seesGpu: false } },
    ["the daemon found no GPU"],
    "restart w1",
  ],
  [
    "a service that crashes",
    { teamServices: { loop } },
    [
      "service loop crashed, 3 exits in 10 min: exit code 1: KeyError",
      "loop w1 crashed exit code 1",
    ],
    "logs w1 --service loop",
  ],
  [
    "a copy that keeps failing",
    { transfers: { ...healthy("w1").transfers, copies: { running: true, rules: [rule] } } },
    ["copy models from v1, for 15 min: rsync failed", "0 of 1 receiver current", "w1 2 files"],
    "logs w1",
  ],
  [
    "a model that was not delivered",
    { paths: { ...paths, results: { waiting: 0, refused: 1, newest: [result] } } },
    ["models/c.pth of job 3f2a, 1 min old, was not delivered: no claim"],
    "drain w1 --collect",
  ],
])("names %s", async (_, facts, texts, command) => {
  hosts.change("w1", facts as Partial<Facts>);
  const [status, why] = await Promise.all([
    fleet("status", "--strict", "--html", "page.html"),
    fleet("why", "w1"),
  ]);
  expect([status.code, why.code]).toEqual([1, 0]);
  for (const text of texts) expect(status.flat).toContain(text);
  expect(readFileSync(join(hosts.folder, "page.html"), "utf8")).toContain(texts[0]);
  expect(why.flat).toContain(`problem ${texts[0]}`);
  expect(why.flat).toContain(`npx fleet ${command}`);
  expect(mistakeIn({ words: ["fleet", ...command.split(" ")], isWhole: true })).toBeUndefined();
});

it("names a loss of the leader's data first, also in why for another host", async () => {
  hosts.change("v1", { transfers: { ...healthy("v1").transfers, loss: "the marker is gone" } });
  const [status, why] = await Promise.all([
    fleet("status", "--strict", "--json"),
    fleet("why", "w1"),
  ]);
  const text = "the leader v1 has lost data, and gives out no copies: the marker is gone";
  const { problems } = JSON.parse(status.stdout) as FleetStatus;
  expect([status.code, problems]).toEqual([1, [{ kind: "data-lost", host: null, text }]]);
  expect(why.flat).toContain(`fleet ${text}`);
  expect(why.flat).toContain("fleet leader --accept-loss");
});

it("accepts a loss only where there is one", async () => {
  expect((await fleet("leader", "--accept-loss")).code).toBe(1);
  hosts.change("v1", { transfers: { ...healthy("v1").transfers, loss: "the marker is gone" } });
  expect((await fleet("leader", "v2", "--accept-loss")).code).toBe(2);
  expect(await fleet("leader", "--accept-loss")).toMatchObject({
    code: 0,
    stdout: "accepted: v1\n",
  });
});
