/** A tailnet that 0.7.0 has set up with its own code, and on which it has tagged one of the team's devices. */

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { labEngine } from "../../lab/fleet/labEngine";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { tailnetSettings } from "../../lab/fleet/tailnet";
import { hasCommit, unpackCommit } from "../history";
import { installPackage } from "../package/installed";
import { describeUnless } from "../skip";
import { LabFleet } from "./labFleet";
import { tailnetFiles, TailnetLab } from "./tailnetLab";
import { TeamProject } from "./teamProject";
import { writePrograms } from "./wayBack";

const RELEASE = "28d37e62";
const HOSTS = ["h1", "c2", "x1"];
const SETTINGS = "Pulumi.prod.yaml";
const INVENTORY = "distributed_hosts.yaml";

const why = whyNoLab(machineFacts()) ?? (!hasCommit(RELEASE) && "needs the released commit");
jest.setTimeout(900_000);

describeUnless(why)("a tailnet of 0.7.0", () => {
  const files = mkdtempSync(join(tmpdir(), "tailnet-upgrade-"));
  const packageIn = (name: string) => join(files, name, "node_modules", "p2p-fleet");
  let fleet: LabFleet;
  let tailnet: TailnetLab;
  let project: TeamProject;

  const sh = (line: string) => project.must("sh", "-ec", line);
  const up = () => sh("npx fleet up --stack prod");

  async function joinByHand(host: string): Promise<void> {
    await tailnet.joinByHand(host);
    await fleet.on(host, "ln -s /root/tailscale /usr/local/bin");
  }

  beforeAll(async () => {
    fleet = await LabFleet.up({ ...tailnetFiles(files, [...HOSTS, "h3"]), with: ["tailnet"] });
    tailnet = new TailnetLab(fleet);
    project = await TeamProject.make(fleet, join(files, "project"));
    const { config, env } = tailnetSettings(fleet.lab.directory);
    const path = labEngine(fleet.lab.directory).env["PATH"] ?? process.env["PATH"];
    project.environment = { ...env, PATH: `${writePrograms(join(files, "bin"))}:${path}` };
    await unpackCommit(RELEASE, join(files, "source"));
    installPackage(join(files, "old"), join(files, "source"));
    cpSync(packageIn("project"), packageIn("new"), { recursive: true });
    await sh(`npm install ${packageIn("old")}`);

    const settings = { ...config, "p2p:takeover": true, "p2p:paths": { enabled: true } };
    for (const [name, value] of Object.entries(settings))
      project.edit(SETTINGS, ["config", name], value);
    project.edit(INVENTORY, ["hosts", "x1", "p2p_enabled"], true);
    await sh("npx fleet secrets --stack prod");
    await joinByHand("x1");
    expect(await up()).toContain("Version: p2p-fleet 0.7.0");
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(files, { recursive: true });
  });

  it("upgrades without a restart, a new login or a change of the policy", async () => {
    const observe = () => Promise.all([tailnet.standing(HOSTS), tailnet.policy()]);
    const before = await observe();
    await sh(`npm install ${packageIn("new")}`);
    const output = await up();
    expect(output).not.toMatch(/Version: p2p-fleet 0\.7\.0|-join (created|updated)/);
    expect(await observe()).toEqual(before);
    await sh("npx fleet preview --expect-no-changes");
  });

  it("goes on tagging the team's devices under p2p:takeover", async () => {
    await joinByHand("h3");
    project.edit(INVENTORY, ["hosts", "h3", "status"], "ready");
    await up();
    expect((await tailnet.devices())["h3"]?.tags).toEqual(["tag:nebius-nodes"]);
  });

  it("leaves those devices logged in when it is uninstalled", async () => {
    project.edit(SETTINGS, ["config", "p2p:state"], "absent");
    await up();
    expect(Object.keys(await tailnet.devices()).sort()).toEqual(["h3", "x1"]);
    for (const host of ["h3", "x1"])
      expect(await fleet.on(host, "tailscale status --json")).toContain(
        '"BackendState": "Running"',
      );
  });
});
