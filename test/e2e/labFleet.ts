/** A lab and the program that manages it, for the end-to-end tests. */

import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";
import { Lab } from "../../lab/fleet/lab";
import { chooseLabEngine } from "../../lab/fleet/labEngine";
import { type LabOptions } from "../../lab/fleet/options";
import { programCommands } from "../../lab/fleet/program";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { run, type RunResult } from "../../lab/fleet/run";
import { until } from "../../lab/fleet/until";
import { CHEAP_NODE, CHEAP_SECRETS } from "./cheapRuns";

export interface Resource {
  readonly urn: string;
  readonly type: string;
  /** Undefined for components in the embedded engine's state. */
  readonly inputs?: Record<string, unknown>;
  readonly outputs?: Record<string, unknown>;
}

/** The fields of the daemon's /status that the tests read. */
interface DaemonStatus {
  readonly leader_id: string | null;
  readonly stand_in_details: {
    readonly started_at: number;
    /** Reported by the leader: the voters' last response. */
    readonly lease: { readonly granted: boolean } | null;
  };
}

export interface Leadership {
  /** The leaders that the hosts report. */
  readonly leaders: readonly string[];
  readonly granted: boolean;
}

/** Instead of the default of a minute. */
const SHORT_SOAK_SECONDS = 2;

/** Prints the processor time of a command and its child processes. */
const MEASURED = ["bash", "-c", `TIMEFORMAT='processor %U %S'; time "$@"`, "bash"];

function processorSeconds(printed: string): number {
  const [, user, system] = /processor ([\d.]+) ([\d.]+)\n/.exec(printed) ?? [];
  if (user === undefined || system === undefined) throw new Error(`not measured: ${printed}`);
  return Number(user) + Number(system);
}

/** A value without times, which differ between reads. */
function steady(value: unknown): unknown {
  const text = JSON.stringify(value)
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, "TIME")
    .replace(/\d+(\.\d+)? ?(ms|s|min|seconds|minutes)\b/g, "DURATION");
  return JSON.parse(text) as unknown;
}

export class LabFleet {
  /** Added to the environment of every Pulumi command. */
  environment: Record<string, string> = {};
  /** Output of all Pulumi commands so far. */
  said = "";

  private constructor(
    readonly lab: Lab,
    private readonly cli: string,
    private readonly hasPassphrase: boolean,
  ) {}

  /**
   * A lab that runs on the real CLI, which is built if it is missing (minutes, once per machine).
   * @param options a fleet other than the lab's default. The embedded engine can only open a stack that `hasPassphrase`
   */
  static async up({
    hasPassphrase = false,
    ...options
  }: LabOptions & { hasPassphrase?: boolean } = {}): Promise<LabFleet> {
    // The user may have selected an engine for labs of their own.
    delete process.env["FLEET_PULUMI"];
    const cli = await ensurePulumi(silent);
    const lab = await Lab.up({ id: `t${randomBytes(3).toString("hex")}`, ...options });
    chooseLabEngine(lab.directory, cli);
    const fleet = new LabFleet(lab, cli, hasPassphrase);
    // This makes the stack's settings file.
    fleet.commands([]);
    if (fleet.config("p2p:rollout") === undefined)
      fleet.configure("p2p:rollout", { soakSeconds: SHORT_SOAK_SECONDS });
    return fleet;
  }

  /** Runs a function on the embedded engine, with the same stack and state. */
  async onEmbedded<T>(action: () => Promise<T>): Promise<T> {
    chooseLabEngine(this.lab.directory, null);
    try {
      return await action();
    } finally {
      chooseLabEngine(this.lab.directory, this.cli);
    }
  }

  /** Reads the same stack with both engines. @returns the result @throws Error when they differ */
  async onBothEngines<T>(look: () => Promise<T>): Promise<T> {
    const real = await look();
    expect(steady(await this.onEmbedded(look))).toEqual(steady(real));
    return real;
  }

  /** Runs a Pulumi command on the lab's stack. */
  async pulumi(...args: string[]): Promise<RunResult> {
    return this.pulumiWith({}, ...args);
  }

  /** The last command has these arguments. Those before it create the stack and its secrets, if they are missing. */
  private commands(args: readonly string[]): ReturnType<typeof programCommands> {
    const commands = programCommands(this.lab, args);
    if (!this.hasPassphrase)
      commands.find(({ argv }) => argv.includes("--create"))?.argv.push(...CHEAP_SECRETS);
    return commands;
  }

  /** @param around command prefix: a program that starts the command */
  private async pulumiWith(
    { input = "", around = [] }: { input?: string; around?: readonly string[] },
    ...args: string[]
  ): Promise<RunResult> {
    let result: RunResult | undefined;
    for (const { argv, env, cwd } of this.commands(args)) {
      const options = { env: { ...env, ...CHEAP_NODE, ...this.environment }, cwd, input };
      result = await run([...around, ...argv], options);
      this.said += result.stdout + result.stderr;
      if (result.code !== 0) return result;
    }
    return result as RunResult;
  }

