/** Retires a host while a part of an API fails. */

import { ACCESS_TOKEN } from "../../../components/features/tunnels/part";
import { NODES } from "../../../components/host/forwarderNames";
import { withoutWaiting } from "../stack";
import { type Command, runCommand } from "./commands";
import { setUp } from "./events";
import { type Machine } from "./machine";
import { type Service, World } from "./world";

withoutWaiting();

let world: World;
afterEach(() => world.close());

const machine = (name: string) => world.prod.machines.get(name) as Machine;
const run = async (more: Partial<Command> = {}): Promise<string> =>
  (await runCommand(world, { verb: "up", stack: "prod", ...more })).lines.join("\n");

async function deploy(service: Service): Promise<void> {
  world = new World([service]);
  await world.start();
  setUp(world);
  await run();
}

it("is red, and says what to do, while Cloudflare is down", async () => {
  await deploy("tunnels");
  expect(await run({ failing: /client\/v4/ })).toMatch(
    /^Fleet: red \(p2p:cloudflare: [^]*^Next:\n +1\. Wait until the API [^]*pulumi up/m,
  );
  expect(await run()).toMatch(/^Fleet: green/m);
});

it("applies everything but a new service token while Cloudflare is down", async () => {
  await deploy("tunnels");
  const { host } = machine("h2");
  const [token, failing] = [host.text(ACCESS_TOKEN), /client\/v4/];
  world.prod.edit("c3", { status: "retired" });
  Object.assign(world.prod.settings["cloudflare"] as object, { accessGeneration: 2 });
  expect(await run({ failing })).toContain("the service token is not replaced yet");
  expect(JSON.parse(host.text(NODES) ?? "")).not.toHaveProperty("nodes.c3");

  // Now the new token exists, and only w5 has it.
  await run({ variables: { P2P_LIMIT: "w5" } });
  world.prod.settings["env"] = { URGENT: "1" };
  const said = await run({ failing, variables: { P2P_ALLOW_QUORUM_LOSS: "true" } });
  expect(said).toMatch(/accept the new service token.*P2P_ALLOW_CUT_OFF/);
  expect(world.prod.hosts.started).toEqual(expect.arrayContaining(["h1", "h2", "c4", "w5"]));
  expect(host.text(ACCESS_TOKEN)).toBe(token);
  await run({ failing, variables: { P2P_ALLOW_CUT_OFF: "true" } });
  expect(host.text(ACCESS_TOKEN)).not.toBe(token);
});

it("keeps the team's device in a rental until the policy can be read", async () => {
  await deploy("tailnet");
  const [rental, failing] = [machine("c3"), /GET.*acl/];
  world.prod.edit("c3", { status: "retired" });
  expect(await run({ failing })).toMatch(/still in the tailnet: c3: without the policy/);
  rental.isOn = false;
  Object.assign(rental.device ?? {}, { lastSeen: "2020-01-01T00:00:00Z" });
  expect(await run({ verb: "orphans", failing })).toContain("box-c3");
  expect([...world.tailnet.devices.values()]).toContain(rental.device);
  expect(await run()).toContain("deleted the devices of c3");
  expect([...world.tailnet.devices.values()]).not.toContain(rental.device);
});
