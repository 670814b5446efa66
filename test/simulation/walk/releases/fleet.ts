/** A simulated fleet with commits of known quality. It runs `up` and `fleet rollback`, and notes what hosts are told. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rollback } from "../../../../cli/rollback/run";
import { type OperationReport } from "../../../../cli/shared/restarts/results";
import { withNamedRef } from "../../../../components/fleet/deploys/namedCommit";
import { type Recap } from "../../../../components/fleet/report/report";
import { renderText } from "../../../../components/fleet/report/text";
import { type ActivatePresent } from "../../../../components/host/spec";
import { sshConnector } from "../../../../components/host/sshConnector";
import { SimulatedStack } from "../../stack";

// The CLI's commands must reach the simulated hosts, and never dial their addresses.
jest.mock("../../../../components/host/sshConnector");

export type Quality = "good" | "crashing" | "idle";

export interface Up {
  readonly limit?: string;
  readonly skipsChecks?: boolean;
  /** Without this, the operator has typed the pinned commit as for `fleet deploy`, which ships withdrawn code too. */
  readonly isUnnamed?: boolean;
  /** The run is killed after this many activations, and so saves no outputs. */
  readonly killedAfter?: number;
}

/** Describes one `activate` that a host has received. */
export interface Activation {
  readonly host: string;
  /** The commit that its daemon ran before, or undefined for a first installation. */
  readonly from: string | undefined;
  readonly isSoaked: boolean;
  readonly outcome: string;
  readonly error: string;
}

export interface UpResult {
  readonly activations: readonly Activation[];
  /** A run that was killed has no recap. */
  readonly recap?: Recap;
  readonly lines: readonly string[];
}

const VOTERS = ["h1", "h2", "h3", "h4", "h5"];

export class ReleasingFleet extends SimulatedStack {
  readonly qualities = new Map<string, Quality>();
  pinned = "";
  /** No daemon starts with the variable `BAD`. */
  variables: Record<string, string> = {};

  constructor(workers = ["w1", "w2", "w3"]) {
    super([...VOTERS, ...workers], VOTERS);
    this.hosts.crashes = ({ launch: { environment } }) =>
      "BAD" in environment ||
      this.qualities.get(environment["RINGRIFT_BUILD_VERSION"] ?? "") === "crashing";
    this.commit("good");
  }

  get names(): string[] {
    return Object.keys(this.entries);
  }

  get workers(): string[] {
    return this.names.filter((name) => !this.voters.includes(name));
  }

  get drained(): string[] {
    return this.hosts.all().flatMap(({ name, pending }) => (pending.isDrained ? name : []));
  }

  hasJob(name: string): boolean {
    return /training|evaluation/.test(this.hosts.faults.get(name) ?? "");
  }

  isReachable(name: string): boolean {
    return this.hosts.faults.get(name) !== "off" && !this.hosts.withoutSsh.has(name);
  }

  /** Lets time pass without a command. */
  wait(minutes: number): void {
    jest.setSystemTime(Date.now() + minutes * 60_000);
    for (const host of this.hosts.all()) host.lookAtPendingSwitch();
  }

  /** Makes a commit, and pins it. Its ID begins with its number. */
  commit(quality: Quality): string {
    this.pinned = String(this.qualities.size + 1).padEnd(40, "a");
    this.qualities.set(this.pinned, quality);
    if (quality === "idle") this.hosts.idleCommits.add(this.pinned);
    return this.pinned;
  }

  /** Returns a variable of a host's daemon, or undefined if it has no such variable or no daemon. */
  variableOn(name: string, variable: string): string | undefined {
    const host = this.hosts.all().find((one) => one.name === name);
    return host?.active?.release.launch.environment[variable];
  }

  commitOn(name: string): string | undefined {
    return this.variableOn(name, "RINGRIFT_BUILD_VERSION");
  }

  hostsOn(commit: string): string[] {
    return this.names.filter((name) => this.commitOn(name) === commit);
  }

  override settingTexts(): [string, string][] {
    const source = { repository: "file:///repo", commit: this.pinned };
    Object.assign(this.settings, { source, env: this.variables });
    return super.settingTexts();
  }

  async deploy({
    limit,
    skipsChecks,
    isUnnamed,
    killedAfter = Infinity,
  }: Up = {}): Promise<UpResult> {
    const { hosts, outputs } = this;
    const runPhase = hosts.runPhase.bind(hosts);
    const activations: Activation[] = [];
    let begun = 0;
    hosts.runPhase = async (connection, phase, stdin) => {
      if (begun >= killedAfter) return { kind: "lost", why: "the run was killed" };
      if (phase !== "activate") return runPhase(connection, phase, stdin);
      begun++;
      const { node: host, soakSeconds, keepsRelease } = JSON.parse(stdin) as ActivatePresent;
      const from = this.commitOn(host);
      const result = await runPhase(connection, phase, stdin);
      // Such a restart is no attempt at the pinned code, as long as it really keeps the commit.
      if (keepsRelease && this.commitOn(host) === from) return result;
      const { outcome = "lost", error = "" } = result.kind === "verdict" ? result.verdict : {};
      activations.push({ host, from, isSoaked: Boolean(soakSeconds), outcome, error });
      return result;
    };
    const up = () =>
      this.up({
        ...(limit && { P2P_LIMIT: limit }),
        ...(skipsChecks && { P2P_SKIP_CHECKS: "true" }),
      }).finally(() => (hosts.runPhase = runPhase));
    const { recap } = await (isUnnamed ? up() : withNamedRef(this.pinned, up));
    if (begun < killedAfter) return { activations, recap, lines: [renderText(recap, 1000)] };
    this.outputs = outputs;
    return { activations, lines: [] };
  }

  /** Runs `fleet rollback` with the inventory alone, as a colleague does from another checkout. */
  async rollBack(names: string[] = [], { dryRun = false } = {}): Promise<OperationReport> {
    const folder = mkdtempSync(join(tmpdir(), "walk-"));
    const file = join(folder, "distributed_hosts.yaml");
    writeFileSync(file, this.inventoryText());
    jest.mocked(sshConnector).mockReturnValue(this.hosts);
    this.hosts.beginRun();
    let printed = "";
    const spies = [
      jest.spyOn(process.stdout, "write").mockImplementation((text) => !!(printed += String(text))),
      jest.spyOn(process.stderr, "write").mockReturnValue(true),
      jest.spyOn(process, "cwd").mockReturnValue(folder),
    ];
    const { exitCode } = process;
    try {
      await rollback(names, { file, yes: true, json: true, dryRun }, () =>
        Promise.reject(new Error("a rollback with --json makes no deploy")),
      );
      return JSON.parse(printed) as OperationReport;
    } finally {
      for (const spy of spies) spy.mockRestore();
      // A mock remembers what it has returned, and would keep the hosts of every walk in memory.
      jest.mocked(sshConnector).mockClear();
      process.exitCode = exitCode;
      rmSync(folder, { recursive: true });
    }
  }
}