  /** Runs `fleet` in the stack's project, with the environment of the Pulumi commands. */
  async command(...args: string[]): Promise<RunResult> {
    return this.commandWith(undefined, ...args);
  }

  async commandWith(input: string | undefined, ...args: string[]): Promise<RunResult> {
    if (this.commands([]).length > 1) await this.pulumi("config");
    const { argv, ...options } = this.invocation(args);
    return this.lab.exec(argv, { ...options, input });
  }

  /** Returns how `command` starts `fleet` inside the lab. */
  invocation(args: readonly string[]) {
    const { env, cwd } = this.commands([]).at(-1) ?? {};
    const argv = [process.execPath, join(projectRoot(), "bin", "fleet.js"), ...args];
    return {
      argv,
      cwd,
      env: { ...env, ...CHEAP_NODE, FLEET_PULUMI: this.cli, ...this.environment },
    };
  }

  /** Sets a secret through stdin, to keep it off the command line. */
  async setSecret(key: string, value: string): Promise<void> {
    const result = await this.pulumiWith({ input: value }, "config", "set", "--secret", key);
    if (result.code !== 0) throw new Error(`config set: ${result.stderr}`);
  }

  /** Edits the stack's settings file, as a user does; undefined removes a key. */
  configure(key: string, value: unknown): void {
    const file = this.lab.directory.file("project/Pulumi.lab.yaml");
    const document = parseDocument(readFileSync(file, "utf8"));
    if (value === undefined) document.deleteIn(["config", key]);
    else document.setIn(["config", key], document.createNode(value));
    writeFileSync(file, document.toString({ lineWidth: 0 }));
  }

  /** A value of the stack's settings file. */
  config<T>(key: string): T {
    const file = this.lab.directory.file("project/Pulumi.lab.yaml");
    const document = parseDocument(readFileSync(file, "utf8")).toJS() as { config: object };
    return (document.config as Record<string, T>)[key] as T;
  }

  /** Changes that preview plans. @throws Error when it fails */
  async steps(): Promise<{ op: string; urn: string }[]> {
    const { code, stdout, stderr } = await this.pulumi("preview", "--json");
    if (code !== 0) throw new Error(`preview ended with ${code}\n${stdout}\n${stderr}`);
    const { steps } = JSON.parse(stdout) as { steps: { op: string; urn: string }[] };
    return steps
      .filter(({ op }) => op !== "same" && op !== "read")
      .map(({ op, urn }) => ({ op, urn }))
      .sort((a, b) => (a.urn < b.urn ? -1 : 1));
  }

  /** Runs `up` and returns the processor time in seconds of all processes that it started on this machine. */
  async upMeasured(): Promise<number> {
    const args = ["up", "--yes", "--skip-preview", "--suppress-outputs"];
    const { code, stdout, stderr } = await this.pulumiWith({ around: MEASURED }, ...args);
    if (code !== 0) throw new Error(`up ended with ${code}\n${stdout}\n${stderr}`);
    return processorSeconds(stderr);
  }

  /** The same for a command that runs on this machine in the lab's network. */
  async measured(argv: readonly string[]): Promise<number> {
    const { stderr } = await run([...MEASURED, ...this.lab.argv(argv)], { env: process.env });
    return processorSeconds(stderr);
  }

  async up(...args: string[]): Promise<RunResult> {
    return this.pulumi("up", "--yes", "--skip-preview", "--suppress-outputs", ...args);
  }

  /** @throws Error with the output, when the command fails */
  async mustUp(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.up(...args);
    if (code !== 0) throw new Error(`up ended with ${code}\n${stdout}\n${stderr}`);
    return stdout + stderr;
  }

  /** Like up, after a run that may have been killed: does what docs/troubleshoot/messages.md says about the real CLI's messages. */
  async nextUp(): Promise<RunResult> {
    let result = await this.up();
    const says = (message: RegExp) => message.test(result.stdout + result.stderr);
    if (says(/failed to load checkpoint: EOF/)) {
      await this.recoverState();
      result = await this.up();
    }
    if (result.code === 0 || !says(/is (currently )?locked by/)) return result;
    await this.pulumi("cancel", "--yes");
    return this.up();
  }

  /** Removes the empty file that a kill can leave beside the state. */
  async recoverState(): Promise<void> {
    const stacks = this.lab.directory.file("state/.pulumi/stacks");
    await run(["find", stacks, "-name", "*.json.attrs", "-empty", "-delete"], {});
  }

  async outputs(): Promise<Record<string, unknown>> {
    const { stdout } = await this.pulumi("stack", "output", "--json");
    return JSON.parse(stdout) as Record<string, unknown>;
  }

