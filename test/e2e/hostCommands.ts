/** `fleet drain`, `restart` and `rollback` on a leader and a container that trains. */

import { type OperationReport } from "../../cli/shared/restarts/results";
import { eventually } from "../eventually";
import { type LabFleet } from "./labFleet";
import { type SharedLab } from "./sharedLab";

export const SERVICE = "~/ringrift/ai-service";
export const TRAINER = "grep -l 'train_mode[l]' /proc/[0-9]*/cmdline 2> /dev/null | cut -d/ -f3";
export const QUEUE_TRAINING = `curl -sf 127.0.0.1:8770/work/add -d '{"work_type": "training", "config": {"target_node": "c2"}}'`;

/** Before the daemons first start: they claim work and train quickly. */
export async function prepareTraining(fleet: LabFleet): Promise<void> {
  const knobs = "RINGRIFT_STANDIN_CLAIM_SECONDS=1\\nRINGRIFT_STANDIN_TRAINING_SECONDS=10";
  for (const host of ["h4", "c2"])
    await fleet.on(
      host,
      `cd ${SERVICE}; printf '${knobs}\\n' >> .env.local; mkdir -p data/training; head -c 9K /dev/zero > data/training/square8_2p.npz`,
    );
}

/** Needs h4 as the leader and c2, converged with forwarders. */
export function hostCommandTests(lab: SharedLab): void {
  let fleet: LabFleet;

  const command = (...args: string[]) => fleet.command(...args, "--stack", "lab");

  async function act(...args: string[]): Promise<OperationReport & { code: number | null }> {
    const { code, stdout, stderr } = await command(...args, "--yes", "--json");
    if (stdout === "") throw new Error(stderr);
    return { ...(JSON.parse(stdout) as OperationReport), code };
  }

  const queueTraining = () => fleet.on("h4", QUEUE_TRAINING);
  const trainer = () => eventually(async () => (await fleet.on("c2", TRAINER)) || undefined, 300);

  beforeAll(() => {
    fleet = lab();
  });

  it("defers the restart of a host that trains, and drains it until its model is safe", async () => {
    await queueTraining();
    const pid = await trainer();
    await fleet.on("c2", `kill -STOP ${pid}; echo weights > ${SERVICE}/models/only-here.pth`);
    expect(await act("restart", "c2")).toMatchObject({ code: 3, hosts: [{ outcome: "deferred" }] });
    expect(await act("drain", "c2", "--timeout", "0")).toMatchObject({
      code: 3,
      hosts: [{ drain: { forwarder: "enforcing" }, jobs: [{ kind: "training" }] }],
    });
    await queueTraining();
    await fleet.on("c2", `kill -CONT ${pid}`);
    const { code, advice } = await act("drain", "c2");
    expect([code, advice]).toEqual([0, expect.arrayContaining(["  models/only-here.pth (8 B)"])]);
    // The leader has fetched the trained model.
    expect(advice.join("\n")).not.toContain("candidate");
    expect(await fleet.on("h4", `ls ${SERVICE}/models`)).toContain("candidate_square8_2p.pth");
  });

  it("keeps the drain over an up and a reboot", async () => {
    fleet.edit(["hosts", "c2", "p2p_env"], { TRIAL: "bad" });
    await fleet.mustUp();
    await fleet.lab.restart("c2");
    await eventually(async () => {
      const { stdout } = await command("status", "--json");
      expect((JSON.parse(stdout) as OperationReport).hosts[0]).toMatchObject({
        host: "c2",
        state: "HEALTHY",
        drain: { forwarder: "enforcing" },
      });
      return true;
    }, 1000);
    expect(await fleet.on("c2", TRAINER)).toBe("");
  });

  it("rolls back the host that got the last release, once, and records it", async () => {
    const leaderStart = await fleet.startedAt("h4");
    const variable = "grep -c TRIAL /opt/ringrift-p2p/current/release.json; true";
    expect(await fleet.on("c2", variable)).not.toBe("0");
    expect(await act("rollback")).toMatchObject({
      code: 0,
      hosts: [{ outcome: "done" }, { outcome: "unchanged" }],
    });
    expect(await fleet.on("c2", variable)).toBe("0");
    expect(await act("rollback")).toMatchObject({ code: 0, confirmed: false });
    expect(await fleet.startedAt("h4")).toBe(leaderStart);
    const { code, stdout } = await command("status", "--history", "c2");
    expect([code, stdout]).toEqual([0, expect.stringMatching(/rollback ok\n.* up ok\n/)]);
  });

  it("hands out the waiting job after --end, and ends it with --end-jobs", async () => {
    expect((await act("drain", "c2", "--end")).code).toBe(0);
    const pid = await trainer();
    await fleet.on("c2", `kill -STOP ${pid}`);
    const before = await fleet.startedAt("c2");
    expect(await act("restart", "c2", "h4", "--end-jobs")).toMatchObject({
      code: 1,
      hosts: [{ outcome: "done" }, { outcome: "held", detail: expect.stringContaining("quorum") }],
    });
    expect(await fleet.startedAt("c2")).toBeGreaterThan(before ?? Infinity);
    expect(await fleet.on("c2", TRAINER)).not.toBe(pid);
  });
}
