/** When the daemons require a cluster token that is only set. */

import { requiredToken } from "../../components/host/render";
import { NO_FORWARDERS, SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const HOSTS = ["h1", "h2", "h3"];
let stack: SimulatedStack;

const requiring = () =>
  stack.hosts
    .all()
    .flatMap(({ name, active }) => (active && requiredToken(active.release) ? name : []));

async function withToken(settings: object = {}): Promise<void> {
  stack = new SimulatedStack(HOSTS);
  stack.settings = { ...settings };
  await stack.up();
  stack.settings["clusterToken"] = "a-planted-token";
}

it("is required on every host that answers", async () => {
  await withToken();
  stack.edit("w4", {});
  stack.hosts.withoutSsh.add("w4");
  await stack.up();
  expect(requiring()).toEqual(HOSTS);
  stack.hosts.withoutSsh.clear();
  await stack.up();
  expect([requiring(), await stack.pending()]).toEqual([[...HOSTS, "w4"], []]);
});

it("does not wait for a self-managed node that has fallen silent", async () => {
  stack = new SimulatedStack(HOSTS);
  stack.edit("mac", { p2p_managed: false });
  await stack.up();
  const mac = { active: "direct", up: ["direct"], down: {}, daemon: "up" };
  stack.hosts.moreFacts = (_, { paths }) => ({ paths: paths && { ...paths, watched: { mac } } });
  await stack.up();
  mac.up = [];
  stack.settings["clusterToken"] = "a-planted-token";
  await stack.up();
  expect(requiring()).toEqual(HOSTS);
});

it("is not required without forwarders, nor in the run that brings them", async () => {
  await withToken(NO_FORWARDERS);
  await stack.up();
  expect([requiring(), stack.hosts.started]).toEqual([[], []]);
  stack.settings = { clusterToken: stack.settings["clusterToken"] };
  expect((await stack.up()).said).toContain("none is seen yet on h1, h2, h3");
  expect(requiring()).toEqual([]);
  await stack.up();
  expect(requiring()).toEqual(HOSTS);
});

it("waits for a self-managed node's forwarder, and stays required if that falls silent", async () => {
  await withToken();
  stack.edit("mac", { p2p_managed: false });
  expect((await stack.up()).said).toContain("none is seen yet on mac");
  expect(requiring()).toEqual([]);
  const mac = { active: "direct", up: ["direct"], down: {}, daemon: "up" };
  stack.hosts.moreFacts = (_, { paths }) => ({ paths: paths && { ...paths, watched: { mac } } });
  await stack.up();
  expect(requiring()).toEqual(HOSTS);
  stack.hosts.moreFacts = () => ({});
  await stack.up();
  expect(requiring()).toEqual(HOSTS);
});
