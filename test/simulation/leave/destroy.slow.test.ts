/** What `fleet destroy` checks first, what it leaves on purpose, and what it says of that. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { NO_FORWARDERS, withoutWaiting } from "../stack";
import { Project } from "./project";

withoutWaiting();

let project: Project;
let before: Map<string, string>;

beforeEach(async () => {
  project = await new Project().start();
  before = project.things();
  await project.run("up");
});
afterEach(() => project.world.close());

const isEmpty = () => project.world.states.get("prod")?.size === 0;
const hasTests = () => project.world.tailnet.policy.includes('"deny"');

it.each([
  ["Tailscale", /api\/v2/, /the tailnet cannot be read: .*503/],
  ["Cloudflare", /client\/v4/, /Cloudflare cannot be read: .*503/],
])("changes nothing while %s refuses its requests", async (_, failing, reason) => {
  const deployed = project.things();
  for (const word of ["--dry-run", "--yes"]) {
    const { code, stdout } = await project.destroy([word], { preview: { failing } });
    expect([code, stdout]).toEqual([1, expect.stringMatching(reason)]);
  }
  expect([project.differencesFrom(deployed), project.prod.settings["state"]]).toEqual([
    [],
    "present",
  ]);
});

it("names a stopped rental in the plan, the ending and a repeat, and removes it once it is back", async () => {
  project.stop("c4");
  for (const word of ["--dry-run", "--yes", "--yes"]) {
    const { code, ending } = await project.destroy([word]);
    expect(code).toBe(0);
    expect(ending).toMatch(/runs on c4 \(status: stopped\).*status: retired/s);
    expect(ending).toMatch(/their devices, which stay.*admin console: c4 \(c4\)/);
    expect(ending).toMatch(/part of the tailnet's policy stays.*"p2p-fleet:".*tag:vast-nodes/);
    expect(ending).toContain("add this rule to its grants");
  }
  expect(project.differencesFrom(before)).toEqual(["device c4", "policy", "software c4"]);
  expect([isEmpty(), hasTests()]).toEqual([true, false]);

  project.machine("c4").isOn = true;
  project.prod.edit("c4", { status: "retired" });
  const { code, ending } = await project.destroy(["--yes"]);
  expect([code, project.differencesFrom(before), isEmpty()]).toEqual([0, ["policy"], true]);
  expect(ending).not.toContain("c4");
});

it("deletes no device that only its name ties to a host", async () => {
  for (const name of ["c3", "c4"]) project.stop(name);
  await project.destroy(["--yes"]);
  project.machine("c3").isOn = true;
  project.prod.edit("c3", { status: "ready" });
  for (const name of ["c4", "w2"]) project.prod.edit(name, { status: "terminated" });
  project.world.tailnet.addDevice("w2", ["tag:vultr-nodes"]).connectedToControl = false;
  const { code, ending } = await project.destroy(["--yes"]);
  expect([code, project.differencesFrom(before)]).toEqual([
    0,
    ["device c4", "device w2", "policy", "software c4"],
  ]);
  expect(ending).toMatch(/their devices stay.*admin console: c4 \(c4\), w2 \(w2\)/);
});

it("deletes the device of a terminated machine, and a host's former device, also without forwarders", async () => {
  project.world.close();
  project = await new Project().start();
  project.prod.settings = { ...NO_FORWARDERS, tailnet: project.prod.settings["tailnet"] };
  before = project.things();
  await project.run("up");
  project.machine("w2").rebuild();
  await project.run("up");
  project.machine("c4").rebuild();
  project.prod.edit("c4", { status: "terminated" });
  expect(project.deviceNames()).toContain("w2-1.example.ts.net");
  expect([(await project.destroy(["--yes"])).code, project.differencesFrom(before)]).toEqual([
    0,
    ["policy"],
  ]);
});

it("keeps the records of devices that it could not delete, although their hosts no longer answer", async () => {
  const { code, stdout } = await project.destroy(["--yes", "--json"], {
    up: { failing: /DELETE.*device/ },
  });
  expect([code, isEmpty()]).toEqual([1, false]);
  expect(JSON.parse(stdout)).toMatchObject({
    destroyed: false,
    failures: [expect.stringContaining("c3, c4, w2")],
  });
  for (const machine of project.world.machines) machine.isOn = false;
  for (const round of [1, 2])
    expect([round, (await project.destroy(["--yes"])).code]).toEqual([round, 0]);
  expect(project.differencesFrom(before)).toEqual(["policy"]);
});

it("names the tests that an earlier version has left, and does not bring back a policy that the team has restored", async () => {
  const { tailnet } = project.world;
  const withTests = tailnet.policy;
  project.stop("c4");
  await project.destroy(["--yes"]);
  tailnet.policy = withTests;
  expect((await project.destroy(["--yes"])).ending).toContain("delete its tests");
  tailnet.policy = before.get("policy") ?? "";
  project.machine("c4").isOn = true;
  project.prod.edit("c4", { status: "ready" });
  const { code, ending } = await project.destroy(["--yes"]);
  expect([code, project.differencesFrom(before)]).toEqual([0, []]);
  expect(ending).not.toContain("p2p-fleet:");
});

it.each(["before the first attempt", "between two attempts"])(
  "keeps a policy that the team has restored %s",
  async (when) => {
    if (when === "between two attempts")
      await project.destroy(["--yes"], { up: { failing: /DELETE.*device/ } });
    project.world.tailnet.policy = before.get("policy") ?? "";
    const { code, ending } = await project.destroy(["--yes"]);
    expect([code, project.differencesFrom(before), isEmpty()]).toEqual([0, [], true]);
    expect(ending).not.toContain("p2p-fleet:");
  },
);

it("advises no run for a policy that no run writes any more, and spares the team's own tags", async () => {
  const base = join(project.world.folder, "policy.hujson");
  writeFileSync(base, before.get("policy") ?? "");
  Object.assign(project.prod.settings["tailnet"] as object, { policy: { base } });
  await project.run("up");
  const { ending } = await project.destroy(["--yes"]);
  expect(ending).toContain(`add this rule to its grants, and to those of ${base}: {`);
  // The team's policy had this tag before the first run.
  expect(ending).toMatch(/tags that your own rules and scripts do not use: .*tag:vast-nodes/);
});

it("names what a killed run has made, and no state has", async () => {
  project.world.states.set("prod", new Map());
  const { code, ending } = await project.destroy(["--yes"]);
  expect(code).toBe(0);
  const left = project.differencesFrom(before).filter((thing) => thing !== "policy");
  expect(left).not.toEqual([]);
  for (const thing of left) expect(ending).toContain(thing.replace(/^\S+ /, ""));
  expect(ending).toMatch(/delete its tests.*fleet orphans --remove/s);
});

it("lists no name that a red run has deleted, and that run does not deny the deletion", async () => {
  const names = () =>
    [...project.world.cloudflare.account.records.values()].map(({ name }) => name);
  const listed = async () =>
    (JSON.parse((await project.destroy(["--dry-run", "--json"])).stdout) as { dnsNames: string[] })
      .dnsNames;
  const count = names().length;
  project.prod.edit("c4", { status: "retired" });
  project.prod.hosts.faults.set("h1", "stopped");
  project.prod.hosts.faults.set("w2", "off");
  project.machine("c3").isOn = project.machine("w2").isOn = false;
  const { isFailed, lines } = await project.run("up");
  expect([isFailed, names().length]).toEqual([true, count - 1]);
  expect(lines.join(" ")).not.toMatch(/nothing is deleted/);
  expect(await listed()).toEqual(names().sort());
  project.prod.hosts.faults.clear();
  project.machine("c3").isOn = project.machine("w2").isOn = true;
  await project.run("up");
  expect(await listed()).toEqual(names().sort());
});

it("asks to remove a host of another stack from the inventory, and names no flag that it lacks", async () => {
  const { host } = project.machine("w2");
  host.prepared &&= { ...host.prepared, stack: "live" };
  const { code, stdout, stderr } = await project.destroy(["--yes"]);
  expect([code, stdout]).toEqual([
    1,
    expect.stringMatching(/w2: it belongs to the stack live\n.*1\. Remove w2 from this/s),
  ]);
  expect(stdout + stderr).not.toMatch(/claim.hosts/i);
});
