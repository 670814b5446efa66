/** A new cluster token comes into force while a rental is dead, and only through a person's run. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RECORDS_FOLDER } from "../../components/features/repair/records";
import { REPAIR_VARIABLE } from "../../components/fleet/settings/unattended";
import { SimulatedStack, withoutWaiting } from "./stack";

// The real function would read this whole package in every run.
jest.mock("../../components/features/repair/programDigest", () => ({
  ...jest.requireActual<object>("../../components/features/repair/programDigest"),
  programDigest: () => "the same",
}));

withoutWaiting();

const HOSTS = ["h1", "h2", "h3", "w4", "w5"];
const [OLD, NEW] = ["the-old-token", "the-new-token"];
const folder = mkdtempSync(join(tmpdir(), "token-"));
let stack: SimulatedStack;

const having = (token: string): string[] =>
  HOSTS.filter((name) => {
    const host = stack.hosts.host(name);
    return host.text(host.setting("RINGRIFT_CLUSTER_AUTH_TOKEN_FILE"))?.trim() === token;
  });
const named = ({ said }: { said: string }) =>
  /the old cluster token still works on: (\w+(, \w+)*)/.exec(said)?.[1];
const pass = () => stack.up({ [REPAIR_VARIABLE]: join(folder, "result.json") });

beforeEach(async () => {
  stack = new SimulatedStack(HOSTS);
  stack.settings = { clusterToken: OLD, repair: "on" };
  stack.hosts.handlers.push((_, { command }) =>
    command.includes(`cat ${RECORDS_FOLDER}/`) ? "notes-done" : undefined,
  );
  await stack.up();
  stack.hosts.faults.set("w5", "off");
});
afterAll(() => rmSync(folder, { recursive: true }));

it("reaches every free host, and each recap names those that keep the old one", async () => {
  expect(named(await stack.up())).toBeUndefined();
  stack.hosts.faults.set("w4", "training");
  stack.settings["clusterToken"] = NEW;
  expect(named(await stack.preview())).toBe("w4, w5");
  expect([named(await stack.up()), having(OLD)]).toEqual(["w4, w5", ["w4", "w5"]]);
  stack.hosts.faults.delete("w4");
  expect([named(await stack.up()), having(OLD)]).toEqual(["w5", ["w5"]]);

  stack.hosts.faults.clear();
  expect([named(await pass()), stack.hosts.started]).toEqual([undefined, ["w5"]]);
  expect(having(NEW)).toEqual(HOSTS);
});

it("names a paused host, also in a stack that has no record of its token", async () => {
  stack.outputs = { ...stack.outputs, token: undefined };
  stack.edit("w4", { status: "maintenance" });
  stack.settings["clusterToken"] = NEW;
  expect(named(await stack.up())).toBe("w4, w5");
});

it("is not begun by a pass of repair, which still starts a daemon", async () => {
  // A voter's forwarder is down, so the dead rental delays the change.
  stack.hosts.moreFacts = (name, { paths }) =>
    name === "h3" && paths ? { paths: { ...paths, lendsToken: false } } : {};
  stack.settings["clusterToken"] = NEW;
  expect(named(await stack.up())).toBe(HOSTS.join(", "));

  stack.hosts.moreFacts = () => ({});
  stack.hosts.faults.clear();
  stack.hosts.faults.set("w4", "stopped");
  expect(named(await pass())).toBe(HOSTS.join(", "));
  expect([stack.hosts.started, having(OLD)]).toEqual([["w4"], HOSTS]);
  await stack.up();
  expect(having(NEW)).toEqual(HOSTS);
});
