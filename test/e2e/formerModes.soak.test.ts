/** Fleets that 0.13.0 has deployed without certificates follow the changelog's steps. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { linkProgram, programCommands } from "../../lab/fleet/program";
import { run } from "../../lab/fleet/run";
import { eventually } from "../eventually";
import { hasCommit, unpackCommit } from "../history";
import { describeUnless } from "../skip";
import { SERVICE } from "./hostCommands";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

const RELEASE = "279fb5e1";
const [LEADER, WORKER] = ["h1", "h6"];
const HOSTS = [LEADER, WORKER];
const MODEL = "models/canonical_hex8_2p.pth";

const why = whyNoLab(machineFacts()) ?? (!hasCommit(RELEASE) && "needs the released commit");
jest.setTimeout(900_000);

describeUnless(why)("a fleet of 0.13.0", () => {
  let folder: string;
  let fleet: LabFleet;

  /** Runs `fleet` without the secret that the lab would add by itself. Returns its exit code and its output. */
  async function command(words: string): Promise<string> {
    const { argv, ...options } = fleet.invocation(`${words} --stack lab`.split(" "));
    const { code, stdout, stderr } = await fleet.lab.exec(argv, options);
    return `${code}: ${stdout} ${stderr}`.replace(/\s+/g, " ");
  }
  const up = () => command("up --yes --skip-preview");

  async function upWithRelease(): Promise<void> {
    await unpackCommit(RELEASE, join(folder, "release"));
    const { argv, env, cwd } = programCommands(fleet.lab, ["up", "--yes", "--skip-preview"]).at(
      -1,
    )!;
    linkProgram(join(folder, "release"), cwd);
    const { code, stdout } = await run(argv, { env, cwd });
    expect([code, stdout]).toEqual([0, expect.stringContaining("p2p-fleet 0.13.0")]);
  }

  async function expectRefusal(step: string): Promise<void> {
    const started = await fleet.startTimes(HOSTS);
    expect(await up()).toMatch(new RegExp(`^[12]: .*${step}`));
    expect(await fleet.startTimes(HOSTS)).toEqual(started);
  }

  async function expectCertificates(): Promise<void> {
    expect(await command("secrets")).toMatch(/^0: /);
    expect(await up()).toMatch(/^0: .*Fleet: green/);
    expect(await fleet.leadership(HOSTS)).toEqual({ leaders: [LEADER], granted: true });
    for (const host of HOSTS) {
      const files = await fleet.on(host, "ls /etc/ringrift");
      expect(files).toContain("node-identity.pem");
      expect(files).not.toContain("fleet-secret");
      const model = await eventually(() => fleet.on(host, `cat ${SERVICE}/${MODEL}`), 1000);
      expect(model).toBe("weights");
    }
    expect(await command("preview --expect-no-changes")).toMatch(/^0: /);
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), "former-modes-"));
    const files = smallLab(folder, { hosts: HOSTS, voters: [LEADER] });
    fleet = await LabFleet.up({ ...files, paths: false });
    await fleet.stopQuickly(HOSTS);
    await fleet.on(LEADER, `cd ${SERVICE}; mkdir -p models; echo weights > ${MODEL}`);
    // The only voter has to restart.
    fleet.configure("p2p:allowQuorumLoss", true);
  });
  afterEach(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("without forwarders is told to make its secret, and then gets them in one up", async () => {
    await fleet.pulumi("config");
    fleet.configure("p2p:paths", undefined);
    await upWithRelease();
    await expectRefusal("fleet secrets");
    await expectCertificates();
  });

  it("with the shared secret is told to remove it, and then gets certificates in one up", async () => {
    await fleet.setSecret("p2p:fleetSecret", "0123456789abcdef".repeat(4));
    fleet.configure("p2p:paths", { enabled: true });
    await upWithRelease();
    expect(await fleet.on(WORKER, "ls /etc/ringrift")).toContain("fleet-secret");
    await expectRefusal("pulumi config rm .*p2p:fleetSecret");
    fleet.configure("p2p:fleetSecret", undefined);
    await expectCertificates();
  });
});
