/** Upgrades fleets that a release has set up with its own code, on a tailnet with devices of the team. */

import { VERSION } from "../../components/shared/version";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { hasCommit } from "../history";
import { describeUnless } from "../skip";
import { INVENTORY } from "./releasedFleet";
import { HOSTS, ReleasedTailnet } from "./releasedTailnet";
import { COMMIT_ALL } from "./wayBack";

const COMMITS = { "0.7.0": "28d37e62", "0.8.0": "88389df7", "0.9.0": "542777d1" };

const why =
  whyNoLab(machineFacts()) ??
  (!Object.values(COMMITS).every(hasCommit) && "needs the released commits");
jest.setTimeout(900_000);

let lab: ReleasedTailnet;

describeUnless(why)("a tailnet of 0.7.0, which has tagged one of the team's devices", () => {
  beforeAll(async () => {
    lab = new ReleasedTailnet();
    await lab.start(COMMITS["0.7.0"], ["tailnet"]);
    expect(await lab.up()).toContain("Version: p2p-fleet 0.7.0");
  });
  afterAll(() => lab.down());

  it("upgrades without a restart, a new login or a change of the policy", async () => {
    const observe = () => Promise.all([lab.tailnet.standing(HOSTS), lab.tailnet.policy()]);
    const before = await observe();
    await lab.sh(`npm install ${lab.packageIn("new")}`);
    const output = await lab.up();
    expect(output).not.toMatch(/Version: p2p-fleet 0\.7\.0|-join (created|updated)/);
    expect(await observe()).toEqual(before);
    await lab.sh("npx fleet preview --expect-no-changes");
  });

  it("tags no further device of the team, also under p2p:takeover", async () => {
    await lab.joinByHand("h3");
    lab.project.edit(INVENTORY, ["hosts", "h3", "status"], "ready");
    await lab.up();
    const { h3 } = await lab.tailnet.devices();
    expect([h3?.hostname, h3?.tags ?? []]).toEqual(["h3", []]);
  });

  it("leaves those devices logged in when it is uninstalled", async () => {
    lab.configure({ "p2p:state": "absent" });
    await lab.up();
    expect(Object.keys(await lab.tailnet.devices()).sort()).toEqual(["h3", "x1"]);
    for (const host of ["h3", "x1"])
      expect(await lab.fleet.on(host, "tailscale status --json")).toContain(
        '"BackendState": "Running"',
      );
  });
});

describeUnless(why)("a fleet with the team's devices, tunnels and a relay", () => {
  afterEach(() => lab.down());

  it.each(["0.8.0", "0.9.0"] as const)(
    "upgrades from %s with no daemon restarted, and no device logged in again",
    async (release) => {
      lab = new ReleasedTailnet();
      await lab.start(COMMITS[release], ["tailnet", "cloudflare"]);
      await lab.deployWithTunnelsAndRelay();
      await lab.expectSettledOn(release);
      await lab.sh(`echo state/ >> .gitignore; ${COMMIT_ALL}`);
      const before = await lab.kept();
      expect(before.tags).toEqual([[], ["tag:runpod-nodes"], []]);
      expect(before.nodeKeys).not.toContain(undefined);
      expect(before.tunnels.length).toBeGreaterThan(HOSTS.length);
      await lab.sh(`npx fleet upgrade ${lab.packageIn("new")}`);
      await lab.up();
      await lab.expectSettledOn(VERSION);
      expect(await lab.kept()).toEqual(before);
    },
  );
});
