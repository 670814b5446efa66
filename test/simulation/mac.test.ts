/** What a run decides about a Mac. test/e2e/mac.soak.test.ts runs the installer itself. */

import { type Phase } from "../../components/host/remoteText";
import { SUDO_REFUSED } from "../../components/host/sudoPassword";
import { type TimedScript } from "../../components/host/connector";
import { unpackFolder } from "../../components/selfManaged/packedFolder";
import { SimulatedStack, withoutWaiting } from "./stack";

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
    ["activate", folder],
  ]);
  expect(calls()).toEqual([]);
});

it.each([
  [true, true, "write p2p_managed: installer in its entry"],
  [false, true, "npx fleet outputs --host h1"],
  [undefined, true, "npx fleet outputs --host h1"],
  ["installer", false, "its sudo needs a password, so run npx fleet install h1"],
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

it("is yellow while the leader refuses a host", async () => {
  const stack = new SimulatedStack(["h1", "h2", "h3"]);
  await stack.up();
  stack.hosts.moreFacts = (name) => (name === "h1" ? { refusedWork: ["h3"] } : {});
  expect((await stack.up()).said).toMatch(/Fleet: yellow.* run npx fleet restart h1/);
});

it("warns of storage_paths until they name the folders that the standby copies", async () => {
  const stack = new SimulatedStack(["h1", "h2", "h3"]);
  stack.settings = {
    fleetSecret: "0123456789abcdef".repeat(4),
    paths: { enabled: true },
    standby: { host: "h2" },
  };
  stack.edit("h1", {
    storage_paths: { models: "/Volumes/Data/models", logs: "/Volumes/Data/logs" },
  });
  expect((await stack.preview()).said).toContain(
    "storage_paths of h1: models (/Volumes/Data/models). ",
  );
  stack.edit("h1", { storage_paths: { models: "/srv/r/ai-service/models/" } });
  expect((await stack.preview()).said).not.toContain("storage_paths");
});
