/** A lab with tunnels and a tailnet, which a released version has deployed with its own code. */

import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { cloudflareSettings } from "../../lab/fleet/cloudflare";
import { labEngine } from "../../lab/fleet/labEngine";
import { stackConfig } from "../../lab/fleet/program";
import { tailnetSettings } from "../../lab/fleet/tailnet";
import { unpackCommit } from "../history";
import { installPackage } from "../package/installed";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";
import { TailnetLab } from "./tailnetLab";
import { TeamProject } from "./teamProject";
import { type CloudflareState } from "./tunnelLab";
import { COMMIT_ALL, writePrograms } from "./wayBack";

export const HOSTS = ["h1", "c1"];
/** Joins the inventory after the state was saved. It never answers, but gets a tunnel. */
export const LATER = "h5";
export const SETTINGS = "Pulumi.prod.yaml";
export const INVENTORY = "distributed_hosts.yaml";

/** Adds the hooks that start and end the lab. `more` has further settings of the stack. */
export function releasedFleet(release: string, more: object = {}) {
  const files = mkdtempSync(join(tmpdir(), "way-back-"));
  const packageIn = (name: string) => join(files, name, "node_modules", "p2p-fleet");
  let fleet: LabFleet;
  let project: TeamProject;

  const sh = (line: string) => project.must("sh", "-ec", line);
  const up = () => sh("npx fleet up --stack prod");

  /** Everything that the way back has to keep, by its ID. */
  async function kept() {
    const url = `${fleet.lab.cloudflare()?.adminUrl}/state`;
    const state = JSON.parse(await project.must("curl", "-sf", url)) as CloudflareState;
    const ids = (objects: readonly unknown[]) => objects.map((one) => (one as { id: string }).id);
    const tailnet = new TailnetLab(fleet);
    return {
      tunnels: ids(state.tunnels.filter(({ deletedAt }) => !deletedAt)),
      records: ids(state.records),
      access: ids([...state.applications, ...state.policies, ...state.serviceTokens]),
      policy: (await tailnet.policy()).replace(/.*p2p-fleet: written .*\n/, ""),
      devices: Object.values(await tailnet.devices())
        .map(({ id }) => id)
        .sort(),
    };
  }

  async function installRelease(): Promise<void> {
    const source = join(files, "source");
    await unpackCommit(release, source);
    installPackage(join(files, "old"), source);
    cpSync(packageIn("project"), packageIn("new"), { recursive: true });
    await sh(`npm install ${packageIn("old")}`);
  }

  beforeAll(async () => {
    const lab = smallLab(files, { hosts: [...HOSTS, LATER], voters: ["h1"], dead: [LATER] });
    fleet = await LabFleet.up({ ...lab, with: ["tailnet", "cloudflare"] });
    await fleet.stopQuickly(HOSTS);
    project = await TeamProject.make(fleet, join(files, "project"));
    const { directory } = fleet.lab;
    const [tailnet, cloudflare] = [tailnetSettings(directory), cloudflareSettings(directory)];
    const path = labEngine(directory).env["PATH"] ?? process.env["PATH"];
    project.environment = {
      ...tailnet.env,
      ...(cloudflare.env as Record<string, string>),
      PATH: `${writePrograms(join(files, "bin"))}:${path}`,
      // The only voter has to restart.
      P2P_ALLOW_QUORUM_LOSS: "true",
    };
    await installRelease();
    const [salt] = /^encryptionsalt: .*\n/m.exec(project.read(SETTINGS)) ?? [];
    const settings = stackConfig(
      readFileSync(join(projectRoot(), "lab", "Pulumi.lab.yaml"), "utf8"),
      INVENTORY,
      {
        ...tailnet.config,
        ...cloudflare.config,
        "p2p:paths": { enabled: true },
        "p2p:policy": { maxUnreachable: "50%" },
        ...more,
      },
    );
    project.write(SETTINGS, `${salt}${settings}`);
    for (const name of ["identitySecret", "cloudflareSecret"])
      await sh(`pulumi config set --secret p2p:${name} planted-${name}-of-the-way-back-test`);
    project.edit(INVENTORY, ["p2p_discovery", "methods"], ["tailscale", "cloudflare"]);
    project.edit(INVENTORY, ["hosts", LATER, "p2p_enabled"], false);
    await up();
    await sh(`echo state/ >> .gitignore; ${COMMIT_ALL}`);
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(files, { recursive: true });
  });

  return { sh, up, kept, packageIn, started: () => ({ fleet, project }) };
}
