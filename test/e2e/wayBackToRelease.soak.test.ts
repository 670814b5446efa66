/** From a release to this version and back, with the release's own code, on hosts with tunnels and a tailnet. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FORMAT, THIS_VERSION, VERSION } from "../../components/shared/version";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { eventually } from "../eventually";
import { describeUnless } from "../skip";
import { LabFleet } from "./labFleet";
import { HOSTS, INVENTORY, LATER, releasedFleet, SETTINGS } from "./releasedFleet";
import { smallLab } from "./smallLab";
import { hasReleased, type TeamProject } from "./teamProject";
import { wayBack } from "./wayBack";

/** 0.3.0, which builds with today's dependencies. */
const RELEASE = "2865fd80";
const MODEL = "models/canonical_hex8_2p.pth";

const why = whyNoLab(machineFacts()) ?? (!hasReleased() && "needs the released commit");
jest.setTimeout(1_800_000);

describeUnless(why)(`the way back to ${RELEASE}`, () => {
  const { sh, up, kept, packageIn, started } = releasedFleet(RELEASE);
  let fleet: LabFleet;
  let project: TeamProject;
  let upgraded: string;

  const inCheckout = (host: string, command: string) =>
    fleet.on(host, `cd ${String(fleet.get(["hosts", host, "ringrift_path"]))}; ${command}`);
  const helpers = () =>
    Promise.all(HOSTS.map((host) => fleet.on(host, "pgrep -c -f '^sleep 98765' || true")));

  beforeAll(() => {
    ({ fleet, project } = started());
  });

  it("begins with a short summary, and an up after which nothing is left to change", async () => {
    const [leader, worker] = await Promise.all(HOSTS.map((host) => fleet.startedAt(host)));
    // The release's own command saves nothing.
    const whole = await sh(`npx fleet upgrade ${packageIn("new")}`);
    // Today's default would change every daemon's variables.
    project.edit(SETTINGS, ["config", "p2p:ringrift"], false);
    upgraded = await sh(`npx fleet upgrade ${packageIn("new")}`);
    // The number of progress lines depends on the machine's speed.
    const lines = (text: string) => text.split("\n").filter((one) => !/^\[\d+ s]/.test(one)).length;
    process.stdout.write(
      `${lines(whole)} lines by ${RELEASE}, ${lines(upgraded)} now:\n${upgraded}`,
    );
    expect(lines(upgraded)).toBeLessThan(48);
    expect(upgraded).not.toContain("to delete");
    expect(upgraded.replace(/\s+/g, " ")).toMatch(/update [^;]*version record/);
    expect(await up()).toContain(`Version: p2p-fleet ${VERSION}`);
    // Only the leader restarts, to lose the providers' commands and keys.
    expect(await fleet.startedAt("h1")).not.toBe(leader);
    expect(await fleet.startedAt("c1")).toBe(worker);
    for (const host of HOSTS) {
      const record = await fleet.on(host, "cat /opt/ringrift-p2p/state/state.json");
      expect(JSON.parse(record)).toMatchObject({ writtenBy: THIS_VERSION });
    }
    await sh("npx fleet preview --expect-no-changes");
  });

  it("goes on with a service, a copy and one more tunnel", async () => {
    const helper = { command: "sleep 98765", hosts: "all", startSeconds: 1 };
    const models = { from: "leader", to: "workers", files: [MODEL], interval: 2 };
    project.edit(SETTINGS, ["config", "p2p:services"], { helper });
    project.edit(SETTINGS, ["config", "p2p:copies"], { models });
    project.edit(INVENTORY, ["hosts", LATER, "p2p_enabled"], true);
    await inCheckout("h1", `mkdir -p models; echo weights > ${MODEL}`);
    await up();
    expect(await helpers()).toEqual(["1", "1"]);
    expect(await eventually(() => inCheckout("c1", `cat ${MODEL}`), 500)).toBe("weights");
  });

  it("keeps tunnels, names, Access, the policy and the devices", async () => {
    const before = await kept();
    expect(before.tunnels.length).toBeGreaterThan(HOSTS.length);
    expect(before.access).not.toEqual([]);
    const [restore = "", install = "", ...rest] = wayBack(upgraded);
    await sh(`${restore}\n${install}`);
    // As documented, this release could also go on without the import.
    const { changeSummary } = JSON.parse(
      (await project.run("fleet", "preview", "--json")).stdout,
    ) as { changeSummary: object };
    expect(changeSummary).toHaveProperty("same");
    expect(changeSummary).not.toHaveProperty("delete");

    await sh(rest.join("\n"));
    expect(await kept()).toEqual(before);
    expect(await helpers()).toEqual(["0", "0"]);
    expect(await inCheckout("c1", `cat ${MODEL}`)).toBe("weights");
    expect(await fleet.on("c1", "ls /opt/ringrift-p2p/services")).not.toMatch(/team-|copier/);
    expect(await sh("npx fleet preview")).toMatch(/healthy +2 c1, h1/);
  });

  it("leaves a fleet that can be upgraded again", async () => {
    const before = await kept();
    await sh(`npx fleet upgrade ${packageIn("new")}`);
    await up();
    expect(await kept()).toEqual(before);
    expect(await sh("npx fleet preview")).toMatch(/healthy +2 c1, h1/);
  });
});

describeUnless(why)("a host of a newer format", () => {
  const files = mkdtempSync(join(tmpdir(), "way-back-"));
  const file = "/opt/ringrift-p2p/state/state.json";
  let fleet: LabFleet;

  beforeAll(async () => {
    fleet = await LabFleet.up(smallLab(files, { hosts: ["h1"], voters: ["h1"] }));
    await fleet.mustUp();
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(files, { recursive: true });
  });

  it("is held, until a run may take it back", async () => {
    const daemon = await fleet.startedAt("h1");
    const record = async () => JSON.parse(await fleet.on("h1", `cat ${file}`)) as object;
    const newer = { ...(await record()), writtenBy: { version: "9.1.0", format: FORMAT + 1 } };
    await fleet.lab.ssh("h1", `cat > ${file}`, { input: JSON.stringify(newer) });
    const { code, stdout } = await fleet.up();
    expect(stdout.replace(/\s+/g, " ")).toContain("install p2p-fleet 9.1.0 or newer");
    expect([code === 0, await record()]).toEqual([false, newer]);

    fleet.environment["P2P_ALLOW_DOWNGRADE"] = "true";
    await fleet.mustUp();
    expect(await record()).toMatchObject({ writtenBy: THIS_VERSION });
    expect(await fleet.startedAt("h1")).toBe(daemon);
  });
});
