import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deleteEntries } from "../../cli/prune/edit";
import { FLEET_TYPE, packRecord } from "../../components/fleet/common/record";
import { commandsToRun } from "../docs/commandsToRun";
import { SimulatedStack, withoutWaiting } from "../simulation/stack";
import { fleet } from "./inProcess";

withoutWaiting();

describe("deleteEntries", () => {
  /** The lines that begin with a minus have to go. */
  const MARKED = `hosts:
  # rentals
-  a: # the first
-    note: |
-      text
-      # more text
-    # ssh_port: 22
  # the hub
  hub:
    x: 1

-  "b": { x: 1 } # short
-
-  c:
-    list:
-    - b
-
  # spare
  spare: {}
-  d:
-    x: 1
`;

  it.each(["\n", "\r\n"])("keeps all other lines, with the ending %j", (eol) => {
    for (const tail of ["", "# voters\np2p_voters: [hub]\n"]) {
      const without = (marks: RegExp) => (MARKED.replace(marks, "") + tail).replaceAll("\n", eol);
      expect(deleteEntries(without(/^-/gm), [..."abcd"])?.text).toBe(without(/^-.*\n/gm));
    }
  });

  it("keeps the entries that the rest of the file needs, also indirectly", () => {
    const needed =
      "p2p_voters: [a]\nhosts:\n  a: {}\n  b: {x: &x 1}\n  c: &c {x: *x}\n  d: {}\n  hub: {<<: *c, ssh_jump: d}\n";
    expect(deleteEntries(`${needed}  e: &e {}\n  f: *e`, [..."abcdef"])).toEqual({
      text: needed,
      deleted: ["e", "f"],
    });
  });

  it("refuses hosts that share a line", () => {
    expect(deleteEntries("hosts: {\n  a: {}, b: {},\n  c: {} }\n", ["a"])).toBeUndefined();
  });
});

describe("fleet prune", () => {
  const folder = mkdtempSync(join(tmpdir(), "prune-"));
  const write = (name: string, text: string) =>
    writeFileSync(join(folder, name), text, { mode: 0o755 });
  const inventory = () => readFileSync(join(folder, "distributed_hosts.yaml"), "utf8");
  const prune = (...words: string[]) =>
    fleet(["prune", "-s", "prod", ...words], "", folder, { FLEET_PULUMI: join(folder, "pulumi") });
  const stack = new SimulatedStack(["h1", "c2", "c3", "c4", "c5", "c6"], ["h1"]);

  function saveState(name: string, outputs: Record<string, unknown>): void {
    const record = packRecord({ version: 1, prefix: "", hasSelfReference: false, outputs });
    const resources = [{ type: FLEET_TYPE, outputs: record }];
    write(`${name}.json`, JSON.stringify({ deployment: { resources } }));
  }

  beforeAll(async () => {
    await stack.up();
    stack.hosts.faults.set("c4", "off");
    const statuses = { c2: "retired", c3: "terminated", c4: "retired", c6: "stopped" };
    for (const [name, status] of Object.entries(statuses)) stack.edit(name, { status });
    await stack.up();
    stack.edit("c5", { status: "terminated" });
    stack.edit("w7", { status: "retired", p2p_managed: false });
  });
  beforeEach(() => {
    write("pulumi", '#!/bin/sh\nexec cat "$4.json"\n');
    write("Pulumi.prod.yaml", "config: {}\n");
    write("distributed_hosts.yaml", stack.inventoryText());
    saveState("prod", stack.outputs);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it("deletes only the entries that no run needs", async () => {
    const { code, stdout } = await prune("--yes");
    expect([
      code,
      inventory()
        .match(/(?<=^ {2})\w+/gm)
        ?.join(),
    ]).toEqual([0, "h1,c4,c5,c6,w7"]);
    expect(stdout).toMatch(/c4: no uninstall is .*\n.*c5: access is not .*\n.*w7: runs do not/);
    expect((await prune()).stdout).toContain("nothing to delete");
  });

  it("writes nothing without a confirmation, or without the state", async () => {
    for (const words of commandsToRun("fleet", "prune")) {
      expect((await prune(...words.slice(words.indexOf("prune") + 1))).code).toBe(1);
    }
    expect((await prune("--dry-run", "--yes")).stdout).toContain("\n-  c2:\n");
    rmSync(join(folder, "prod.json"));
    expect((await prune("--yes")).code).toBe(2);
    expect(inventory()).toBe(stack.inventoryText());
  });

  it("refuses where it cannot tell which stack's state counts", async () => {
    const env = { FLEET_PULUMI: join(folder, "pulumi"), PULUMI_HOME: folder };
    const refusal = async (cwd: string, ...words: string[]) => {
      const { code, stderr } = await fleet([...words], "", cwd, env);
      return code === 2 ? stderr : "";
    };
    write("Pulumi.yaml", "name: p2p\nruntime: nodejs\n");
    write("other.yaml", stack.inventoryText());
    expect(await refusal(folder, "prune", "-y", "--file", "other.yaml")).toContain(
      "not the inventory of the stack prod",
    );
    const file = join(folder, "distributed_hosts.yaml");
    expect(await refusal(tmpdir(), "prune", "-y", "--file", file)).toContain("another project");
    write("Pulumi.stage.yaml", "config: {}\n");
    for (const words of [
      ["prune", "--yes"],
      ["orphans", "--remove"],
    ])
      expect(await refusal(folder, ...words)).toContain("the project has several (prod, stage)");
    expect(inventory()).toBe(stack.inventoryText());
    rmSync(join(folder, "Pulumi.stage.yaml"));
    expect((await fleet(["prune", "-y"], "", folder, env)).stdout).toContain("2 entries deleted");
  });

  it("reads the state of every shard, and waits for the deletion of a device", async () => {
    write("Pulumi.prod.yaml", "config:\n  p2p:shard: {stacks: {rentals: c*}}\n");
    const devices = [{ host: "c3", address: "100.64.0.3", owner: "ours", tags: [] }];
    saveState("prod", {});
    saveState("rentals", { ...stack.outputs, tailnet: { devices } });
    expect(JSON.parse((await prune("--json")).stdout)).toMatchObject({
      deleted: ["c2"],
      kept: { c3: expect.stringContaining("fleet orphans") as unknown },
      written: false,
    });
  });
});
