/** Status and alerts about the queue and the team's services, from real conditions on a leader and two workers. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { fillMonitoringCache } from "../../lab/fleet/monitoringCache";
import { silent } from "../../lab/fleet/progress";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { type LabFleet } from "./labFleet";
import { giveTemplates, monitoringLab, withReceiver } from "./monitoringLab";
import { type Receiver } from "./receiver";

/** The monitor is a worker, so it reads the queue through its forwarder. */
const [LEADER, MONITOR, FAILING] = ["h1", "h6", "c2"];
const SERVICE = "cd ~/ringrift/ai-service";

jest.setTimeout(1_800_000);

onLab("status and alerts about the queue", () => {
  let folder: string;
  let fleet: LabFleet;
  let receiver: Receiver;

  const post = (path: string, body: object) =>
    fleet.on(LEADER, `curl -sf --json '${JSON.stringify(body)}' 127.0.0.1:8770${path}`);

  async function addJob(node: string, type: string): Promise<void> {
    const config = { board_type: "hex8", num_players: 2, target_node: node };
    await post("/work/add", { work_type: type, config });
  }

  async function problems(): Promise<string[]> {
    const { stdout, code } = await fleet.command("status", "--stack", "lab", "--strict", "--json");
    const found = (JSON.parse(stdout) as FleetStatus).problems ?? [];
    if (found.length > 0) expect(code).toBe(1);
    return found.map(({ kind, host }) => `${kind} ${host ?? "fleet"}`).sort();
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "queue-lab-"));
    fleet = await monitoringLab(folder, [], [LEADER, MONITOR, FAILING]);
    await giveTemplates(fleet, join(await fillMonitoringCache(silent), "share"), [MONITOR]);
    receiver = await withReceiver(fleet);
    const monitoring = fleet.config<{ alerts: object }>("p2p:monitoring");
    const alerts = { ...monitoring.alerts, stalledMinutes: 10_000, claimMinutes: 1 };
    fleet.configure("p2p:monitoring", { ...monitoring, hosts: [MONITOR], alerts });
    fleet.configure("p2p:env", { RINGRIFT_STANDIN_CLAIM_SECONDS: "2" });
    const command = [
      "sh",
      "-c",
      "until [ -e broken ]; do sleep 1; done; echo no space >&2; exit 3",
    ];
    fleet.configure("p2p:services", { loop: { hosts: "leader", command } });
    await fleet.on(FAILING, `${SERVICE}; echo RINGRIFT_STANDIN_FAIL_JOBS=selfplay >> .env.local`);
    // The daemon finds no GPU at its start; afterwards nvidia-smi works.
    await fleet.on(FAILING, "mv /usr/bin/nvidia-smi /root/");
    await fleet.mustUp();
    await fleet.leadership([LEADER, MONITOR, FAILING]);
  });

  afterAll(async () => {
    (receiver as Receiver | undefined)?.stop();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it("find nothing wrong with a new fleet, until a daemon has missed its GPU", async () => {
    expect(await problems()).toEqual([]);
    await fleet.on(FAILING, "mv /root/nvidia-smi /usr/bin/");
    expect(await problems()).toEqual([`gpu-unseen ${FAILING}`]);
    await fleet.command("restart", "--stack", "lab", FAILING, "--yes");
    expect(await problems()).toEqual([]);
  });

  it("name the same problems", async () => {
    for (const node of [FAILING, FAILING, FAILING, MONITOR]) await addJob(node, "selfplay");
    // The daemon does not know of this claim.
    await addJob(MONITOR, "hyperparam_sweep");
    const claim = `/work/claim?node_id=${MONITOR}&capabilities=hyperparam_sweep`;
    await fleet.on(LEADER, `curl -sf '127.0.0.1:8770${claim}'`);
    const model = "models/canonical_hex8_2p.pth";
    await fleet.on(LEADER, `${SERVICE}; echo x > ${model}; touch -d -4days ${model}; touch broken`);
    const expected = [
      `job-abandoned ${MONITOR}`,
      `jobs-fail ${FAILING}`,
      "promoted-models-stale fleet",
      `service-down ${LEADER}`,
    ];
    await until(async () => (await problems()).length >= expected.length, 300_000, 20_000);
    expect(await problems()).toEqual(expected);
    const titles = [
      "1 × JobAbandoned at nebius",
      "1 × JobsFailOnNode at tensordock",
      "1 × NoNewResults at hetzner",
      "1 × TeamServiceDown at hetzner",
    ];
    const told = () => receiver.told("/slack");
    await until(
      () => titles.every((title) => told().some((one) => one.title === title)),
      600_000,
      500,
    );
    expect(
      told()
        .map(({ title }) => title)
        .sort(),
    ).toEqual(titles);
    expect(
      told()
        .map(({ text }) => text)
        .join(),
    ).toMatch(/loop is down.*no space/);
  });
});
