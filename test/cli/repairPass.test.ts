/** A whole pass of `fleet repair`, with stand-ins for Pulumi, the hosts and the chat. test/e2e/repair.soak.test.ts has the real ones. */

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { hostname } from "node:os";
import { json } from "node:stream/consumers";
import { takeConfirmedFiles } from "../../cli/repair/fetch";
import { runPass } from "../../cli/repair/pass";
import { repairStatus } from "../../cli/shared/health/lastPass";
import { PROGRAM } from "../../components/features/repair/programDigest";
import { newestRecords } from "../../components/features/repair/records";
import { recapVariable } from "../../components/fleet/common/recapFile";
import { LOCK_TEST_VARIABLE, REPAIR_VARIABLE } from "../../components/fleet/settings/unattended";

interface Ending {
  readonly code: number;
  readonly output?: string;
  readonly result?: object;
  readonly recap?: object;
}

/** How each kind of run ends, and which ones were started. */
let endings: Record<string, Ending>;
let runs: string[];
/** The files in a host's folder of notes. */
let files: Record<string, string>;
let chat: string[];
let pings: number;
/** Messages that the chat still takes. */
let quota: number;
let base: string;

jest.mock("../../cli/shared/terminal/foreground", () => ({
  foreground: (...given: Call) => pulumi(...given),
}));
jest.mock("../../cli/shared/stack/pulumi", () => ({
  choosePulumi: () => ({ command: "pulumi", env: {} }),
  runPulumi: () => "",
  parsePulumi: () => ({ deployment: {} }),
}));
jest.mock("../../cli/shared/stack/fleetOutputs", () => ({
  recordedOutputs: () => {
    const confirmed = { at: "2026-01-01T00:00:00Z", inputs: { [PROGRAM]: "same" }, rollbacks: [] };
    return new Map([["fleet", { repair: { confirmed }, sshHosts: { h1: "192.0.2.1" } }]]);
  },
}));
jest.mock("../../components/features/repair/programDigest", () => ({
  PROGRAM: "the program",
  programDigest: () => "same",
}));
jest.mock("../../cli/shared/stack/settings", () => ({
  loadStackContext: () => ({ stack: "prod", settings: { repair: { lockMinutes: 60 } } }),
}));
jest.mock("../../cli/shared/stack/config", () => ({
  readStackConfig: () =>
    new Map([
      ["p2p:discordWebhook", `${base}/chat`],
      ["p2p:watchdogUrl", `${base}/ping`],
    ]),
}));
jest.mock("../../cli/repair/fetch");
jest.mock("../../cli/shared/monitors/tell", () => ({ tellMonitors: () => Promise.resolve([]) }));
jest.mock("../../cli/shared/restarts/hostSelection", () => {
  const host = { name: "h1", action: "deploy", voter: true, connection: { host: "192.0.2.1" } };
  const fleet = { shardPlan: { hosts: new Map([["h1", host]]) }, settings: { monitoring: null } };
  return { HostSelection: { open: () => fleet } };
});
jest.mock("../../components/host/sshConnector", () => ({
  withSsh: (use: (connector: object) => unknown) => use({ run: onHost }),
}));

type Call = [string[], { env: Record<string, string>; print(to: string, text: Buffer): void }];

function pulumi(...[argv, options]: Call): Promise<number> {
  const { env } = options;
  const isLockTest = env[LOCK_TEST_VARIABLE] && !argv.includes("--skip-preview");
  const isLook = argv[1] === "preview" && argv.includes("--expect-no-changes");
  const kind = isLook ? "look" : isLockTest ? "lock test" : "up";
  runs.push(kind);
  const { code, output = "", result, recap } = endings[kind] ?? { code: 1 };
  if (result) writeFileSync(env[REPAIR_VARIABLE] ?? "", JSON.stringify(result));
  if (recap)
    writeFileSync(env[recapVariable(isLook ? "preview" : "up")] ?? "", JSON.stringify(recap));
  options.print("stderr", Buffer.from(output));
  return Promise.resolve(code);
}