  async resources(): Promise<Resource[]> {
    const { stdout } = await this.pulumi("stack", "export");
    const state = JSON.parse(stdout) as { deployment: { resources?: Resource[] } };
    // An empty list is omitted, as in the CLI's state.
    return state.deployment.resources ?? [];
  }

  /** Output of a command on a host. @throws Error when it fails */
  async on(host: string, command: string): Promise<string> {
    const { code, stdout, stderr } = await this.lab.ssh(host, command, { timeout: 300_000 });
    if (code !== 0) throw new Error(`${host}: ${command}: ${code} ${stderr}`);
    return stdout.trimEnd();
  }

  /** The daemon's own status; null if it does not answer. */
  private async daemon(host: string): Promise<DaemonStatus | null> {
    const url = "http://127.0.0.1:8770/status?no_cache=true";
    // A closed port fails at once; a slow answer means that the machine is busy, hence the long timeout.
    const { code, stdout } = await this.lab.inside(host, ["curl", "-s", "-m", "60", url]);
    if (code !== 0) return null;
    return JSON.parse(stdout) as DaemonStatus;
  }

  /** Start time of the host's daemon, in seconds since 1970, as it reports it; null if it does not answer. */
  async startedAt(host: string): Promise<number | null> {
    return (await this.daemon(host))?.stand_in_details.started_at ?? null;
  }

  /** Waits until the hosts report the same leader, with a lease from the voters. @returns the last status */
  async leadership(hosts: readonly string[]): Promise<Leadership> {
    let seen: Leadership = { leaders: [], granted: false };
    await until(
      async () => {
        const all = await Promise.all(hosts.map((host) => this.daemon(host)));
        const leaders = [...new Set(all.map((one) => one?.leader_id ?? "none"))].sort();
        const granted = all.some((one) => one?.stand_in_details.lease?.granted === true);
        seen = { leaders, granted };
        return granted && leaders.length === 1;
      },
      300_000,
      1_000,
    );
    return seen;
  }

  async startTimes(hosts: readonly string[]): Promise<Record<string, number | null>> {
    const times = await Promise.all(hosts.map((host) => this.startedAt(host)));
    return Object.fromEntries(hosts.map((host, index) => [host, times[index] ?? null]));
  }

  /** Runs kill -9 on the daemon, and on a child that still has the same command line and cannot be told apart. */
  async killDaemon(host: string): Promise<void> {
    const lines = await this.on(
      host,
      "cd /proc; for pid in [0-9]*; do echo $pid $(tr '\\0' ' ' 2> /dev/null < $pid/cmdline); done 2> /dev/null",
    );
    const daemon = /^(\d+) \/opt\/ringrift-p2p\/venv\/bin\/python scripts\/p2p_orchestrator\.py/;
    const pids = lines.split("\n").flatMap((line) => daemon.exec(line)?.[1] ?? []);
    if (pids.length === 0) throw new Error(`${host}: no daemon to kill`);
    await this.on(host, `kill -KILL ${pids.join(" ")} 2> /dev/null; true`);
  }

  /** Waits until a host's daemon reports a different start time. */
  async restarted(host: string, before: number | null, milliseconds = 300_000): Promise<boolean> {
    const end = Date.now() + milliseconds;
    while (Date.now() < end) {
      const now = await this.startedAt(host).catch(() => null);
      if (now !== null && now !== before) return true;
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
    return false;
  }

  /** A value of the lab's inventory. */
  get(path: readonly string[]): unknown {
    return parseDocument(this.read()).getIn(path);
  }

  /** Waits until a run holds the stack's lock. @returns false on timeout */
  async isLocked(milliseconds = 60_000): Promise<boolean> {
    const end = Date.now() + milliseconds;
    const state = join(this.lab.directory.path, "state");
    const hasLock = () =>
      readdirSync(state, { recursive: true, encoding: "utf8" }).some((file) =>
        /\blocks\/.*\.json$/.test(file),
      );
    while (!hasLock() && Date.now() < end) await new Promise((resolve) => setTimeout(resolve, 50));
    return hasLock();
  }

  read(): string {
    return readFileSync(this.lab.inventory, "utf8");
  }

  /** Makes every daemon exit on SIGTERM at once; the real one takes seconds to minutes, which these tests do not need. */
  async stopQuickly(hosts: readonly string[]): Promise<void> {
    await Promise.all(
      hosts.map((host) =>
        this.lab.inside(host, [
          "sh",
          "-c",
          "for checkout in $(find / -xdev -type d -name ai-service -prune); do echo RINGRIFT_STANDIN_STOP_SECONDS=1 > $checkout/.env.local; done",
        ]),
      ),
    );
  }

  /** Edits the lab's inventory; undefined removes a key. */
  edit(path: readonly string[], value: unknown): void {
    const document = parseDocument(this.read());
    if (value === undefined) document.deleteIn(path);
    else document.setIn(path, value);
    writeFileSync(this.lab.inventory, document.toString({ lineWidth: 0 }));
  }
}
