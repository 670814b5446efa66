/**
 * A model of random bytes goes from the leader to all workers of a lab: by `p2p:copies`, and by plain rsync over SSH on
 * all workers at once, in turns. Then it counts what the leader sends while there is nothing to copy. Needs root.
 *
 * npm run bench -- copies [MEGABYTES] [WORKERS] [ROUNDS]   defaults: 100, 20, 3
 */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { stringify } from "yaml";
import { RINGRIFT_COPIES } from "../../components/ringrift/copies";
import { LabFleet } from "../e2e/labFleet";
import { type LabFiles } from "../e2e/smallLab";
import { median } from "./median";

const LEADER = "n0";
const MODELS = "/root/ringrift/ai-service/models";
const MODEL = `${MODELS}/canonical_bench.pth`;
/** The wait for the next look counts as part of a copy's time. */
const INTERVAL = 1;
const IDLE_SECONDS = 20;
/** The hosts share one clock. */
const NOW = "date +%s.%N";

const address = (index: number): string => `10.77.0.${11 + index}`;

function labFiles(folder: string, names: readonly string[]): LabFiles {
  const hosts = names.map((name, index) => [
    name,
    {
      ssh_host: address(index),
      p2p_public_host: address(index),
      ssh_user: "root",
      ringrift_path: "~/ringrift/ai-service",
      status: "ready",
      p2p_enabled: true,
      ...(name === LEADER && { role: "coordinator" }),
    },
  ]);
  const machines = names.map((name) => [name, { kind: "systemd", modules: true }]);
  const files = { inventory: join(folder, "fleet.yaml"), machines: join(folder, "machines.yaml") };
  const inventory = { p2p_voters: [LEADER], hosts: Object.fromEntries(hosts) as object };
  writeFileSync(files.inventory, stringify(inventory));
  writeFileSync(files.machines, stringify(Object.fromEntries(machines)));
  return files;
}

class Bench {
  constructor(
    private readonly fleet: LabFleet,
    private readonly workers: readonly string[],
  ) {}

  async prepare(megabytes: number): Promise<void> {
    const { fleet } = this;
    const rule = { ...RINGRIFT_COPIES["promoted-models"], interval: INTERVAL };
    fleet.configure("p2p:copies", { models: rule, candidates: "off" });
    await fleet.mustUp();
    await fleet.on(LEADER, `head -c ${megabytes}MB /dev/urandom > model; touch -d '-1 min' model`);
    const keys = await this.everywhere("ssh-keygen -qN '' -t ed25519 -f key; cat key.pub");
    await fleet.on(LEADER, `echo '${keys.join("\n")}' >> .ssh/authorized_keys`);
  }

  /** @returns seconds from the first start to the last end */
  async byRsync(): Promise<number> {
    const ssh = "ssh -i key -o StrictHostKeyChecking=no -o LogLevel=error";
    // sshd drops logins beyond its MaxStartups.
    const rsync = `for try in $(seq 20); do rsync -a -e '${ssh}' ${address(0)}:model copy && break; done`;
    const times = (await this.everywhere(`${NOW}; ${rsync}; ${NOW}`)).join("\n").split("\n");
    await this.checkAndRemove("copy");
    return Math.max(...times.map(Number)) - Math.min(...times.map(Number));
  }

  /** @returns seconds from the model's appearance at the leader to its last arrival */
  async byCopies(): Promise<number> {
    const start = Number(await this.fleet.on(LEADER, `${NOW}; ln model ${MODEL}`));
    const wait = `timeout 900 sh -c 'until [ -f ${MODEL} ]; do sleep 1; done' && stat -c %.9Z ${MODEL}`;
    return Math.max(...(await this.everywhere(wait)).map(Number)) - start;
  }

  async removeModel(): Promise<void> {
    await this.fleet.on(LEADER, `rm ${MODEL}`);
    await this.checkAndRemove(MODEL);
  }

  /** Files and bytes that the leader sends, with the daemons' own traffic. */
  async idle(): Promise<string> {
    const look = async () => {
      const files = "grep -c '\"transfer\"' /opt/ringrift-p2p/paths/state/events.jsonl";
      const bytes = "awk '$1 != \"lo:\" && NR > 2 { sum += $10 } END { print sum }' /proc/net/dev";
      return (await this.fleet.on(LEADER, `${files}; ${bytes}`)).split("\n").map(Number);
    };
    const [filesBefore = 0, bytesBefore = 0] = await look();
    await sleep(IDLE_SECONDS * 1000);
    const [files = 0, bytes = 0] = await look();
    const rounds = (this.workers.length * IDLE_SECONDS) / INTERVAL;
    return `with nothing to copy, in ${IDLE_SECONDS} s: ${files - filesBefore} files, and at most ${Math.ceil((bytes - bytesBefore) / rounds)} bytes for each worker and round`;
  }

  private async checkAndRemove(path: string): Promise<void> {
    const wanted = await this.fleet.on(LEADER, "cksum < model");
    const found = await this.everywhere(`cksum < ${path} && rm ${path}`);
    if (found.some((checksum) => checksum !== wanted)) throw new Error("a copy differs");
  }

  private everywhere(command: string): Promise<string[]> {
    return Promise.all(this.workers.map((worker) => this.fleet.on(worker, command)));
  }
}

async function measure(bench: Bench, rounds: number): Promise<string[]> {
  const plain: number[] = [];
  const ours: number[] = [];
  let idle = "";
  for (let round = 1; round <= rounds; round++) {
    plain.push(await bench.byRsync());
    ours.push(await bench.byCopies());
    if (round === rounds) idle = await bench.idle();
    await bench.removeModel();
  }
  const shown = (times: number[]) => times.map((time) => time.toFixed(1)).join(", ");
  return [
    `plain rsync: ${shown(plain)} s`,
    `copies: ${shown(ours)} s`,
    `time beside plain rsync, by medians: ${(median(ours) / median(plain)).toFixed(2)}`,
    idle,
  ];
}

async function main(): Promise<void> {
  const [megabytes = 100, count = 20, rounds = 3] = process.argv.slice(2).map(Number);
  const workers = Array.from({ length: count }, (_, index) => `n${index + 1}`);
  const folder = mkdtempSync(join(tmpdir(), "bench-copies-"));
  const files = labFiles(folder, [LEADER, ...workers]);
  const fleet = await LabFleet.up({ ...files, diskSize: 2 * megabytes + 768 });
  try {
    const bench = new Bench(fleet, workers);
    await bench.prepare(megabytes);
    const lines = await measure(bench, rounds);
    process.stdout.write(`${megabytes} MB to ${count} workers\n${lines.join("\n")}\n`);
  } finally {
    await fleet.lab.down();
    rmSync(folder, { recursive: true });
  }
}

void main();
