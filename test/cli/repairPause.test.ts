/** When `fleet repair --pause` and a rollback report a pause. The voters h1 to h3 and the workers w1 and w2 keep the notes. */

import { type HostSelection } from "../../cli/shared/restarts/hostSelection";
import { pauseForRollback, setPause } from "../../cli/shared/restarts/repairPause";
import { recordHostsOf, readRecords } from "../../components/features/repair/records";

const NAMES = ["h1", "h2", "h3", "w1", "w2"];
const hosts = NAMES.map((name) => {
  const host = { name, action: "deploy", voter: name.startsWith("h"), connection: { host: name } };
  return [name, host] as const;
});
const fleet = { shardPlan: { hosts: new Map(hosts) }, settings: {} } as unknown as HostSelection;

let off: readonly string[];
let full: readonly string[];
let notes: Record<string, string>;

jest.mock("../../cli/shared/restarts/hostSelection", () => ({
  HostSelection: { open: () => fleet },
}));
jest.mock("../../components/host/sshConnector", () => ({
  withSsh: (use: (connector: object) => unknown) => use({ run: onHost }),
}));

function onHost({ host }: { host: string }, { stdin }: { stdin: string }) {
  if (off.includes(host)) return Promise.resolve({ ok: false, reason: "timed out" });
  if (stdin !== "" && full.includes(host)) return Promise.resolve({ ok: true, stdout: "" });
  if (stdin !== "") notes[host] = stdin;
  return Promise.resolve({ ok: true, stdout: `${notes[host] ?? ""}notes-done` });
}

/** Returns what a command prints, and its exit code. */
async function printed(command: () => Promise<unknown>) {
  const streams = [process.stdout, process.stderr].map((stream) =>
    jest.spyOn(stream, "write").mockReturnValue(true),
  );
  await command();
  const [stdout, stderr] = streams.map(({ mock }) => mock.calls.map(([text]) => text).join(""));
  const code = process.exitCode ?? 0;
  process.exitCode = undefined;
  jest.restoreAllMocks();
  return { stdout, stderr, code };
}

beforeEach(() => {
  [off, full, notes] = [[], [], {}];
});

describe.each<[string, string[], string[], boolean]>([
  ["all hosts", [], [], true],
  ["two voters alone", ["h3", "w1", "w2"], [], true],
  ["one voter and both workers", ["h2", "h3"], [], false],
  ["both workers, while no voter answers", ["h1", "h2", "h3"], [], false],
  ["one voter, while the others have full disks", [], ["h2", "h3"], false],
  ["one worker", ["h1", "h2", "h3", "w1"], [], false],
])("a note on %s", (_, silent, unwritable, isReported) => {
  beforeEach(() => {
    [off, full] = [silent, unwritable];
  });

  it(`is ${isReported ? "a" : "no"} pause`, async () => {
    const text = await printed(() => setPause({ pause: true }));
    expect(text.stdout?.includes("Repair is paused")).toBe(isReported);
    expect(text.stderr?.includes("or stop the timer")).toBe(!isReported);
    const json = await printed(() => setPause({ pause: true, json: true }));
    expect(JSON.parse(json.stdout ?? "")).toMatchObject({ paused: isReported });
    expect([text.code, json.code]).toEqual(isReported ? [0, 0] : [1, 1]);
  });

  it("stops no rollback, which says whether it has paused repair", async () => {
    const { stderr, code } = await printed(() => pauseForRollback(fleet));
    expect(stderr).toMatch(isReported ? /^fleet repair is paused/ : /goes on without the pause/);
    expect(code).toBe(0);
  });
});

describe("with one voter and four workers", () => {
  const voters = hosts.map(([, host]) => host).filter(({ name }) => ["h2", "h3"].includes(name));
  beforeAll(() => voters.forEach((host) => (host.voter = false)));
  afterAll(() => voters.forEach((host) => (host.voter = true)));

  it("counts the workers while the voter is silent, and a later pass sees the pause", async () => {
    off = ["h1", "h2"];
    expect((await printed(() => setPause({ pause: true }))).code).toBe(0);
    off = [];
    expect((await readRecords(recordHostsOf(fleet.shardPlan)))?.pause?.isPaused).toBe(true);
  });

  it("does not count them while the voter answers", async () => {
    full = ["h1"];
    expect((await printed(() => setPause({ pause: true }))).code).toBe(1);
  });
});

it("does not call repair resumed while most voters still have the pause", async () => {
  await printed(() => setPause({ pause: true }));
  off = ["h2", "h3"];
  const { stdout, code } = await printed(() => setPause({ json: true }));
  expect([JSON.parse(stdout ?? ""), code]).toEqual([
    { paused: true, hosts: ["h1", "w1", "w2"], missed: ["h2", "h3"] },
    1,
  ]);
});
