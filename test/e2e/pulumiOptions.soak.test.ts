/** Saved plans and `--run-program` on the real CLI, with a host, a tailnet, tunnels and identities. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";
import { both, TailnetLab } from "./tailnetLab";

const TAILSCALE = "/opt/ringrift-p2p/bin/tailscale";

jest.setTimeout(900_000);

onLab("Pulumi's options", () => {
  const folder = mkdtempSync(join(tmpdir(), "options-"));
  const plan = join(folder, "plan.json");
  let fleet: LabFleet;
  let tailnet: TailnetLab;

  const must = async (...args: string[]): Promise<string> => {
    const result = await fleet.pulumi(...args);
    if (result.code !== 0) throw new Error(`${args.join(" ")}: ${both(result)}`);
    return both(result);
  };
  const save = () => must("preview", "--save-plan", plan);
  const apply = ["up", "--yes", "--skip-preview", "--plan", plan];
  const service = () => fleet.on("h1", "systemctl is-active ringrift-p2p-node || true");
  const drift = async (): Promise<void> => {
    await fleet.on("h1", `systemctl disable --now ringrift-p2p-node 2>&1; ${TAILSCALE} logout`);
    await tailnet.setPolicy((await tailnet.policy()).replaceAll(":8779", ":8999"));
  };

  beforeAll(async () => {
    const files = smallLab(folder, { hosts: ["h1"], voters: ["h1"] });
    fleet = await LabFleet.up({ ...files, with: ["tailnet", "cloudflare"] });
    tailnet = new TailnetLab(fleet);
    await fleet.stopQuickly(["h1"]);
    fleet.edit(["p2p_discovery", "methods"], ["tailscale", "cloudflare"]);
    // The only voter has to restart.
    fleet.environment = { P2P_ALLOW_QUORUM_LOSS: "true" };
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("says that a plan cannot create tunnels", async () => {
    expect(await save()).toContain("an update plan cannot create tunnels");
    const refused = await fleet.pulumi(...apply);
    expect(both(refused)).toContain("an update plan cannot create tunnels");
    expect(refused.code).not.toBe(0);
    await fleet.mustUp();
  });

  it("applies a plan that changes the list of nodes", async () => {
    const serial = async () => ((await fleet.outputs())["identity"] as { serial: number }).serial;
    const before = await serial();
    fleet.edit(["hosts", "h1", "p2p_key_generation"], 2);
    await save();
    await must(...apply);
    expect(await serial()).toBe(before + 1);
  });

  it("heals the same drift twice by a plan, and refuses a plan that was applied", async () => {
    for (let round = 0; round < 2; round++) {
      await drift();
      await save();
      await must(...apply);
      expect(await service()).toBe("active");
      expect(await tailnet.policy()).not.toContain(":8999");
      expect(await fleet.on("h1", `${TAILSCALE} status --json`)).toContain('"Running"');
    }
    await drift();
    expect(both(await fleet.pulumi(...apply))).toContain("violates plan");
    expect(await service()).not.toBe("active");
  });

  it("changes no host, no policy and no output in a refresh", async () => {
    const look = async () => [
      await service(),
      await tailnet.policy(),
      await must("stack", "output", "--json", "--show-secrets"),
      await must("stack", "output", "--json"),
    ];
    const before = await look();
    await must("refresh", "--yes", "--run-program");
    expect(await look()).toEqual(before);
  });

  it("destroys the stack only after the uninstall", async () => {
    await fleet.mustUp();
    expect((await fleet.pulumi("destroy", "--yes", "--run-program")).code).not.toBe(0);
    expect(await service()).toBe("active");
    fleet.configure("p2p:state", "absent");
    await fleet.mustUp();
    await must("destroy", "--yes", "--run-program");
    expect(await fleet.resources()).toEqual([]);
  });
});
