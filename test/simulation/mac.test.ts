/** What a run decides about a Mac. test/e2e/mac.soak.test.ts runs the installer itself. */

import type * as pulumi from "@pulumi/pulumi";
import { whyTakenBack, whyUnproven } from "../../cli/shared/mac/code";
import { type NodeFolder, unpackFolder } from "../../components/features/selfManaged/packedFolder";
import { findRefusals } from "../../components/fleet/work/activity";
import { type TimedScript } from "../../components/host/connector";
import { type Facts } from "../../components/host/facts";
import { type Phase } from "../../components/host/remoteText";
import { SUDO_REFUSED } from "../../components/host/sudoPassword";
import { loadInventory } from "../../hosts/inventory";
import { type FleetPlan } from "../../hosts/plan/types";
import { NO_ANSWERS } from "../../lab/simulation/facts";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

/** Returns a stack whose leader h1 is a Mac, and the folders that it is sent. Its installer reports success. */
function withMac(p2p_managed: unknown, hasSudo = true) {
  const stack = new SimulatedStack(["h1", "h2", "h3"]);
  const sent: [Phase, string[]][] = [];
  stack.edit("h1", { p2p_managed, supervisor: "launchd" });
  stack.hosts.moreFacts = (name) => (name === "h1" ? { init: "launchd" } : {});
  const answer = ({ command, stdin }: TimedScript) => {
    const phase = /--phase (\w+)/.exec(command)?.[1] as Phase | undefined;
    if (!phase) return { code: hasSudo ? 0 : SUDO_REFUSED, stdout: "" };
    sent.push([phase, Object.keys(unpackFolder(stdin.trim())?.files ?? {})]);
    return { code: 0, stdout: JSON.stringify({ phase, ok: true }) };
  };
  stack.hosts.run = (_, script) =>
    Promise.resolve({ ok: true, milliseconds: 1, stderr: "", ...answer(script) });
  return { stack, sent, calls: () => stack.hosts.calls.filter((call) => call.startsWith("h1")) };
}

it("sends the folder with each command, and nothing in a preview", async () => {
  const { stack, sent, calls } = withMac("installer");
  expect(await stack.pending()).toContain("h1-activate: runs");
  expect(sent).toEqual([]);
  await stack.up();
  const folder = expect.arrayContaining(["install.sh", "node.json"]) as unknown;
  expect(sent).toEqual([
    ["prepare", folder],
    ["secrets", folder],
    ["activate", folder],
  ]);
  expect(calls()).toEqual([]);
});

it.each([
  [true, true, "Write p2p_managed: installer in the entry of the leader h1"],
  [false, true, "npx fleet outputs --stack test --host h1"],
  [undefined, true, "npx fleet outputs --stack test --host h1"],
  ["installer", false, "its sudo asks for a password: npx fleet install h1"],
])(
  "sends nothing with p2p_managed: %s and passwordless sudo: %s",
  async (value, hasSudo, advice) => {
    const { stack, sent, calls } = withMac(value, hasSudo);
    expect((await stack.up()).said).toContain(advice);
    expect([sent, calls()]).toEqual([[], []]);
  },
);

it("calls a Mac that sleeps unreachable", async () => {
  const { stack, sent } = withMac("installer");
  stack.hosts.faults.set("h1", "off");
  await stack.up();
  expect([stack.states()["h1"], sent]).toEqual(["unreachable", []]);
});

it("is yellow while the leader refuses a host, with p2p:onboarding: manual", async () => {
  const stack = new SimulatedStack(["h1", "h2", "h3"]);
  stack.settings = { onboarding: "manual" };
  await stack.up();
  stack.hosts.moreFacts = (name) => (name === "h1" ? { refusedWork: ["h3"] } : {});
  expect((await stack.up()).said).toMatch(
    /Fleet: yellow.* Next: 1\. Restart the leader.*: npx fleet restart --stack test h1/,
  );
});

it("warns of storage_paths until they name the folders that the standby copies", async () => {
  const stack = new SimulatedStack(["h1", "h2", "h3"]);
  stack.settings = {
    standby: { host: "h2" },
  };
  stack.edit("h1", {
    storage_paths: { models: "/Volumes/Data/models", logs: "/Volumes/Data/logs" },
  });
  expect((await stack.preview()).said).toContain(
    "storage_paths of h1: models (/Volumes/Data/models))",
  );
  for (const [archive, warns] of [
    ["/Volumes/Data/", false],
    ["/Volumes/Da", true],
  ] as const) {
    stack.settings["standby"] = { host: "h2", archives: [archive] };
    expect((await stack.preview()).said.includes("storage_paths")).toBe(warns);
  }
  stack.edit("h1", { storage_paths: { models: "/srv/r/ai-service/models/" } });
  expect((await stack.preview()).said).not.toContain("storage_paths");
});

it("gives a Mac the exporter", async () => {
  const { stack, sent } = withMac("installer");
  const pin = (version: string) => ({ version, sha256: { x86_64: "a".repeat(64) } });
  stack.settings = { monitoring: { prometheus: pin("3.13.7"), alertmanager: pin("0.35.1") } };
  await stack.up();
  expect(sent[0]?.[1]).toContain("services/com.ringrift.p2p-exporter.plist");
});

