/** The alerts about work, from real conditions on a leader and a worker with a GPU. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { until } from "../../lab/fleet/until";
import { GPU_LOAD_FILE } from "../../lab/hosts/gpu";
import { onLab } from "../onLab";
import { type LabFleet } from "./labFleet";
import { monitoringLab, withReceiver } from "./monitoringLab";
import { type Receiver } from "./receiver";

const [LEADER, WORKER] = ["h1", "h6"];
const GAME = "~/ringrift/ai-service/data/selfplay/games.jsonl";
const FILL_TO_80_PERCENT =
  "fallocate -l $(df -B1 --output=size,used / | awk 'NR == 2 { printf \"%.0f\", $1 * 0.8 - $2 }') /root/filler";

jest.setTimeout(1_800_000);

onLab("the alerts about work", () => {
  let folder: string;
  let fleet: LabFleet;
  let receiver: Receiver;
  const expected: string[] = [];

  const setGpu = (percent: number) => fleet.on(WORKER, `echo ${percent} > ${GPU_LOAD_FILE}`);
  const titles = () => receiver.told("/slack").map(({ title }) => title);
  const textOf = (title: string) =>
    receiver.told("/slack").find((one) => one.title === title)?.text;

  /** Waits for these messages. None may have come twice, and no other one. */
  async function expectNext(...next: string[]): Promise<void> {
    expected.push(...next);
    await until(() => next.every((title) => titles().includes(title)), 420_000, 500);
    expect(titles().sort()).toEqual([...expected].sort());
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "work-lab-"));
    fleet = await monitoringLab(folder, [], [LEADER, WORKER]);
    receiver = await withReceiver(fleet);
    const alerts = { noWorkMinutes: 1, gpuIdleMinutes: 1, stalledMinutes: 1, gameMinutes: 60 };
    fleet.configure("p2p:monitoring", { ...fleet.config<object>("p2p:monitoring"), alerts });
    fleet.configure("p2p:env", {
      RINGRIFT_P2P_DISK_WARNING_THRESHOLD: "75",
      RINGRIFT_STANDIN_GAME_SECONDS: "3600",
    });
    await setGpu(90);
    await fleet.mustUp();
  });

  afterAll(async () => {
    (receiver as Receiver | undefined)?.stop();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it("tell of a full disk as status does, and of old games at the leader", async () => {
    await fleet.on(WORKER, FILL_TO_80_PERCENT);
    await fleet.on(
      LEADER,
      `mkdir -p $(dirname ${GAME}); echo {} > ${GAME}; touch -d -2hours ${GAME}`,
    );
    const { stdout } = await fleet.command("status", "--stack", "lab", "--json");
    expect((JSON.parse(stdout) as FleetStatus).hosts).toMatchObject([
      { host: LEADER, detail: "", work: { excused: "coordinator", gpuPercent: null } },
      {
        state: "HEALTHY",
        detail: expect.stringMatching(
          /^gets no work: disk (79|80) % full \(limit 75 %\)/,
        ) as string,
        work: { excused: null, gpuPercent: 90 },
      },
    ]);
    await expectNext("1 × NodeGetsNoWork at nebius", "1 × NoNewResults at hetzner");
    expect(textOf("1 × NodeGetsNoWork at nebius")).toMatch(/h6: disk (79|80) % full, limit 75\n/);
    await fleet.on(WORKER, "rm /root/filler");
    await fleet.on(LEADER, `echo {} >> ${GAME}`);
    await expectNext("OK: NodeGetsNoWork at nebius", "OK: NoNewResults at hetzner");
  });

  it("tell of jobs that use no GPU, and then of a GPU that is hardly used", async () => {
    // By now the leader has started games, which take an hour.
    await setGpu(0);
    await expectNext("1 × JobsStalled at nebius");
    await setGpu(7);
    await expectNext("OK: JobsStalled at nebius", "1 × GpuIdle at nebius");
    await setGpu(90);
    await expectNext("OK: GpuIdle at nebius");
  });
});
