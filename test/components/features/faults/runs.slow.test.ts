/** Whole runs on simulated hosts, whose checkouts have the faults of their commits. */

import { type ActivatePresent } from "../../../../components/host/spec";
import { RATING_SCAN, WRONG_FILE } from "../../../../components/ringrift/faults";
import { LOOP_NAME, RINGRIFT_SERVICES } from "../../../../components/ringrift/loop";
import { SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";

const [SOUND, FAULTY] = ["a".repeat(40), "b".repeat(40)];
const HOSTS = ["h1", "h2", "h3", "h4", "h5"];

let stack: SimulatedStack;
/** By host: whether the team's own edit of the checkout has brought or mended the fault. */
let edits: Record<string, boolean>;

withoutWaiting();
beforeEach(() => {
  [stack, edits] = [new SimulatedStack(HOSTS), {}];
  stack.hosts.moreFacts = (name, { source }) => ({
    source: source && { ...source, dirty: name in edits },
    codeFaults: (edits[name] ?? source?.commit === FAULTY) ? [WRONG_FILE] : [],
  });
});

const LOOP = RINGRIFT_SERVICES[LOOP_NAME];

/** @param commit null for a stack without `p2p:source` */
async function run(commit: string | null, settings: object = {}, leader = "h1", isPreview = false) {
  stack.leader = leader;
  stack.settings = {
    ringrift: { loop: false },
    policy: { maxUnreachable: 1 },
    services: { own: LOOP, other: { command: "python other.py", hosts: "leader" } },
    ...(commit ? { source: { repository: "file:///repo", commit } } : {}),
    ...settings,
  };
  const { outputs, registered } = await (isPreview ? stack.preview() : stack.up());
  const specs = registered
    .filter(({ name }) => name.endsWith("-activate"))
    .map(({ inputs }) => JSON.parse(String(inputs["stdin"])) as ActivatePresent)
    .sort((a, b) => a.node.localeCompare(b.node, "en"));
  const offers = specs.flatMap(({ node, release }) =>
    (release.services ?? []).flatMap(({ name, program: { unlessFault } }) =>
      unlessFault ? [{ at: `${node} ${name}`, ...unlessFault.environment }] : [],
    ),
  );
  return {
    offers,
    offered: offers.map(({ at }) => at),
    notices: (outputs.recap.notices ?? []).filter((one) => /fault|evaluation/.test(one)),
    codeFaults: outputs.codeFaults,
    releases: specs.map(({ digest }) => digest),
  };
}

/** Runs `up` twice, and expects the second run to want and to say the same, and to start no daemon. */
async function settle(...args: Parameters<typeof run>) {
  const first = await run(...args);
  expect(await run(...args)).toEqual(first);
  expect(stack.hosts.started).toEqual([]);
  return first;
}

const withheldFor = (hosts: string): unknown =>
  expect.stringContaining(`evaluations is withheld: ${hosts} would evaluate the wrong file`);

it("gives only the leader's loop its variables, on request, and restarts no daemon", async () => {
  const off = { ringrift: { loop: false, evaluations: false } };
  expect((await run(SOUND, off)).offers).toEqual([]);
  const { offers, notices, codeFaults } = await run(SOUND);
  expect([stack.hosts.started, notices, codeFaults]).toEqual([[], [], []]);
  expect(offers).toEqual([
    {
      at: "h1 team-own",
      RINGRIFT_LEADER_URL: "http://127.0.0.1:8770",
      RINGRIFT_WORK_QUEUE_DB: "/opt/ringrift-p2p/services/team-own/state/work_queue.db",
      RINGRIFT_WORK_QUEUE_HARD_LIMIT: "100000",
    },
  ]);
  expect((await run(SOUND, {}, "h2")).offered).toEqual(["h2 team-own"]);
});

it("names the faults of the commit that it has just deployed, and leaves them to the runner", async () => {
  await run(SOUND);
  const { notices, offered, codeFaults } = await settle(FAULTY);
  expect(notices).toEqual([
    `commit bbbbbbbbbbbb on h1, h2, h3 and 2 more has a known fault of evaluation and promotion: ${WRONG_FILE}; such faults have to be mended together; see docs/troubleshoot/ringrift.md`,
    withheldFor("h1, h2, h3 and 2 more"),
  ]);
  expect(offered).toEqual(["h1 team-own"]);
  expect(codeFaults).toEqual([{ commit: FAULTY, faults: [WRONG_FILE], hosts: HOSTS }]);
});

it("is silent in the preview and the run that mend the fault", async () => {
  await run(FAULTY);
  expect((await run(SOUND, {}, "h1", true)).notices).toEqual([]);
  expect(await settle(SOUND)).toMatchObject({
    offered: ["h1 team-own"],
    notices: [],
    codeFaults: [],
  });
});

it.each(["no SSH", "training", "lock", "limit"] as const)(
  "withholds the variables while a worker keeps the old code: %s",
  async (cause) => {
    await run(FAULTY);
    if (cause !== "limit") stack.hosts.faults.set("h5", cause);
    const policy = { maxUnreachable: 1, maxFailed: 1 };
    const held = await run(SOUND, { policy, ...(cause === "limit" && { limit: "h1,h2,h3,h4" }) });
    expect([held.offered, held.notices.at(-1)]).toEqual([[], withheldFor("h5")]);
    stack.hosts.faults.clear();
    expect(await settle(SOUND)).toMatchObject({ offered: ["h1 team-own"], notices: [] });
  },
);

it.each([
  ["only the leader's checkout is mended", FAULTY, { h1: false }, "h2, h3, h4, h5"],
  ["a worker's checkout has the fault back", SOUND, { h4: true }, "h4"],
])("withholds them if %s", async (_, commit, edited, hosts) => {
  await run(commit);
  edits = edited;
  const { offered, notices } = await settle(commit);
  expect([offered, notices.at(-1)]).toEqual([[], withheldFor(hosts)]);
});

it("warns if a worker's local changes carry the fault into the new commit", async () => {
  await run(FAULTY);
  edits = { h5: true };
  expect((await run(SOUND)).notices.at(-1)).toContain("this run has left h5 with the fault");
  expect((await run(SOUND)).offered).toEqual([]);
});

it("follows the team's edits without p2p:source", async () => {
  edits = { h1: true };
  const faulty = await settle(null);
  expect(faulty.offered).toEqual([]);
  expect(faulty.notices).toEqual([
    expect.stringMatching(/^the code on h1 has a/),
    withheldFor("h1"),
  ]);
  edits = {};
  expect(await run(null)).toMatchObject({ offered: ["h1 team-own"], notices: [] });
  expect(stack.hosts.started).toEqual([]);
});

it("says whose code it has not seen", async () => {
  stack.hosts.faults.set("h5", "no SSH");
  expect((await run(SOUND)).notices).toEqual([expect.stringMatching(/assumes .* on h5$/)]);
});

it("warns of the user's own variables", async () => {
  const services = { own: { ...LOOP, env: { RINGRIFT_LEADER_URL: "http://127.0.0.1:8770" } } };
  const settings = { ringrift: false, services };
  expect((await run(SOUND, settings)).notices).toEqual([]);
  expect((await run(FAULTY, settings)).notices.at(-1)).toMatch(/^your RINGRIFT_LEADER_URL sends/);
  const shared = await run(SOUND, { env: { RINGRIFT_WORK_QUEUE_DB: "/srv/queue.db" } });
  expect(shared.notices).toEqual([expect.stringContaining("the loop and the daemon one file")]);
});

it("says so if no service runs the loop on the leader", async () => {
  const { offered, notices } = await run(SOUND, { services: { own: { ...LOOP, hosts: "h4" } } });
  expect([offered, notices]).toEqual([[], [expect.stringContaining("has no effect")]]);
});

it("advises the edit for long jobs only once no host has the scan of ratings", async () => {
  const adviceWith = async (...ofLeader: string[]) => {
    stack.hosts.moreFacts = (name) => ({
      codeFaults: name === "h1" ? ofLeader : ["clean-up", "long-jobs"],
    });
    return (await stack.up()).said;
  };
  const withScan = await adviceWith(RATING_SCAN);
  expect(withScan).toContain("needs an edit for clean-up; see");
  expect(withScan).toContain("do not fix long-jobs before rating-scan: a long");
  expect(await adviceWith()).toContain("needs an edit for clean-up, long-jobs; see");
});

it("says nothing about evaluations while the team runs its loop by itself", async () => {
  expect((await run(SOUND, { services: {} })).notices).toEqual([]);
});

it("shows the notes only when the faults change, and keeps them in the outputs", async () => {
  let codeFaults = ["clean-up", "long-jobs", WRONG_FILE, RATING_SCAN];
  stack.hosts.moreFacts = () => ({ codeFaults });
  // `said` ends with the stored recap, which has every note.
  const printed = ({ said }: { said: string }) => said.slice(0, said.lastIndexOf("Fleet: "));
  stack.settings = { source: sourceAt(1), ringrift: { loop: false }, services: { own: LOOP } };
  expect(printed(await stack.up())).toMatch(/needs an edit.*do not fix.*known faults.*withheld/);
  stack.settings["source"] = sourceAt(2);
  stack.hosts.faults.set("h5", "training");
  for (const next of [await stack.preview(), await stack.up()]) {
    expect(printed(next)).not.toMatch(/needs an edit|do not fix|known fault|withheld/);
    expect(printed(next)).toMatch(
      /Unchanged since the last up: .*4 notes|4 notes are unchanged since the last up: npx fleet preview --details/,
    );
    expect(next.outputs.report).toContain("known faults");
  }
  expect(printed(await stack.preview({ P2P_DETAILS: "1" }))).toContain("known faults");
  codeFaults = ["clean-up", "long-jobs"];
  expect(printed(await stack.up())).toContain("needs an edit for clean-up, long-jobs");
});
