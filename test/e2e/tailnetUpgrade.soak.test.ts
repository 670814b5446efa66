/** Upgrades fleets that a release has set up with its own code, on a tailnet with devices of the team. */

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { VERSION } from "../../components/shared/version";
import { cloudflareSettings } from "../../lab/fleet/cloudflare";
import { labEngine } from "../../lab/fleet/labEngine";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { type LabOptions } from "../../lab/fleet/options";
import { tailnetSettings } from "../../lab/fleet/tailnet";
import { until } from "../../lab/fleet/until";
import { hasCommit, unpackCommit } from "../history";
import { installPackage } from "../package/installed";
import { describeUnless } from "../skip";
import { LabFleet } from "./labFleet";
import { MeshLab } from "./meshLab";
import { type LabDevice, tailnetFiles, TailnetLab } from "./tailnetLab";
import { TeamProject } from "./teamProject";
import { type CloudflareState } from "./tunnelLab";
import { COMMIT_ALL, wayBack, writePrograms } from "./wayBack";

const COMMITS = { "0.7.0": "28d37e62", "0.8.0": "88389df7", "0.9.0": "542777d1" };
const HOSTS = ["h1", "c2", "x1"];
const SETTINGS = "Pulumi.prod.yaml";
const INVENTORY = "distributed_hosts.yaml";

const why =
  whyNoLab(machineFacts()) ??
  (!Object.values(COMMITS).every(hasCommit) && "needs the released commits");
jest.setTimeout(900_000);

let files: string;
let fleet: LabFleet;
let tailnet: TailnetLab;
let project: TeamProject;

const packageIn = (name: string) => join(files, name, "node_modules", "p2p-fleet");
const sh = (line: string) => project.must("sh", "-ec", line);
const up = () => sh("npx fleet up --stack prod");

async function joinByHand(host: string): Promise<void> {
  await tailnet.joinByHand(host);
  await fleet.on(host, "ln -s /root/tailscale /usr/local/bin");
}

/** Boots a lab on whose tailnet the team has x1, and prepares a project with this release for its first `up`. */
async function startWith(release: string, services: LabOptions["with"]): Promise<void> {
  files = mkdtempSync(join(tmpdir(), "tailnet-upgrade-"));
  fleet = await LabFleet.up({ ...tailnetFiles(files, [...HOSTS, "h3"]), with: services });
  tailnet = new TailnetLab(fleet);
  project = await TeamProject.make(fleet, join(files, "project"));
  const { config, env } = tailnetSettings(fleet.lab.directory);
  const path = labEngine(fleet.lab.directory).env["PATH"] ?? process.env["PATH"];
  project.environment = { ...env, PATH: `${writePrograms(join(files, "bin"))}:${path}` };
  await unpackCommit(release, join(files, "source"));
  installPackage(join(files, "old"), join(files, "source"));
  cpSync(packageIn("project"), packageIn("new"), { recursive: true });
  await sh(`npm install ${packageIn("old")}`);

  configure({ ...config, "p2p:takeover": true, "p2p:paths": { enabled: true } });
  project.edit(INVENTORY, ["hosts", "x1", "p2p_enabled"], true);
  await sh("npx fleet secrets --stack prod");
  await joinByHand("x1");
}

function configure(settings: object): void {
  for (const [name, value] of Object.entries(settings))
    project.edit(SETTINGS, ["config", name], value);
}

async function takeDown(): Promise<void> {
  await (fleet as LabFleet | undefined)?.lab.down();
  rmSync(files, { recursive: true });
}

