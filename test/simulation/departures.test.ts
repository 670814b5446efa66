import { renderText } from "../../components/fleet/report/text";
import { NODES } from "../../components/host/forwarderNames";
import { recapOf } from "../components/fleet/plan/screens";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

/** Returns a deployed stack whose rental c5 has just been retired in the inventory. */
async function retiring() {
  const stack = new SimulatedStack(["h1", "h2", "h3", "w4", "c5"]);
  const policy = { workers: { maxUnreachable: "50%" } };
  stack.settings = { policy };
  await stack.up();
  stack.edit("c5", { status: "retired" });
  stack.hosts.moreFacts = (name) => {
    const list = JSON.parse(stack.hosts.host(name).text(NODES) ?? "{}") as { nodes?: object };
    return { listedNodes: Object.keys(list.nodes ?? {}) };
  };
  const probe = jest.spyOn(stack.hosts, "probe");
  const up = async (variables?: Record<string, string>) => {
    probe.mockClear();
    const run = await stack.up(variables);
    const isDialled = probe.mock.calls.some(([all]) => all.some(({ name }) => name === "c5"));
    return { ...run, isDialled, light: run.recap.light };
  };
  return { stack, up, giveBack: () => stack.hosts.faults.set("c5", "off") };
}

it("neither dials nor counts a host after its uninstall, and changes no resource", async () => {
  const { stack, up, giveBack } = await retiring();
  const first = await up();
  giveBack();
  const second = await up();
  const [before, after] = [first, second].map((run) => run.registered.map(({ name }) => name));
  expect(after?.sort()).toEqual(before?.sort());
  stack.settings["source"] = sourceAt(2);
  await up({ P2P_LIMIT: "w4" });
  for (const run of [second, await up()])
    expect(run).toMatchObject({ isDialled: false, light: "green" });
  stack.hosts.faults.set("w4", "off");
  expect((await up()).said).toContain("Fleet: red (1 of 1 worker is unreachable)");
});

it("still knows of the uninstall after a run from an outdated checkout", async () => {
  const { stack, up, giveBack } = await retiring();
  await up();
  giveBack();
  stack.edit("c5", { status: "ready" });
  expect(await up()).toMatchObject({ isDialled: false, light: "yellow" });
  stack.edit("c5", { status: "retired" });
  expect(await up()).toMatchObject({ isDialled: false, light: "green" });
});

const RETURNING = { status: "ready", p2p_key_generation: 2 };

it.each([{ ssh_port: 2222 }, { ssh_host: "192.0.2.77" }, { ssh_jump: "h1" }, RETURNING])(
  "dials it again after the edit %j",
  async (edit) => {
    const { stack, up } = await retiring();
    await up();
    stack.edit("c5", edit);
    expect((await up()).isDialled).toBe(true);
    stack.edit("c5", { status: "retired" });
    await up();
    expect(stack.hosts.host("c5").active).toBeFalsy();
  },
);

it("accepts the uninstall that an earlier version has recorded", async () => {
  const { stack, up } = await retiring();
  Reflect.deleteProperty((await up()).outputs.hosts["c5"] ?? {}, "uninstalledAt");
  expect((await up()).isDialled).toBe(false);
  expect(stack.outputs.hosts?.["c5"]?.uninstalledAt).toBe("192.0.2.105:22");
});

it("uninstalls a host again that a run without a saved state has deployed", async () => {
  const { stack, up } = await retiring();
  const { outputs } = await up();
  stack.edit("c5", RETURNING);
  await up();
  stack.outputs = { ...outputs };
  stack.edit("c5", { status: "retired" });
  expect((await up()).said).toContain("interrupted run: c5. Run up again");
  await up();
  expect(stack.hosts.host("c5").active).toBeFalsy();
});

it("names the edit for a host that was given back before its uninstall", async () => {
  const { stack, up, giveBack } = await retiring();
  await up({ P2P_LIMIT: "w4" });
  giveBack();
  await up();
  expect((await up()).said).toMatch(/for the uninstall: c5\. .* set status: terminated/);
  stack.edit("c5", { status: "terminated" });
  expect(await up()).toMatchObject({ isDialled: false, light: "green" });
});

it("names the command that fetches a retired host's games, as long as it can work", async () => {
  const { stack } = await retiring();
  const commandsOf = async (verb: "up" | "preview") =>
    renderText(await recapOf(stack, verb), 60).match(/npx( fleet.*|$)/gm);
  const archive =
    "npx fleet ssh --stack test c5 'tar -cC /srv/r/ai-service --ignore-failed-read data models' > c5.tar";
  expect(await commandsOf("preview")).toEqual(["npx fleet drain --stack test c5 --collect"]);
  stack.settings["transfers"] = "off";
  expect(await commandsOf("preview")).toEqual([archive]);
  delete stack.settings["transfers"];
  expect(await commandsOf("up")).toEqual([archive]);
});

it("does not call a host that has just left a newcomer, unlike one that has joined", async () => {
  const { stack, up } = await retiring();
  await up();
  delete stack.entries["c5"];
  const unmanaged = ["c5", "vast-9"].map((name) => ({ name, address: null }));
  stack.hosts.moreFacts = () => ({ unmanaged });
  const newcomers = async () => (await stack.preview()).said.match(/\S+(?= is unmanaged)/g);
  expect(await newcomers()).toEqual(["vast-9"]);
  // If the daemons still hear it a day later, it has joined again.
  const since = new Date(Date.now() - 86_400_000).toISOString();
  stack.outputs["leftNumbers"] = [{ node: "c5", number: 5, since }];
  expect(await newcomers()).toEqual(["c5", "vast-9"]);
});

it("advises fleet prune from 100 entries on, and keeps them in the daemon's copy", async () => {
  const stack = new SimulatedStack(["h1"]);
  for (let id = 1; id < 100; id++) stack.edit(`c${id}`, { status: "terminated" });
  expect((await stack.up()).said).not.toContain("prune");
  stack.edit("c100", { status: "destroyed" });
  expect((await stack.up()).said).toMatch(/Fleet: green.* 100 entries .* npx fleet prune/);
  const copy = stack.hosts.host("h1").text("/srv/r/ai-service/config/distributed_hosts.yaml");
  expect(copy?.match(/\bc\d+"?:/g)).toHaveLength(100);
});
