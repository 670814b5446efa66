/** Polls voters from the lab's own network, independently of the code under test. */

import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type Lab } from "../../lab/fleet/lab";
import { leaderOf } from "../../lab/hosts/boot";

/** One poll of all nodes. */
export interface Sample {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** Nodes that answered `/health` with their own name, and their uptime in seconds. */
  readonly up: Readonly<Record<string, number>>;
  /** Nodes that timed out, because the host is cut off or the machine is overloaded. */
  readonly late: readonly string[];
}

/** A restart takes longer than this, and more frequent polls slow down the run that is observed. */
const INTERVAL_SECONDS = 0.25;
/** Timeout in which a running daemon answers even on a busy machine. */
const TIMEOUT_SECONDS = 20;

/**
 * @example
 * const observer = Observer.start(lab, ["h1", "h2", "h3"]);
 * const samples = await observer.stop();
 */
export class Observer {
  private readonly samples: Sample[] = [];
  private readonly ended: Promise<void>;

  private constructor(private readonly child: ChildProcess) {
    if (child.stdout === null) throw new Error("the observer has no output");
    const lines = createInterface({ input: child.stdout });
    lines.on("line", (line) => this.samples.push(JSON.parse(line) as Sample));
    this.ended = new Promise((resolve) => lines.once("close", resolve));
  }

  /**
   * Starts polling; ends with stop(), and with this process.
   * @param from `loopback`: polls each daemon from its own host, for daemons that listen only on loopback
   */
  static start(
    lab: Lab,
    hosts: readonly string[],
    from: "outside" | "loopback" = "outside",
  ): Observer {
    const nodes = hosts.map((host) => {
      const { name, address, port } = lab.machine(host);
      if (from === "outside") return `${name}=${address}:${port}`;
      const namespace = `/proc/${lab.init}/root/proc/${leaderOf(lab, host)}/ns/net`;
      return `${name}=127.0.0.1:${port}@${namespace}`;
    });
    const script = join(__dirname, "observer.py");
    const words = [String(INTERVAL_SECONDS), String(TIMEOUT_SECONDS), ...nodes];
    const [command = "", ...argv] = lab.argv(["python3", "-IB", script, ...words]);
    return new Observer(spawn(command, argv, { stdio: ["pipe", "pipe", "inherit"] }));
  }

  /** Polls started in this period whose answers have arrived, by start time. */
  between(from: number, until: number): Sample[] {
    return this.samples.filter(({ at }) => from <= at && at <= until).sort((a, b) => a.at - b.at);
  }

  /** Waits until a poll has found this many nodes up. */
  async seen(count: number, milliseconds: number): Promise<boolean> {
    const end = Date.now() + milliseconds;
    while (Date.now() < end) {
      const last = this.samples.at(-1);
      if (last && Object.keys(last.up).length >= count) return true;
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    return false;
  }

  /** Every poll, by start time, once the last answer has arrived. */
  async stop(): Promise<Sample[]> {
    this.child.stdin?.end();
    await this.ended;
    return this.samples.sort((a, b) => a.at - b.at);
  }
}

/** A period in which the test itself may have taken a node down. */
export interface Killed {
  readonly node: string;
  readonly from: number;
  readonly until: number;
}

/**
 * Polls without a quorum, after the first one with a quorum.
 * @param killed voters that the test itself took down; they count as up during that period
 */
export function withoutQuorum(
  samples: readonly Sample[],
  voters: readonly string[],
  quorum: number,
  killed: readonly Killed[] = [],
): Sample[] {
  const stands = (sample: Sample) =>
    voters.filter(
      (voter) =>
        voter in sample.up ||
        killed.some(
          ({ node, from, until }) => node === voter && from <= sample.at && sample.at <= until,
        ),
    ).length >= quorum;
  const first = samples.findIndex((sample) => stands(sample));
  return first < 0 ? [] : samples.slice(first).filter((sample) => !stands(sample));
}

/** Number of restarts of each node, detected by a decreasing uptime. */
export function restarts(samples: readonly Sample[]): Record<string, number> {
  const found: Record<string, number> = {};
  const before: Record<string, number> = {};
  for (const { up } of samples) {
    for (const [node, uptime] of Object.entries(up)) {
      const last = before[node];
      found[node] ??= 0;
      // Answers to two overlapping polls may arrive out of order.
      if (last !== undefined && uptime < last - 1) found[node] += 1;
      if (last === undefined || uptime > last || uptime < last - 1) before[node] = uptime;
    }
  }
  return found;
}

/** Summary of the polls since the first quorum. */
export function summary(all: readonly Sample[], voters: readonly string[], quorum: number): string {
  const first = all.findIndex(({ up }) => voters.filter((voter) => voter in up).length >= quorum);
  const samples = first < 0 ? [] : all.slice(first);
  const counts = samples.map(({ up }) => voters.filter((voter) => voter in up).length);
  const gaps = samples.slice(1).map(({ at }, index) => at - (samples[index]?.at ?? at));
  const least = counts.length === 0 ? 0 : Math.min(...counts);
  const widest = gaps.length === 0 ? 0 : Math.max(...gaps);
  return `${samples.length} looks, at least ${least} of ${voters.length} voters up, widest gap ${widest} ms`;
}
