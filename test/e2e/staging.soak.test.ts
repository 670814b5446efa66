/** Prod and staging share a tailnet and a zone, and each has a host called hub-1. Staging has all of prod's settings and secrets. */

import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { cloudflareSettings } from "../../lab/fleet/cloudflare";
import { labEngine } from "../../lab/fleet/labEngine";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { tailnetSettings } from "../../lab/fleet/tailnet";
import { hasCommit, unpackCommit } from "../history";
import { installPackage } from "../package/installed";
import { describeUnless } from "../skip";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";
import { TailnetLab } from "./tailnetLab";
import { TeamProject } from "./teamProject";
import { writePrograms } from "./wayBack";

const RELEASE = "28d37e62";
const PROD = ["h1", "c2"];
const STAGING = "Pulumi.staging.yaml";

const why = whyNoLab(machineFacts()) ?? (!hasCommit(RELEASE) && "needs the released commit");
jest.setTimeout(1_800_000);

describeUnless(why)("staging beside a prod of 0.7.0 with tailnet, tunnels and relay", () => {
  const files = mkdtempSync(join(tmpdir(), "staging-"));
  const packageIn = (name: string) => join(files, name, "node_modules", "p2p-fleet");
  let fleet: LabFleet;
  let tailnet: TailnetLab;
  let project: TeamProject;
  let settings: Record<string, unknown>;

  const sh = async (line: string) => (await project.must("sh", "-ec", line)).replace(/\s+/g, " ");
  const up = (stack: string) => sh(`npx fleet up --skip-preview --stack ${stack}`);
  const use = (name: "old" | "new") => sh(`npm install ${packageIn(name)}`);
  const expectIdle = (stack: string) =>
    sh(`npx fleet preview --expect-no-changes --stack ${stack}`);

  function writeInventory(file: string, machines: Record<string, string>): void {
    const all = (parse(fleet.read()) as { hosts: Record<string, object> }).hosts;
    const hosts = Object.entries(machines).map(([name, machine]) => [
      name,
      {
        ...all[machine],
        ...(name === "hub-1" ? { role: "coordinator" } : { provider: "runpod", nat_blocked: true }),
      },
    ]);
    writeFileSync(
      join(files, "project", file),
      stringify({ p2p_voters: ["hub-1"], hosts: Object.fromEntries(hosts) }),
    );
  }

  async function configure(stack: string): Promise<void> {
    for (const [name, value] of Object.entries(settings))
      project.edit(`Pulumi.${stack}.yaml`, ["config", name], value);
    await sh(`npx fleet secrets --create-stack --stack ${stack}`);
    await sh(`pulumi config set --stack ${stack} --secret p2p:cloudflareSecret ${"c".repeat(64)}`);
  }

  /** Runs staging twice, and then uninstalls and destroys it. */
  async function liveAndEnd(): Promise<void> {
    project.edit(STAGING, ["config", "p2p:state"], "present");
    for (let run = 0; run < 2; run++) expect(await up("staging")).toContain("Fleet: green");
    expect(Object.keys(await tailnet.devices()).sort()).toEqual([
      "gpu-1",
      "hub-1",
      "staging-hub-1",
    ]);
    expect(await sh("pulumi stack output tunnels --stack staging")).toMatch(
      /"staging-p2p\..*"staging-hub-1\./,
    );
    project.edit(STAGING, ["config", "p2p:state"], "absent");
    await up("staging");
    await sh("pulumi destroy --yes --skip-preview --stack staging");
    expect(Object.keys(await tailnet.devices()).sort()).toEqual(["gpu-1", "hub-1"]);
  }

  beforeAll(async () => {
    fleet = await LabFleet.up({
      ...smallLab(files, { hosts: [...PROD, "h2"], voters: ["h1"] }),
      with: ["tailnet", "cloudflare"],
    });
    await fleet.stopQuickly([...PROD, "h2"]);
    tailnet = new TailnetLab(fleet);
    project = await TeamProject.make(fleet, join(files, "project"));
    const [ofTailnet, ofTunnels] = [
      tailnetSettings(fleet.lab.directory),
      cloudflareSettings(fleet.lab.directory),
    ];
    settings = {
      ...ofTailnet.config,
      ...ofTunnels.config,
      "p2p:relay": "on",
      "p2p:ringrift": false,
    };
    const path = labEngine(fleet.lab.directory).env["PATH"] ?? process.env["PATH"];
    project.environment = {
      ...ofTailnet.env,
      ...ofTunnels.env,
      PATH: `${writePrograms(join(files, "bin"))}:${path}`,
    };
    await unpackCommit(RELEASE, join(files, "source"));
    installPackage(join(files, "old"), join(files, "source"));
    cpSync(packageIn("project"), packageIn("new"), { recursive: true });
    await use("old");
    writeInventory("distributed_hosts.yaml", { "hub-1": "h1", "gpu-1": "c2" });
    await configure("prod");
    for (let run = 0; run < 2; run++) expect(await up("prod")).toContain("p2p-fleet 0.7.0");
    await use("new");
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(files, { recursive: true });
  });

  it("gets an ID and an inventory from fleet init, and is held without that ID", async () => {
    await sh("npx fleet init --yes --stack staging");
    const { config } = parse(readFileSync(join(files, "project", STAGING), "utf8")) as {
      config: object;
    };
    expect(config).toMatchObject({
      "p2p:fleetId": "staging",
      "p2p:inventory": "distributed_hosts.staging.yaml",
    });
    await configure("staging");
    writeInventory("distributed_hosts.staging.yaml", { "hub-1": "h1" });
    // A host of 0.7.0 has no record of its stack's name.
    expect(await sh("npx fleet preview --stack staging || true")).toContain(
      "it belongs to the fleet without a p2p:fleetId",
    );
    writeInventory("distributed_hosts.staging.yaml", { "hub-1": "h2" });
    project.edit(STAGING, ["config", "p2p:fleetId"], "");
    await expect(up("staging")).rejects.toThrow(/tailnet: this stack's first run is held.*gpu-1/);
    project.edit(STAGING, ["config", "p2p:tailnet"], {});
    await expect(up("staging")).rejects.toThrow(
      /cloudflare: this stack's first run is held.*gpu-1/,
    );
    project.edit(STAGING, ["config", "p2p:tailnet"], settings["p2p:tailnet"]);
    project.edit(STAGING, ["config", "p2p:fleetId"], "staging");
  });

  it("leaves nothing to do for 0.7.0", async () => {
    await liveAndEnd();
    await use("old");
    await expectIdle("prod");
  });

  it("upgrades prod with no daemon restarted, no new login and no port opened", async () => {
    const observe = async () => [
      await fleet.startTimes(PROD),
      Object.values(await tailnet.devices()).map(({ nodeId }) => nodeId),
      await fleet.on("h1", "nft -s list table inet ringrift_p2p"),
      await tailnet.policy(),
    ];
    const before = await observe();
    await use("new");
    const output = await up("prod");
    expect(output).toContain("Fleet: green");
    expect(output).not.toMatch(/-join (created|updated)/);
    expect(await observe()).toEqual(before);
  });

  it("leaves nothing to do for the upgraded prod either", async () => {
    await liveAndEnd();
    await expectIdle("prod");
  });
});
