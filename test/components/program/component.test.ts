import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { readConfig } from "../../../components/fleet/resources/config";
import { planInventory } from "../../../components/fleet/resources/inventory";
import { textOf } from "../../../components/fleet/resources/secretText";
import { type Arguments, argumentSource } from "../../../components/fleet/resources/source";
import { Fleet } from "../../../components/program/component";
import { IDENTITY_SECRET, quietly, startStrictMocks } from "../mocks";

const HOST = { ssh_host: "192.0.2.1", ringrift_path: "/srv/r", p2p_enabled: true };
const INVENTORY = { p2p_voters: ["h1"], hosts: { h1: HOST } };

async function configOf(args: Arguments) {
  const source = await argumentSource(args);
  if ("unknown" in source) throw new Error("unknown");
  return readConfig(source);
}

quietly();

describe("the arguments", () => {
  it("may be outputs at any depth, and secrets stay secret", async () => {
    const config = await configOf({
      maxParallel: pulumi.output(3),
      takeover: true,
      limit: ["a", Promise.resolve("b")],
      rollout: { soakSeconds: pulumi.output(5) },
      clusterToken: "plain",
      controller: undefined,
    });
    expect(config).toMatchObject({ maxParallel: 3, takeover: true, limit: ["a", "b"] });
    expect(config.rollout.soakSeconds).toBe(5);
    const token = config.clusterToken as pulumi.Output<string>;
    expect([await pulumi.isSecret(token), await textOf(token)]).toEqual([true, "plain"]);
  });

  it.each([
    [{ maxParalel: 1 }, "p2p:maxParalel: there is no such setting (did you mean"],
    [{ env: { A: pulumi.secret("a") } }, "move it to p2p:secretEnv"],
    [{ inventory: { hosts: pulumi.secret({}) } }, "inventory: has a secret value"],
    [{ directory: 1 }, "directory: expected the path of a folder"],
  ])("are checked (%#)", async (args, message) => {
    await expect(configOf(args)).rejects.toThrow(message);
  });

  it("may have the inventory as an object, whose texts stay texts", async () => {
    const inventory = { hosts: { on: HOST, "012": { ...HOST, ssh_host: "192.0.2.2" } } };
    const { plan } = planInventory(await configOf({ inventory }));
    expect([...plan.hosts.keys()].sort()).toEqual(["012", "on"]);
  });

  it("name the folder at which the inventory's path starts", async () => {
    const directory = mkdtempSync(join(tmpdir(), "arguments-"));
    writeFileSync(join(directory, "hosts.yaml"), JSON.stringify(INVENTORY));
    const { plan } = planInventory(await configOf({ directory, inventory: "hosts.yaml" }));
    rmSync(directory, { recursive: true });
    expect(plan.hosts.get("h1")).toMatchObject({ action: "deploy" });
  });
});

describe("Fleet", () => {
  const start = () => startStrictMocks((_, name, state) => ({ id: name, state }), true);
  const args = { inventory: INVENTORY, probe: false, identitySecret: IDENTITY_SECRET };

  it("has its outputs as properties, and names that differ from another fleet's", async () => {
    const registered = await start();
    const [a, b] = [new Fleet("a", args), new Fleet("b", args)];
    expect(await textOf(a.peers.apply(String))).toMatch(/^127\.[\d.]+:8770$/);
    expect(await b.outputs).toMatchObject({ voters: ["h1"] });
    await pulumi.runtime.disconnect();
    expect(registered.map(({ name }) => name)).toEqual(
      expect.arrayContaining(["a", "a/h1-prepare", "b", "b/h1-prepare"]),
    );
  });

  it("refuses a name that is taken, or that URNs cannot have", async () => {
    await start();
    const first = new Fleet("a", args);
    expect(() => new Fleet("a", args)).toThrow("two fleets of this stack are named a");
    expect(() => new Fleet("a/b", args)).toThrow("the name of a fleet consists of");
    await first.outputs;
  });
});
