import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fleet } from "./inProcess";

const host = (name: string, more = ""): string =>
  `  ${name}: {ssh_host: 203.0.113.10, status: ready, p2p_enabled: true, ringrift_path: ~/r/ai-service${more}}\n`;

describe("--stack with a fleet in several stacks", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-shard-"));
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
  const here = (...args: string[]) => fleet(args, "", folder);
  const plan = async (stack: string) =>
    JSON.parse((await here("plan", "--json", "-s", stack)).stdout) as {
      hosts: object;
      shard?: object;
    };

  beforeAll(() => {
    const hosts = ["hub", "vast-1", "vast-2"].map((name, index) =>
      host(name, index === 0 ? ", role: coordinator" : `, ssh_port: ${index + 1000}`),
    );
    write("distributed_hosts.yaml", `p2p_voters: [hub]\nhosts:\n${hosts.join("")}`);
    write(
      "Pulumi.prod.yaml",
      "config:\n  p2p:shard: {stacks: {prod-2: vast-2}}\n  p2p:inventoryCopy: none\n",
    );
    write("Pulumi.prod-2.yaml", "config:\n  p2p:shard: {voters: prod}\n");
    write("Pulumi.lost.yaml", "config:\n  p2p:shard: {voters: prod}\n");
    write(
      "Pulumi.other.yaml",
      "config:\n  p2p:shard: {voters: prod}\n  p2p:inventoryCopy: whole\n",
    );
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it("plans the stack's hosts, and counts those of the others", async () => {
    const stacks = { prod: 2, "prod-2": 1 };
    expect([Object.keys((await plan("prod")).hosts), (await plan("prod")).shard]).toEqual([
      ["hub", "vast-1"],
      { stack: "prod", voters: "prod", stacks },
    ]);
    expect([Object.keys((await plan("prod-2")).hosts), (await plan("prod-2")).shard]).toEqual([
      ["vast-2"],
      { stack: "prod-2", voters: "prod", stacks },
    ]);
    const { stdout } = await here("plan", "-s", "prod-2");
    expect(stdout).toContain(
      "stack        prod-2; the voters are in prod; hosts: prod 2, prod-2 1\n",
    );
    expect((await here("plan")).stdout).not.toContain("stack ");
  });

  it("reports a stack without hosts, and rejects conflicting settings", async () => {
    expect((await here("check", "-q", "-s", "prod-2")).stderr).toBe("");
    expect((await here("check", "-q", "-s", "lost")).stderr).toBe(
      "Pulumi.lost.yaml: p2p:shard: no host belongs to the stack lost\n",
    );
    const { code, stderr } = await here("check", "-s", "other");
    expect([code, stderr]).toEqual([
      2,
      "fleet: Pulumi.other.yaml: p2p:inventoryCopy: differs from its value in the stack prod, which sets it for the whole fleet: remove it from this stack\n",
    ]);
  });
});
