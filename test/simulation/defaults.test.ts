/** A stack that sets nothing but its secret is the safe fleet, and a run says what another choice costs. */

import { TRAINING } from "../../lab/simulation/host";
import { NO_FORWARDERS, SimulatedStack, withoutWaiting } from "./stack";

const HOSTS = ["h1", "h2", "h3", "w4"];
let stack: SimulatedStack;

async function install(settings: Record<string, unknown> = {}): Promise<void> {
  stack = new SimulatedStack(HOSTS);
  stack.settings = settings;
  await stack.up();
}

const started = (): string[] => [...stack.hosts.started].sort();

withoutWaiting();

describe("without p2p:identitySecret", () => {
  it.each(["preview", "up"] as const)("%s stops at once, and names the command", async (verb) => {
    stack = new SimulatedStack(HOSTS);
    stack.settings = { identitySecret: undefined, relay: "on" };
    const probe = jest.spyOn(stack.hosts, "probe");
    await expect(stack[verb]()).rejects.toThrow("Make it with: npx fleet secrets --stack test");
    expect([probe.mock.calls, stack.registered]).toEqual([[], []]);
  });

  it("a fleet without forwarders gets them once it has the secret", async () => {
    await install(NO_FORWARDERS);
    stack.settings = { identitySecret: undefined };
    await expect(stack.up()).rejects.toThrow("npx fleet secrets");
    stack.settings = {};
    expect((await stack.up()).recap.light).toBe("green");
    expect([started(), stack.outputs["identity"]]).toMatchObject([HOSTS, { mode: "required" }]);
    expect(await stack.pending()).toEqual([]);
  });

  it("a fleet with certificates is told to restore it, but can be uninstalled", async () => {
    await install({ relay: "on", standby: "h2" });
    stack.settings["identitySecret"] = undefined;
    await expect(stack.up()).rejects.toThrow(/^p2p:identitySecret is gone.* Restore it/);
    stack.settings["state"] = "absent";
    await stack.up();
    expect(Object.values(stack.states())).toEqual(HOSTS.map(() => "absent"));
    stack.settings["state"] = "present";
    await expect(stack.up()).rejects.toThrow("npx fleet secrets");
  });
});

it("takes the forwarders away with p2p:paths.enabled: false alone", async () => {
  await install({});
  stack.settings["paths"] = { enabled: false };
  const { recap, outputs } = await stack.up();
  expect([recap.light, started()]).toEqual(["green", HOSTS]);
  expect(outputs).not.toHaveProperty("identity");
});

it("has nothing to do when the settings that fleet init used to write are removed", async () => {
  await install({
    paths: { enabled: "auto" },
    ringrift: { loop: false },
    onboarding: "automatic",
    voterRestarts: "groups",
    busyWorkers: "drain",
    observer: true,
    daemonPaths: ["ai-service", "!ai-service/docs", "!ai-service/tests"],
  });
  stack.settings = {};
  expect(await stack.pending()).toEqual([]);
});

describe("a new host", () => {
  it("gets work, because the leader restarts", async () => {
    await install();
    stack.edit("w5", {});
    expect([(await stack.up()).recap.light, started()]).toEqual(["green", ["h1", "w5"]]);
  });

  it("is installed in a yellow run if the quorum cannot spare the leader", async () => {
    await install();
    stack.hosts.faults.set("h3", "off");
    stack.edit("w5", {});
    const { said, recap } = await stack.up();
    expect([recap.light, started()]).toEqual(["yellow", ["w5"]]);
    expect(said).toContain("the leader h1 gives no training to w5");
    stack.hosts.faults.delete("h3");
    await stack.up();
    expect(started()).toContain("h1");
  });

  it.each([{ onboarding: "manual" }, NO_FORWARDERS])("is named as idle with %j", async (given) => {
    await install(given);
    stack.edit("w5", {});
    const idle = "the leader h1 gives no training to w5 until it restarts";
    const { said, recap } = await stack.up();
    expect([recap.light, started()]).toEqual(["yellow", ["w5"]]);
    expect(said).toContain(idle);
    expect(said).toContain("npx fleet restart --stack test h1");
    expect((await stack.up()).said).toContain(idle);
    stack.settings = { ...given, env: { RESTARTS: "all" } };
    expect((await stack.up()).recap.light).toBe("green");
  });
});

it("names the evaluation that a restart ends with p2p:busyWorkers: defer", async () => {
  await install({ busyWorkers: "defer" });
  stack.hosts.faults.set("w4", "evaluation");
  stack.settings["env"] = { STEP: "2" };
  const ended = /the restart ends these jobs: evaluation 5e1f0c2a/;
  expect((await stack.preview()).said).toMatch(ended);
  await stack.up();
  expect(started()).toEqual(HOSTS);
});

it.each([
  [{ ringrift: false }, true],
  [{ ringrift: false, env: { RINGRIFT_QUEUE_MAX_CLAIMED_AGE_HOURS: "3" } }, false],
  [{}, false],
])("with %j, names a training whose claim has expired: %s", async (given, isNamed) => {
  await install(given);
  const runningJobs = [{ ...TRAINING, ageSeconds: 4000 }];
  stack.hosts.moreFacts = (name) => (name === "w4" ? { runningJobs } : {});
  const { said } = await stack.preview();
  expect(said.includes("the training on w4 has run for over an hour")).toBe(isNamed);
});
