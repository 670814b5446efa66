import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { startWithUserData } from "./cloudInit";
import { FIRST, GuestLab, MOST_SECONDS } from "./guestLab";
import { type LabFleet } from "./labFleet";
import { preferLab } from "./preferLab";

jest.setTimeout(1_800_000);

const MANY = Array.from({ length: 20 }, (_, index) => `m${index + 1}`);
/** Machines with systemd and cloud-init, by host. Lambda's machines are identified only by their host name. */
const MACHINES = {
  u1: { provider: "vultr", id: "0b7c2a5e-9d1f-4c3e-8a6b-5f2d1e0c9b8a", user: "root" },
  u2: { provider: "hetzner", id: "42712003", user: "root" },
  u3: { provider: "lambda", id: "203-0-113-7", user: "ubuntu" },
  u4: { provider: "aws", id: "i-0abc1234def567890", user: "root" },
} as const;
const VIRTUAL = Object.entries(MACHINES);

onLab("machines that start by themselves", () => {
  const lab = new GuestLab({ containers: MANY, machines: MACHINES });
  let fleet: LabFleet;

  beforeAll(async () => {
    await lab.boot();
    fleet = lab.fleet;
    preferLab(fleet.lab.id);
    await lab.converge();
  });
  afterAll(() => lab.down());

  it("returns on an empty disk as the same node and the same device", async () => {
    await lab.start(FIRST, "4711003");
    await lab.joined(FIRST, "4711003");
    // The node may join the mesh through its tunnel before it has a device.
    await until(async () => (await lab.device(FIRST)) !== undefined, 300_000, 1_000);
    const before = await lab.device(FIRST);
    expect(before).toBeDefined();
    const address = async () => (await lab.mesh.status("h1"))?.all_peers["vast-4711003"]?.host;
    const known = await address();
    await fleet.lab.recreate(FIRST);
    await lab.start(FIRST, "4711003");
    expect(await lab.joined(FIRST, "4711003")).toBeLessThanOrEqual(MOST_SECONDS);
    expect(await address()).toBe(known);
    expect(await until(async () => (await lab.device(FIRST)) === before, 60_000, 1_000)).toBe(true);
  });

  it("accepts machines with cloud-init that have only their user data, also after a reboot", async () => {
    await Promise.all(
      VIRTUAL.map(async ([host, { provider, id }]) => {
        const userData = await lab.command(
          "outputs",
          "--format",
          "onstart",
          "--provider",
          provider,
        );
        await startWithUserData(fleet.lab, host, { id, hostname: id, userData });
      }),
    );
    const all = VIRTUAL.map(([host, { provider, id }]) => lab.joined(host, id, provider));
    for (const seconds of await Promise.all(all)) expect(seconds).toBeLessThanOrEqual(MOST_SECONDS);
    const [first] = VIRTUAL;
    if (!first) throw new Error("no machine");
    const [host, { provider, id }] = first;
    expect(await until(async () => (await lab.device(host)) !== undefined, 300_000, 1_000)).toBe(
      true,
    );
    const before = await lab.device(host);
    await fleet.lab.restart(host);
    await lab.joined(host, id, provider);
    expect(await until(async () => (await lab.device(host)) === before, 60_000, 1_000)).toBe(true);
    const log = await fleet.lab.inside(host, ["cat", "/var/log/p2p-node.log"]);
    expect(log.stdout).toBe(`${provider}-${id} is a node, and systemd runs it\n`);
  });

  it(`is unique: ${MANY.length} machines at once are as many nodes and devices`, () =>
    lab.expectUnique(MANY));
});