describeUnless(why)("a tailnet of 0.7.0, which has tagged one of the team's devices", () => {
  beforeAll(async () => {
    await startWith(COMMITS["0.7.0"], ["tailnet"]);
    expect(await up()).toContain("Version: p2p-fleet 0.7.0");
  });
  afterAll(takeDown);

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

/** @param refusal what the release says of a stack that this version has written, if it does not know the format */
function thereAndBack(release: keyof typeof COMMITS, refusal?: string): void {
  let upgraded: string;

  /** Returns what neither direction may change. A new login would give a device another node key. */
  async function kept() {
    const url = `${fleet.lab.cloudflare()?.adminUrl}/state`;
    const state = JSON.parse(await project.must("curl", "-sf", url)) as CloudflareState;
    const ids = (objects: readonly unknown[]) => objects.map((one) => (one as { id: string }).id);
    const devices = (await tailnet.devices()) as Record<string, LabDevice & { nodeKey?: string }>;
    return {
      tunnels: ids(state.tunnels.filter(({ deletedAt }) => !deletedAt)),
      records: ids(state.records),
      access: ids([...state.applications, ...state.policies, ...state.serviceTokens]),
      policy: await tailnet.policy(),
      nodeKeys: HOSTS.map((host) => devices[host]?.nodeKey),
      tags: HOSTS.map((host) => devices[host]?.tags ?? []),
      ...(await tailnet.standing(HOSTS)),
    };
  }

  async function expectSettledOn(version: string): Promise<void> {
    const relays = async () => (await new MeshLab(fleet, HOSTS, ["h1"]).summary("c2"))?.relays;
    await until(async () => (await relays())?.["h1"] === null, 120_000, 1_000);
    expect(await relays()).toEqual({ h1: null });
    for (const host of HOSTS) {
      const record = await fleet.on(host, "cat /opt/ringrift-p2p/state/state.json");
      expect(JSON.parse(record)).toMatchObject({ writtenBy: { version } });
    }
    expect(await sh("npx fleet preview --expect-no-changes")).toMatch(/healthy +3 c2, h1, x1/);
  }

  beforeAll(async () => {
    await startWith(COMMITS[release], ["tailnet", "cloudflare"]);
    await joinByHand("h1");
    for (const [host, address] of Object.entries(await tailnet.addresses()))
      project.edit(INVENTORY, ["hosts", host, "tailscale_ip"], address);
    project.edit(INVENTORY, ["hosts", "h1", "relay_capable"], true);
    project.edit(INVENTORY, ["hosts", "c2", "nat_blocked"], true);
    const { config, env } = cloudflareSettings(fleet.lab.directory);
    Object.assign(project.environment, env);
    configure({ ...config, "p2p:relay": "on" });
    await sh(`pulumi config set --secret p2p:cloudflareSecret ${"c".repeat(64)}`);
    for (let run = 0; run < 2; run++) await up();
    await expectSettledOn(release);
    await sh(`echo state/ >> .gitignore; ${COMMIT_ALL}`);
  });
  afterAll(takeDown);

  it("upgrades with no daemon restarted, and no device logged in again", async () => {
    const before = await kept();
    expect(before.tags).toEqual([[], ["tag:runpod-nodes"], []]);
    expect(before.nodeKeys).not.toContain(undefined);
    expect(before.tunnels.length).toBeGreaterThan(HOSTS.length);
    upgraded = await sh(`npx fleet upgrade ${packageIn("new")}`);
    await up();
    await expectSettledOn(VERSION);
    expect(await kept()).toEqual(before);
  });

  it(`goes back as documented${refusal ? ", but not without the import" : ""}`, async () => {
    const before = await kept();
    const [restore = "", install = "", ...rest] = wayBack(upgraded);
    await sh(`${restore}\n${install}`);
    if (refusal) await expect(sh(rest.at(-1) ?? "")).rejects.toThrow(refusal);
    await sh(rest.join("\n"));
    await expectSettledOn(release);
    expect(await kept()).toEqual(before);
  });
}

describeUnless(why)("a fleet of 0.8.0 with the team's devices, tunnels and a relay", () => {
  thereAndBack("0.8.0", "knows formats up to 6");
});

describeUnless(why)("a fleet of 0.9.0 with the team's devices, tunnels and a relay", () => {
  thereAndBack("0.9.0");
});
