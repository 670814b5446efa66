/** What the plain Pulumi CLI prints for simulated hosts, with 15 skipped entries and seven warnings. */

import { expectGolden } from "../components/host/golden";
import { sourceAt } from "../simulation/stack";
import { HostlessStack } from "./hostlessStack";
import { isSoak } from "./soak";

const HOSTS = isSoak ? 45 : 7;
const SKIPPED = [
  { p2p_enabled: false },
  { status: "offline" },
  { status: "stopped" },
  { status: "terminated" },
];

class LargeStack extends HostlessStack {
  static async start(): Promise<LargeStack> {
    const stack = new LargeStack(HostlessStack.makeFolder("plain-screens-"));
    stack.environment = { PULUMI_SKIP_CHECKPOINTS: "true", PULUMI_PARALLEL: "1024" };
    stack.hosts = {};
    for (let number = 1; number <= HOSTS; number++) stack.hosts[`h${number}`] = {};
    for (let number = 1; number <= 15; number++)
      stack.hosts[`old${number}`] = SKIPPED[number % SKIPPED.length] ?? {};
    stack.hosts["h3"] = { ssh_prot: 22, ssh_usr: "a", stauts: "ready", p2p_prot: 1 };
    stack.hosts["h4"] = { p2p_enabled: "true" };
    await stack.init();
    await stack.simulateHosts();
    await stack.mustUp();
    return stack;
  }

  protected base(): Record<string, unknown> {
    return {
      "p2p:source": sourceAt(1),
      "p2p:env": { THREADS: "4" },
      "p2p:paths": { enabled: true },
      "p2p:identitySecret": "ab".repeat(32),
      "p2p:repair": true,
      // Two voters never have a vote to spare.
      "p2p:allowQuorumLoss": true,
      "p2p:voterReturnSeconds": 1,
    };
  }

  /** Returns what a command prints, without what depends on the machine's speed or on the version. */
  async screen(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.pulumi(...args);
    if (code !== 0) throw new Error(stdout + stderr);
    // With --diff, the CLI prints messages on standard error.
    return (stdout + stderr)
      .replace(/^(@ |.*using pulumi-resource-command from ).*\n/gm, "")
      .replaceAll(`${this.folder}/`, "")
      .replace(/(hosts in|Time:|Duration:|Version:) .*/g, "$1 …")
      .replace(/(\[(?:id|provider)=).*/g, "$1…]")
      .replace(/ +$/gm, "");
  }
}

const count = (text: string): number => text.trimEnd().split("\n").length;
const golden = (name: string, text: string) =>
  expectGolden(`${name}-${HOSTS}.txt`, text, __dirname);

let stack: LargeStack;
beforeAll(async () => void (stack = await LargeStack.start()), 900_000);
afterAll(() => (stack as LargeStack | undefined)?.close());

it("says in at most 45 lines that nothing changes, and marks no output", async () => {
  const screen = await stack.screen("preview");
  golden("idle-preview", screen.slice(screen.indexOf("Diagnostics:")));
  expect(count(screen)).toBeLessThanOrEqual(45);
  expect(screen).not.toContain("~");
});

it("marks nothing in a drift check, and only long outputs where a program may read them", async () => {
  expect(await stack.screen("preview", "--expect-no-changes")).not.toContain("~");
  const log = `--event-log=${stack.folder}/events`;
  stack.environment["PULUMI_DEBUG_COMMANDS"] = "true";
  const screen = await stack.screen("preview", log);
  expect(screen).toContain("~ hosts (hidden)");
  expect(screen).not.toMatch(/peers|~ voters/);
});

it("prints fewer than 50 lines after the recap", async () => {
  const screen = await stack.screen("up", "--yes", "--skip-preview");
  golden("second-up", screen.slice(screen.lastIndexOf("    Fleet: ")));
  expect(count(screen.slice(screen.indexOf("From the outputs")))).toBeLessThan(50);
});

it("adds at most six lines for each updated resource with --diff", async () => {
  stack.config["p2p:env"] = { THREADS: "8" };
  const screen = await stack.screen("preview", "--diff");
  const updates = screen.match(/^ +~ command:.*\n(?: {6}.*\n)*/gm) ?? [];
  golden("diff-of-a-command", updates.find((one) => one.includes("::h1-activate")) ?? "");
  expect(updates).toHaveLength(HOSTS);
  expect(Math.max(...updates.map(count))).toBeLessThanOrEqual(6);
  expect(count(screen)).toBeLessThanOrEqual(45 + 6 * HOSTS);
  expect(screen).toContain(`all ${HOSTS} hosts: THREADS: 4 → 8`);
});

it("shows the commands' inputs again with p2p:showInputs", async () => {
  stack.config = { "p2p:env": { THREADS: "8" }, "p2p:showInputs": true };
  expect(await stack.screen("preview", "--diff")).toMatch(/THREADS *: "4" => "8"/);
});

it("fits 50 lines while a Mac waits for its installation", async () => {
  stack.config = {};
  stack.hosts["mac"] = { p2p_managed: false, supervisor: "launchd" };
  await stack.mustUp();
  const screen = await stack.screen("preview", "--expect-no-changes");
  expect(screen).toContain("mac waits for its installation");
  expect(screen).not.toContain("~");
  expect(count(screen)).toBeLessThanOrEqual(50);
});
