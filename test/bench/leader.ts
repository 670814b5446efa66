/**
 * A real host leads a small fleet of mock workers, and then a large one. The benchmark compares the processor time and
 * memory of its forwarder, exporter and agent, and checks that runs get whole facts. Needs root.
 *
 * npm run bench -- leader [WORKERS...]   default: 50 500
 *
 * It exits with 1 if a check fails, or if a figure has grown more than 1.2 times as fast as the fleet.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { requestOf } from "../../cli/shared/remote/statusRequest";
import { type Facts } from "../../components/host/facts";
import { probeScript } from "../../components/host/remoteText";
import { type RunResult } from "../../lab/fleet/run";
import { until } from "../../lab/fleet/until";
import { LEADER, LeaderLab } from "./leaderLab";
import { median } from "./median";

/** The exporter's slowest regular job runs once in this time. */
const SECONDS = 60;
const PROBES = 3;
const ALLOWED_GROWTH = 1.2;
const SERVICES = { forwarder: "forwarder", exporter: "exporter" };

/** Runs the script that it reads from standard input, and adds a line with its processor time and peak memory. */
const MEASURE = `import json, resource, subprocess, sys
script = json.load(sys.stdin)
subprocess.run(script["command"], shell=True, input=script["stdin"].encode())
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(used.ru_utime + used.ru_stime, used.ru_maxrss / 1024)`;

type Figures = Record<string, number>;

interface Status {
  readonly hosts: readonly { readonly omitted?: readonly string[] }[];
  readonly queue?: { readonly claims?: readonly { readonly node: string }[] };
}

class Trial {
  readonly figures: Figures = {};
  /** Has figures that are not compared, and the checks. */
  readonly seen: Record<string, number | boolean> = {};

  constructor(private readonly lab: LeaderLab) {}

  async run(): Promise<void> {
    const { lab } = this;
    await lab.configure();
    await lab.startWorkers();
    this.check("the first up succeeds", await lab.fleet.up());
    await this.giveJobs();
    await this.measureServices();
    await this.measureProbe();
    await this.checkCommands();
    const summary = JSON.parse(await this.on("curl -s 127.0.0.1:8778/summary")) as {
      connections: Record<string, { open: number; evicted: number; refused: number }>;
    };
    const kinds = Object.values(summary.connections);
    this.seen["open inbound connections"] = summary.connections["inbound"]?.open ?? 0;
    this.seen["none evicted or refused"] = kinds.every((one) => one.evicted + one.refused === 0);
  }

  /** Records whether a command has succeeded with whole facts, and has had its effect. */
  private check(name: string, { code, stdout, stderr }: RunResult, hasEffect = true): void {
    const isGood = code === 0 && hasEffect && !(stdout + stderr).includes("its report is too long");
    if (!isGood) process.stderr.write(stdout + stderr);
    this.seen[name] = isGood;
  }

  private on(command: string): Promise<string> {
    return this.lab.fleet.on(LEADER, command);
  }

  private isAll(names: readonly string[] = []): boolean {
    // A daemon that is its own seed lists itself too.
    const workers = names.filter((name) => name !== LEADER);
    return workers.sort().join() === this.lab.workers.join();
  }

  private async giveJobs(): Promise<void> {
    const { length } = this.lab.workers;
    const add = `curl -sf -d '{"work_type":"training"}' '127.0.0.1:8770/work/add?[1-${length}]'`;
    await until(
      async () => (await this.on("curl -s 127.0.0.1:8770/health")).includes('"leader"'),
      120_000,
      2000,
    );
    await this.on(add);
    await until(() => Promise.resolve(this.lab.counts()["jobs"] === length), 180_000, 2000);
    // The leader's daemon and its monitor connect to every worker meanwhile.
    await sleep(20_000);
  }

  /** Returns a service's processor seconds, with those of its children, and its peak memory in MiB. */
  private async usage(service: string): Promise<number[]> {
    const folder = `/proc/$(systemctl show -P MainPID ringrift-p2p-${service})`;
    const seconds = `awk -v hz=$(getconf CLK_TCK) '{ print ($14 + $15 + $16 + $17) / hz }' stat`;
    const memory = "awk '/^VmHWM/ { print $2 / 1024 }' status";
    return (await this.on(`cd ${folder} && ${seconds} && ${memory}`)).split("\n").map(Number);
  }