function onHost(_: unknown, { command, stdin }: { command: string; stdin: string }) {
  const name = /repair\/([\w-]+\.json)/.exec(command)?.[1];
  if (name !== undefined) files[name] = stdin;
  return Promise.resolve({ ok: true, stdout: `${Object.values(files).join("")}notes-done` });
}

const server = createServer((request, response) => {
  void json(request).then((body) => {
    const { content = "" } = body as { content?: string };
    if (request.url === "/ping") pings += 1;
    else if (quota-- > 0 && content.length <= 2000) chat.push(content);
    else response.statusCode = 400;
    response.end();
  });
});

beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => void server.close());

const finished = (recap: object = {}, result: object = {}, code = 0): Ending => ({
  code,
  recap: { light: "green", reasons: [], groups: [], ...recap },
  result: { outcome: "finished", hasWork: false, kept: [], movedLeader: null, ...result },
});
const LOCKED = { code: 1, output: "error: the stack is currently locked by 1 lock(s)." };
const REFUSED = { code: 1, result: { outcome: "refused", why: "the inventory has changed" } };

beforeEach(() => {
  [endings, files, quota] = [{ look: finished(), up: finished() }, {}, Infinity];
});

async function pass(fetch = false): Promise<unknown> {
  [runs, chat, pings] = [[], [], 0];
  const printed = jest.spyOn(process.stdout, "write").mockReturnValue(true);
  jest.spyOn(process.stderr, "write").mockReturnValue(true);
  try {
    await runPass({ json: true, fetch });
    return (JSON.parse(String(printed.mock.calls[0]?.[0])) as { outcome: string }).outcome;
  } finally {
    jest.restoreAllMocks();
    process.exitCode = undefined;
  }
}

it.each<[string, Ending, string]>([
  ["nothing", finished(), "lock test"],
  ["a problem that no run can mend", finished({ light: "red", reasons: ["bad"] }), "lock test"],
  ["a refusal", REFUSED, "lock test"],
  ["a resource that changes", finished({}, {}, 7), "up"],
  ["work that changes no resource", finished({}, { hasWork: true }), "up"],
  ["an error", { code: 1 }, "up"],
])("a pass runs up only if it has to, when its preview finds %s", async (_, look, next) => {
  endings["look"] = look;
  await pass();
  expect(runs).toEqual(["look", next]);
});

it("goes on if --fetch fails, and tells why only if the pass is then refused", async () => {
  const fetching = (): Promise<unknown> => {
    jest.mocked(takeConfirmedFiles).mockReturnValueOnce({ taken: [], problem: "no remote" });
    return pass(true);
  };
  expect([await fetching(), chat]).toEqual(["done", []]);
  endings["look"] = REFUSED;
  expect([await fetching(), chat]).toEqual(["refused", [expect.stringContaining("no remote")]]);
  expect(newestRecords(Object.values(files)).pass?.hindrance?.why).toBe(
    "the inventory has changed; --fetch: no remote",
  );
});

describe("a sign of life", () => {
  const pause = { kind: "pause", at: "2026-01-01T00:00:00Z", operator: "ops", isPaused: true };

  it.each<[string, () => unknown]>([
    ["refused", () => (endings["look"] = REFUSED)],
    ["paused", () => (files["pause.json"] = `${JSON.stringify(pause)}\n`)],
    ["locked", () => (endings["lock test"] = LOCKED)],
    ["failed", () => (endings = {})],
  ])("does not come from a pass that is %s", async (outcome, hinder) => {
    expect([await pass(), pings]).toEqual(["done", 1]);
    const at = new Date(Date.now() - 2 * 3_600_000).toISOString();
    const old = `${JSON.stringify({ ...JSON.parse(files["pass.json"] ?? ""), at })}\n`;
    files["pass.json"] = old;
    const status = () =>
      repairStatus(newestRecords(Object.values(files)), { silentMinutes: 60 }, new Date());

    hinder();
    for (let count = 0; count < 2; count++) expect([await pass(), pings]).toEqual([outcome, 0]);
    expect(chat).toEqual([]);
    // The monitors go by this file's time.
    expect(files["pass.json"]).toBe(old);
    expect(status().isOverdue).toBe(true);
    // A young lock belongs to a run that is at work.
    expect(status().suspension).toEqual(
      outcome === "locked"
        ? undefined
        : { outcome, machine: hostname(), why: expect.any(String) as string },
    );

    endings = { look: finished({ light: "red", reasons: ["a host is down"] }) };
    delete files["pause.json"];
    expect([await pass(), pings, status().isOverdue]).toEqual(["done", 1, false]);
    expect(status().suspension).toBeUndefined();
  });
});