it.each([
  ["deploys without an archive", true, 2],
  ["holds a host without a working folder", undefined, 1],
] as const)("%s, and names its volume", async (_, isArchive, version) => {
  const stack = new SimulatedStack(["h1", "h2", "h3", "h4"]);
  stack.settings = { source: sourceAt(1) };
  await stack.up();
  const problem = { mount: "/Volumes/Data", cause: "unmounted", isArchive } as const;
  stack.hosts.moreFacts = (name) => (name === "h1" ? { storage: [problem] } : {});
  stack.settings = { source: sourceAt(2) };
  expect((await stack.up()).said).toContain("/Volumes/Data is not mounted");
  expect(stack.hosts.host("h1").commit).toBe(sourceAt(version).commit);
});

it("names a watchdog of the team's loop, with the command that ends it", async () => {
  const stack = new SimulatedStack(["h1", "h2", "h3"]);
  stack.settings = {
    ringrift: true,
  };
  const ownLoops: Facts["ownLoops"] = [
    { kind: "process", id: "7", role: "watchdog", variables: {}, stop: ["sudo kill 7"] },
  ];
  stack.hosts.moreFacts = (name) => (name === "h1" ? { ownLoops } : {});
  const { said, recap } = await stack.up();
  expect(said).toContain("process 7 (loop watchdog)");
  expect(recap.next?.command).toMatch(/^npx fleet ssh --stack \S+ h1 'sudo kill 7'$/);
});

describe("a leader that cannot be inspected", () => {
  const refused = { failedInARow: 15, lastStatus: 403, lastAgeSeconds: 2, failingSeconds: 200 };
  const workerWith = (answers: object) =>
    ({ paths: { activity: { leaderAnswers: { ...NO_ANSWERS, ...answers } } } }) as Facts;

  it.each([
    ["refuses if its workers are refused, or busy", [refused, { lastAgeSeconds: 900 }], true],
    ["may still take its role", [{ ...refused, failingSeconds: 90 }], false],
    ["works if it has served another worker", [refused, { servedAgeSeconds: 60 }], false],
    ["is not judged by old answers", [{ ...refused, lastAgeSeconds: 100 }], false],
  ])("%s", (_, workers, refuses) => {
    const facts = workers.map((answers, index) => [`w${index}`, workerWith(answers)] as const);
    expect(findRefusals("h1", new Map(facts)) !== undefined).toBe(refuses);
  });

  it.each([
    ["refuses if a probe without root finds its daemon up", { uptimeSeconds: 900 }, true],
    ["does not refuse while its daemon is down", null, false],
    ["does not refuse because of the outage before its start", { uptimeSeconds: 20 }, false],
  ])("%s", (_, health, refuses) => {
    const facts = new Map([
      ["h1", { elevated: false, health } as Facts],
      ["w1", workerWith(refused)],
    ]);
    expect(findRefusals("h1", facts) !== undefined).toBe(refuses);
  });
});

describe("the folder of a Mac with a password", () => {
  let stack: SimulatedStack;

  /** Returns why `fleet install` and `fleet deploy` would refuse it. */
  async function refusals(facts = new Map<string, Facts>(), skipsChecks = false) {
    const { outputs } = stack;
    const folders = outputs["nodeFolders"] as pulumi.Output<Record<string, string>>;
    const packed = await new Promise<string>(
      (resolve) => void folders.apply(({ h1 = "" }) => resolve(h1)),
    );
    const planned = loadInventory(stack.inventoryText(), "hosts.yaml").plan as FleetPlan;
    const evidence = { folder: unpackFolder(packed) as NodeFolder, outputs, plan: planned, facts };
    return [whyTakenBack(evidence), whyUnproven(evidence, skipsChecks)].join(" | ");
  }

  beforeEach(async () => {
    ({ stack } = withMac("installer", false));
    stack.edit("h1", { venv_activate: "source /Users/team/venv/bin/activate" });
    stack.edit("h4", {});
    stack.settings = { source: sourceAt(1), allowQuorumLoss: true };
    await stack.up();
    stack.settings["source"] = sourceAt(2);
  });

  it("is deployed only after a canary, and refused after the fleet's rollback", async () => {
    await stack.up({ P2P_LIMIT: "h1" });
    expect(await refusals()).toBe(" | no canary has proven this code");
    const runsIt = new Map([["h4", { release: { goodCommit: sourceAt(2).commit } } as Facts]]);
    expect(await refusals(runsIt)).toContain("P2P_SKIP_CHECKS=true");
    expect(await refusals(runsIt, true)).toBe(" | ");
    await stack.up();
    expect(await refusals()).toBe(" | ");
    const rolledBackFrom = { commit: sourceAt(2).commit, at: "noon", ofFleet: "noon" };
    const release = { good: "r1", goodCommit: sourceAt(1).commit, rolledBackFrom };
    const facts = { release } as Facts;
    expect(await refusals(new Map([["h4", facts]]))).toBe(" | ");
    expect(await refusals(new Map([["h2", facts]]))).toMatch(/rolled back \| .*rolled back$/);
  });

  it("is refused if the canary has rejected its commit", async () => {
    stack.hosts.crashes = (release) => JSON.stringify(release).includes(sourceAt(2).commit);
    await stack.up();
    expect(await refusals()).toMatch(/rejected.* \| .*rejected/);
  });
});