  private async measureServices(): Promise<void> {
    const all = () => Promise.all(Object.values(SERVICES).map((one) => this.usage(one)));
    const [before, countsBefore] = [await all(), this.lab.counts()];
    await sleep(SECONDS * 1000);
    const [after, counts] = [await all(), this.lab.counts()];
    for (const [index, name] of Object.keys(SERVICES).entries()) {
      const [seconds = NaN, memory = NaN] = after[index] ?? [];
      this.figures[`${name}, CPU seconds in a minute`] = seconds - (before[index]?.[0] ?? NaN);
      this.figures[`${name}, peak MiB`] = memory;
    }
    for (const [name, count = 0] of Object.entries(counts))
      if (name !== "jobs") this.seen[`${name}, in that minute`] = count - (countsBefore[name] ?? 0);
  }

  private async measureProbe(): Promise<void> {
    const { lab } = this;
    const input = JSON.stringify(probeScript({ ...requestOf(lab.host(LEADER)), work: {} }, 100));
    const runs: string[][] = [];
    for (let turn = 0; turn < PROBES; turn++) {
      const { stdout } = await lab.fleet.lab.inside(LEADER, ["python3", "-c", MEASURE], { input });
      runs.push(stdout.trim().split("\n").slice(-2));
    }
    const column = (index: number) => runs.map(([, used]) => Number(used?.split(" ")[index]));
    this.figures["agent, CPU seconds of a probe"] = median(column(0));
    this.figures["agent, peak MiB"] = median(column(1));
    const line = runs.at(-1)?.[0] ?? "";
    const { status, omitted } = JSON.parse(line) as Facts;
    this.seen["bytes of facts"] = line.length;
    const bytes = Number(await this.on("curl -s '127.0.0.1:8770/status?no_cache=true' | wc -c"));
    this.seen["bytes of /status for each worker"] = Math.round(bytes / lab.workers.length);
    this.seen["a probe names every worker"] = !omitted && this.isAll(status?.alive);
  }

  private async checkCommands(): Promise<void> {
    const { fleet } = this.lab;
    const startedAt = await fleet.startedAt(LEADER);
    const up = await fleet.up();
    this.check("up restarts nothing", up, startedAt === (await fleet.startedAt(LEADER)));
    const { stdout } = await fleet.command("status", "--json", "--stack", "lab");
    const { hosts, queue } = JSON.parse(stdout) as Status;
    this.seen["status has every worker's job"] =
      hosts.every((one) => !one.omitted) && this.isAll(queue?.claims?.map((one) => one.node));
    const commit = this.lab.commit("second");
    const deploy = await fleet.command("deploy", commit, "--yes", "--stack", "lab");
    const running = await this.on("git -C ringrift rev-parse HEAD");
    this.check("a deploy ships its commit", deploy, running === commit);
  }
}

async function trialWith(count: number): Promise<Trial> {
  const folder = mkdtempSync(join(tmpdir(), "bench-leader-"));
  const lab = await LeaderLab.up(folder, count);
  const trial = new Trial(lab);
  try {
    await trial.run();
    return trial;
  } finally {
    const shown = Object.entries({ ...trial.figures, ...trial.seen }).map(
      ([name, value]) => `  ${name}: ${typeof value === "number" ? +value.toFixed(2) : value}\n`,
    );
    process.stdout.write(`${count} workers\n${shown.join("")}`);
    await lab.down();
    rmSync(folder, { recursive: true });
  }
}

async function main(): Promise<void> {
  const given = process.argv.slice(2).map(Number);
  const counts = given.length > 0 ? given : [50, 500];
  if (!counts.every((count) => Number.isInteger(count) && count > 0))
    throw new Error("usage: npm run bench -- leader [WORKERS...]");
  const trials: Trial[] = [];
  for (const count of counts) trials.push(await trialWith(count));
  const allowed = (ALLOWED_GROWTH * (counts.at(-1) ?? 1)) / (counts[0] ?? 1);
  let isGood = trials.every(({ seen }) => !Object.values(seen).includes(false));
  for (const [name, first] of Object.entries(trials[0]?.figures ?? {})) {
    const ratio = (trials.at(-1)?.figures[name] ?? NaN) / first;
    process.stdout.write(`${name}: ${ratio.toFixed(1)} times\n`);
    isGood &&= ratio <= allowed;
  }
  process.exitCode = isGood ? 0 : 1;
}

void main();