describe("the chat", () => {
  const names = Array.from({ length: 1200 }, (_, index) => `gpu-${index}`);
  const group = (kind: string, detail: string, ...hosts: string[]) => ({ kind, detail, hosts });
  const groups = [
    group("changed", "started", "h2"),
    group("held", "a reason", ...names.slice(60)),
    ...names.slice(0, 60).map((name) => group("failed", `${"x".repeat(90)} of ${name}`, name)),
  ];
  const missing = (heard: string[]) => {
    const words = new Set(heard.join(" ").split(/[\s,:]+/));
    return names.filter((name) => !words.has(name));
  };

  beforeEach(() => {
    endings["look"] = finished({ light: "red", reasons: ["no leader"], groups });
  });

  it("gets every problem once, the worst first", async () => {
    await pass();
    const lines = chat.flatMap((message) => message.split("\n").slice(1));
    expect([lines[0], lines[1], lines.at(-1)]).toEqual([
      "no leader",
      expect.stringMatching(/^left gpu-0: x/),
      "repaired h2: started",
    ]);
    expect(missing(chat)).toEqual([]);
    await pass();
    expect(chat).toEqual(["fleet repair (prod)\nrepaired h2: started"]);
  });

  it("gets from the next pass what it did not take", async () => {
    quota = 2;
    await pass();
    const first = chat;
    quota = Infinity;
    await pass();
    expect(missing([...first, ...chat])).toEqual([]);
    expect(chat.join()).not.toMatch(/no leader|gpu-0:/);
  });

  it("hears of a crashing service and of a fence also if the run is only yellow", async () => {
    const told = [
      "the service a keeps crashing on h1",
      "the service b waits on h1: fenced by p2p:failover",
    ];
    endings["look"] = finished(
      { light: "yellow", reasons: [...told, "1 worker is deferred"] },
      { news: told },
    );
    await pass();
    expect(chat).toEqual([["fleet repair (prod)", ...told].join("\n")]);
  });

  it("hears of a renewal once, whatever the light, and whichever passes are refused in between", async () => {
    const expiring = (light: string, day: string) => {
      const renewals = [`the token expires on ${day}`];
      return finished({ light, reasons: renewals }, { renewals });
    };
    const heard = [];
    for (const look of [
      expiring("yellow", "2027-01-20"),
      REFUSED,
      expiring("red", "2027-01-20"),
      expiring("yellow", "2027-02-19"),
    ]) {
      endings["look"] = look;
      await pass();
      heard.push(chat.join().match(/(?<=expires on )\S+/g));
    }
    expect(heard).toEqual([["2027-01-20"], null, null, ["2027-02-19"]]);
  });

  it("tells problems apart by a host's number, but not by a time or a count", async () => {
    const heard = [];
    for (const reason of [
      "2 exits on gpu-1 at 2026-01-01T10:00:00Z, for 5 min",
      "13 exits on gpu-1 at 2026-01-02T11:01:02Z, for 2 h",
      "13 exits on gpu-2 at 2026-01-02T11:01:02Z, for 2 h",
    ]) {
      endings["look"] = finished({ light: "red", reasons: [reason] });
      await pass();
      heard.push(chat.length);
    }
    expect(heard).toEqual([1, 0, 1]);
  });
});
