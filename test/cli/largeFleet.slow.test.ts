/** The screens of a large fleet with problems stay short, and say what they leave out. The hosts are simulated. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type OperationReport } from "../../cli/shared/restarts/results";
import { renderRun } from "../../components/fleet/plan/outlook";
import { sshConnector, withConnectionPool, withSsh } from "../../components/host/sshConnector";
import { recapOf, screensOf } from "../components/fleet/plan/screens";
import { SimulatedStack, sourceAt, withoutWaiting } from "../simulation/stack";
import { fleet } from "./inProcess";

jest.mock("../../components/host/sshConnector");
withoutWaiting();

const WORKERS = Array.from({ length: 85 }, (_, index) => `rented-gpu-${10 + index}`);
/** These names come last in any sorted list. */
const VOTERS = ["voter-1", "voter-2", "voter-3", "voter-4", "voter-5"];
const every = (offset: number) => WORKERS.filter((_, index) => index % 10 === offset);
const [OFF, STOPPED, TRAINING] = [every(1), every(2), every(3)];

const stack = new SimulatedStack([...VOTERS, ...WORKERS], VOTERS);
const folder = mkdtempSync(join(tmpdir(), "large-"));
const flat = (text: string) => text.replace(/\s+/g, " ");
const linesIn = (text: string) => text.trimEnd().split("\n").length;
const missingIn = (text: string) => [...VOTERS, ...WORKERS].filter((name) => !text.includes(name));

async function run(...words: string[]): Promise<string> {
  jest.mocked(sshConnector).mockReturnValue(stack.hosts);
  jest.mocked(withSsh).mockImplementation((work) => work(stack.hosts));
  jest.mocked(withConnectionPool).mockImplementation((work) => work());
  return (await fleet(words, "", folder, { HOME: folder })).stdout;
}

async function deployAndBreak(): Promise<void> {
  stack.leader = "voter-1";
  for (const digit of [1, 2]) {
    stack.settings = { source: sourceAt(digit) };
    await stack.up();
  }
  writeFileSync(join(folder, "distributed_hosts.yaml"), stack.inventoryText());
  for (const name of [...OFF, "voter-5"]) stack.hosts.faults.set(name, "off");
  for (const name of STOPPED) stack.hosts.faults.set(name, "stopped");
  for (const name of TRAINING) stack.hosts.faults.set(name, "training");
  stack.hosts.moreFacts = (name) =>
    STOPPED.includes(name) ? { lastError: `games-${name.slice(-2)}.db is locked` } : {};
}

// The hosts' clock is only replaced during a test, so `beforeAll` would be too early.
let ready: Promise<void> | undefined;
beforeEach(() => (ready ??= deployAndBreak()), 300_000);
afterAll(() => rmSync(folder, { recursive: true }));

it.each([["restart", "*"], ["rollback"]])("shortens the plan of %s", async (...words) => {
  const screen = await run(...words, "-n");
  expect(linesIn(screen)).toBeLessThan(30);
  expect(missingIn(screen).filter((name) => VOTERS.includes(name))).toEqual([]);
  expect(flat(screen)).toMatch(/its daemon is down.* 52 more.*will be deferred.* unreachable /);
  expect(screen).toContain("Not every host is named (--dry-run --json lists all).");

  const report = JSON.parse(await run(...words, "--dry-run", "--json")) as OperationReport;
  expect(report.hosts.map(({ host }) => host)).toEqual([...WORKERS, ...VOTERS]);
  expect(report).not.toHaveProperty("voters");
});

it("shortens a preview, and names every host with --details", async () => {
  stack.settings = { source: sourceAt(3) };
  const recap = await recapOf(stack, "preview");
  const { terminal, comment } = screensOf(recap);
  expect(flat(terminal)).toMatch(
    /Restarts: all hosts except voter-5, (rented-gpu-\d+,? ){5}and 22 more:/,
  );
  expect(terminal.match(/is locked → running/g)).toHaveLength(1);
  expect(terminal).toContain("Not every host is named (P2P_DETAILS=1 shows all).");
  expect(comment).toContain("Not every host is named (in the folded parts below).");

  const whole = renderRun(recap, 96, undefined, true);
  expect(missingIn(whole)).toEqual([]);
  expect(whole.match(/is locked → running/g)).toHaveLength(STOPPED.length);
  expect(flat(whole)).not.toMatch(/Not every host|gpu-\d+ and \d+ more:? (new|commit|Codes)/);
}, 120_000);

it("shortens the results of a restart, but not its commands", async () => {
  const screen = await run("restart", "*", "--yes");
  const ending = screen.slice(screen.indexOf("The daemon was restarted"));
  expect(linesIn(ending.slice(0, ending.indexOf("Next:")))).toBeLessThan(22);
  expect(ending).toMatch(/^voter-5, .* unreachable/m);
  expect(ending).toContain(`npx fleet restart ${TRAINING.join(" ")} --wait-for-jobs`);
}, 120_000);
