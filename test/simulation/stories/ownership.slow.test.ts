/** Plays the story of components/features/tailnet/ownership/README.md, on simulated hosts and both simulated APIs. */

import { withoutWaiting } from "../stack";
import { runCommand } from "../walk/commands";
import { type Machine } from "../walk/machine";
import { World } from "../walk/world";

const world = new World(["tailnet", "tunnels"]);
const { tailnet, cloudflare } = world;

withoutWaiting();
beforeEach(() => world.start());
afterEach(() => world.close());

const up = (stack: string) => runCommand(world, { verb: "up", stack });
const hasDevice = ({ devices }: Machine) => devices.some(({ id }) => tailnet.devices.has(id));
const objects = () => ({
  devices: [...tailnet.devices.keys()],
  tunnels: cloudflare.tunnels.map(({ id }) => id),
  policy: tailnet.policy,
});

it("prod removes only what is its own", async () => {
  // 1. The team has logged in two hosts, and the run joins the third.
  const prod = world.addFleet("prod", "hub-1");
  world.turnServicesOn(prod);
  const add = (name: string) => world.addHost(prod, name, { provider: "hetzner" });
  const [hub, byTeam, byRun] = [add("hub-1"), add("gpu-1"), add("gpu-2")];
  for (const machine of [hub, byTeam])
    prod.edit(machine.name, {
      tailscale_ip: machine.logInByHand(`box-${machine.name}`).addresses[0],
    });
  await up("prod");
  expect([hub, byTeam, byRun].map(({ device }) => device?.tags)).toEqual([
    [],
    [],
    ["tag:hetzner-nodes"],
  ]);
  const deployed = objects();
  expect(deployed.tunnels).toHaveLength(4);

  // 2. A copy of the settings, with other machines, changes nothing.
  const copy = world.addFleet("copy", "hub-1");
  world.turnServicesOn(copy);
  world.addHost(copy, "hub-1", { provider: "hetzner" });
  expect((await up("copy")).lines.join("\n")).toContain("p2p:fleetId");
  expect(objects()).toEqual(deployed);

  // 3. Without a state, the hosts prove whose the objects are.
  world.states.set("prod", new Map());
  expect((await up("prod")).isFailed).toBe(false);
  expect(objects()).toEqual(deployed);

  // 4. A namesake appears, and both workers are retired.
  const namesake = tailnet.addDevice("gpu-2", ["tag:hetzner-nodes"]);
  for (const name of ["gpu-1", "gpu-2"]) prod.edit(name, { status: "retired" });
  const { lines } = await up("prod");

  // 5. What is ours is deleted.
  expect(hasDevice(byRun)).toBe(false);
  expect(cloudflare.tunnels.map(({ name }) => name.split(".")[0]).sort()).toEqual(["hub-1", "p2p"]);

  // 6. The other two devices stay, and the run names them.
  expect([hasDevice(byTeam), tailnet.devices.has(namesake.id)]).toEqual([true, true]);
  expect(tailnet.policy).not.toContain(`"${byTeam.device?.addresses[0]}"`);
  expect(lines.join("\n")).toMatch(/their devices stay .*gpu-1 \(box-gpu-1\), gpu-2 \(gpu-2-1\)/);
});
