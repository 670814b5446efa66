/** A plan says what a change means, in one order, and folds what follows from that. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { renderPreview } from "../../../../cli/ci/markdown";
import { ARGUMENTS_VARIABLE } from "../../../../components/fleet/common/engineCommand";
import { recapVariable } from "../../../../components/fleet/common/recapFile";
import { renderRun } from "../../../../components/fleet/plan/outlook";
import { differences } from "../../../../components/fleet/plan/values";
import { type RunRecap } from "../../../../components/fleet/report/commits";
import { SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";
import { runCommand } from "../../../simulation/walk/commands";
import { World } from "../../../simulation/walk/world";
import { recapOf, screensOf } from "./screens";

withoutWaiting();

const terminal = async (stack: SimulatedStack, variables = {}) =>
  screensOf(await recapOf(stack, "preview", variables)).terminal;
const linesOf = (text: string): string[] => text.trimEnd().split("\n");

async function installed(count: number, edit?: (stack: SimulatedStack) => unknown) {
  const stack = new SimulatedStack(Array.from({ length: count }, (_, index) => `h${index + 1}`));
  stack.settings = {
    source: sourceAt(1),
    paths: { enabled: true },
    identitySecret: "i".repeat(40),
  };
  edit?.(stack);
  await stack.up();
  return stack;
}

describe("a replaced voter on four hosts with a tailnet and tunnels", () => {
  let world: World;
  const preview = async (): Promise<RunRecap> => {
    const file = join(world.folder, "recap.json");
    const variables = { [recapVariable("preview")]: file };
    await runCommand(world, { verb: "preview", stack: "prod", variables });
    return JSON.parse(readFileSync(file, "utf8")) as RunRecap;
  };
  beforeAll(async () => {
    world = new World(["tailnet", "tunnels"]);
    await world.start();
    const fleet = world.addFleet("prod", "h1");
    for (const name of ["h1", "h2", "h3", "h4"]) world.addHost(fleet, name, {});
    fleet.voters = ["h1", "h2", "h3"];
    world.turnServicesOn(fleet);
    Object.assign(fleet.settings, { source: sourceAt(1), ringrift: true });
    await runCommand(world, { verb: "up", stack: "prod" });
    fleet.voters = ["h1", "h2", "h4"];
  });
  afterAll(() => world.close());

  it("takes at most 28 lines, and names both hosts in the first three", async () => {
    const screen = screensOf(await preview()).terminal;
    expect(linesOf(screen).length > 28 && screen).toBe(false);
    expect(linesOf(screen).slice(0, 3)).toContain("  h4 replaces h3 as a voter");
    expect(screen).toContain("  peer list: -h3 +h4\n");
    expect(screen).toContain("Restarts:\n  h1, h2, h3, h4: restart the daemon\n");
    expect(screen).not.toMatch(/127\.|Cannot be undone|\.json/);
    // Voters guard the training loop's port, so it opens on h3 and closes on h4.
    expect(screen.match(/\w+(?=:\n +firewall: )/g)).toEqual(["h3", "h4"]);
    expect(screen).toMatch(/\nNext:\n.*\n +pulumi up --stack prod\n$/);
  });

  it("keeps the rest for --details, the JSON and the comment's folded part", async () => {
    const recap = await preview();
    const peers = /--peers: -127[\d.]+:8770 \(h3\) \+127[\d.]+:8770 \(h4\)/;
    expect(renderRun(recap, 96, undefined, true)).toMatch(peers);
    expect(recap.plan?.entries).toContainEqual(
      expect.objectContaining({ section: "irreversible", name: "service entry", hosts: ["h3"] }),
    );
    const comment = renderPreview("preview", { stack: "prod", code: 0, recap, output: "" });
    const [open, folded] = comment.split("<details><summary>The plan in detail");
    expect([peers.test(open!), peers.test(folded!)]).toEqual([false, true]);
    expect(folded).toMatch(/Changed values:\n[^]*service entry: removed/);
    expect(folded).not.toContain("Cannot be undone");
  });
});

it("says in its total that the leader changes, and asks for nothing before a move that takes the data along", async () => {
  const stack = await installed(4, ({ settings }) => (settings["ringrift"] = true));
  stack.leader = "h2";
  const { comment } = screensOf(await recapOf(stack, "preview"));
  expect(comment).toMatch(/^### .* hosts to change, the leader to change\n/);
  expect(await terminal(stack)).toMatch(/\nNext:\n {2}1\. If this plan is what you want/);
});

it("says in words what a former leader loses when it returns, and what a new token changes", async () => {
  const stack = await installed(4, ({ settings }) => (settings["clusterToken"] = "a".repeat(40)));
  stack.hosts.faults.set("h1", "off");
  stack.leader = "h2";
  await stack.up();
  stack.hosts.faults.delete("h1");
  const plan = await terminal(stack);
  expect(plan).toContain("check at the start whether another host leads: on → off");
  expect(plan).toContain("commands that rent or destroy machines: blocked → allowed");
  expect(plan).not.toMatch(/command:|PATH/);
  await stack.up();
  stack.settings["clusterToken"] = "b".repeat(40);
  expect(await terminal(stack)).toContain("TOKEN_FILE: the file with the new secret\n");
});

it("shows the stand-in for a provider's key, and hides a real one", () => {
  const after = { HCLOUD_TOKEN: "withheld-by-p2p-fleet", VAST_API_KEY: "hunter2-hunter2" };
  expect(differences({}, after).map(({ text }) => text)).toEqual([
    "(not set) → withheld-by-p2p-fleet",
    "(not set) → (hidden)",
  ]);
});

it("folds no file if the stack does not know its last inventory", async () => {
  const stack = await installed(4);
  stack.voters = ["h1", "h2", "h4"];
  stack.outputs = { ...stack.outputs, inputs: undefined };
  const screen = await terminal(stack);
  expect(screen).toContain("h4 replaces h3 as a voter");
  expect(screen).toContain("distributed_hosts.yaml: new content");
});

it("shows what no named change explains, such as the files of a host that has missed a run", async () => {
  const stack = await installed(5);
  stack.hosts.faults.set("h5", "off");
  stack.voters = ["h1", "h2", "h4"];
  await stack.up();
  stack.hosts.faults.clear();
  stack.edit("h6", {});
  const screen = await terminal(stack);
  expect(screen).toMatch(/Changed values:\n {2}h5:\n[^]*RINGRIFT_P2P_VOTERS: -h3 \+h4/);
  expect(screen).not.toContain("replaces");
});

it("names a host that trains once, in the forecast, and folds its files also in a later plan", async () => {
  const stack = await installed(5);
  stack.hosts.faults.set("h5", "training");
  stack.settings["env"] = { A: "1" };
  await stack.up();
  stack.edit("h6", {});
  const screen = await terminal(stack);
  expect(screen).toMatch(/^deferred +1 h5$/m);
  expect(screen).not.toMatch(/Warnings:|\.json|\.yaml/);
});

it("ends with the up of the whole plan, although one host trains and one is away", async () => {
  const stack = await installed(8);
  stack.hosts.faults.set("h5", "training").set("h6", "off");
  stack.settings["env"] = { A: "1" };
  expect(await terminal(stack)).toMatch(/\nNext:\n.*apply it:\n +pulumi up --stack test\n$/);
});

it("has its parts in one order", async () => {
  const stack = await installed(6);
  stack.voters = ["h1", "h2", "h4"];
  stack.edit("h5", { ssh_port: "none" });
  stack.edit("h6", { status: "retired" });
  stack.edit("h2", { ssh_prot: 22 });
  const source = { ...sourceAt(1), commit: "b".repeat(40) };
  Object.assign(stack.settings, { source, env: { A: "1" }, firewall: { allow: ["192.0.2.0/24"] } });
  for (const screen of Object.values(screensOf(await recapOf(stack, "preview")))) {
    expect(screen.match(/^(Plan(?=:)|\**[A-Z][a-z, ]+(?=:\**$))/gm)?.join("; ")).toMatch(
      /^Plan; Errors in the inventory; Hosts, voters and leader; Code; Network and access; Cannot be undone; Restarts; Changed values; Changed keys of the inventory; Warnings; Expected after up; (Notes; )?\**Next$/,
    );
    expect(screen).toMatch(/Errors in the inventory:\n {2}\S+:\d+:\d+ hosts\.h5\.ssh_port: /);
    expect(screen).not.toContain(" up --stack");
  }
});

it("calls an error of the inventory an error in up too, and ends as before", async () => {
  const stack = await installed(4);
  stack.edit("h4", { ssh_port: "none" });
  const { said, recap } = await stack.up();
  expect(said).toMatch(/info: \[runtime\] Errors in the inventory: \S+ hosts\.h4\.ssh_port/);
  expect(recap.light).toBe("green");
});

describe("an idle preview", () => {
  const TYPOS = ["ssh_prot", "ssh_usr", "p2p_prot", "ssh_ky", "provder", "ssh_jmp", "nat_blockd"];
  const withTypos = (stack: SimulatedStack) =>
    TYPOS.map((key, index) => stack.edit(`h${index + 4}`, { [key]: 1 }));

  it("takes at most 18 lines with 42 hosts and seven standing warnings", async () => {
    const stack = await installed(42, withTypos);
    for (let index = 1; index <= 15; index++) stack.edit(`w${index}`, { status: "offline" });
    stack.hosts.faults.set("h42", "off");
    await stack.up();
    const screen = await terminal(stack);
    expect(linesOf(screen).length > 18 && screen).toBe(false);
    expect(screen).toContain("last up: 7 warnings (npx fleet check --stack test)");
    expect(screen).not.toContain("ssh_prot");
  });

  it("shows a warning that is new, also with an old code, and those about access", async () => {
    const stack = await installed(5, (one) => {
      one.edit("h4", { ssh_prot: 1 });
      one.edit("h5", { password: "hunter2-hunter2" });
    });
    stack.edit("h3", { ssh_prot: 1 });
    const screen = await terminal(stack);
    expect(screen).toMatch(/Warnings:\n.*hosts\.h3\.ssh_prot.*\n.*hosts\.h5\.password/);
    expect(screen).not.toContain("hosts.h4");
    expect(JSON.stringify(stack.outputs["inputs"])).not.toContain("hunter2");
    expect(renderRun(await recapOf(stack, "preview"), 96, undefined, true)).toContain("hosts.h4");
  });

  it("says what a yes does if it is the preview of an up", async () => {
    const stack = await installed(3, ({ settings }) => (settings["repair"] = "on"));
    const ofUp = { [ARGUMENTS_VARIABLE]: '["up"]' };
    expect(await terminal(stack, ofUp)).toContain("A yes only confirms this state");
    expect(await terminal(stack)).not.toContain("A yes");
    stack.settings["env"] = { A: "1" };
    expect(await terminal(stack, ofUp)).not.toMatch(/A yes|Next:/);
  });
});

it("says after up whether peers or voters have changed", async () => {
  const stack = await installed(4);
  const idle = (await stack.up()).said;
  expect(idle).toContain("voters (unchanged): h1, h2, h3");
  expect(idle).toMatch(/peers \(unchanged\): 127[\d.]+:8770 \(h1\)/);
  expect(idle).toContain("~ NAME (hidden)");
  stack.voters = ["h1", "h2", "h4"];
  expect((await stack.up()).said).toMatch(/voters \(changed\): h1, h2, h4 peers \(changed\)/);
});
