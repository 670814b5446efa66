/** Runs the unmodified program on the real CLI, without a lab. Its hosts cannot be logged in to, or are simulated. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";
import { clean } from "../../components/shared/untrusted";
import { singleQuoted } from "../../hosts/shellWord";
import { pathForRealCli } from "../../lab/engine/launch/plugins";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { run, type RunResult } from "../../lab/fleet/run";
import { serveConnector, SOCKET_VARIABLE } from "../../lab/simulation/bridge";
import { SimulatedHosts } from "../../lab/simulation/hosts";
import { entryOf } from "../../lab/simulation/inventory";
import { eventually } from "../eventually";
import { CHEAP_NODE, CHEAP_SECRETS } from "./cheapRuns";
import { processesOf } from "./runProcesses";

const OWN_FOLDER = join(projectRoot(), "lab", "bin");

/** Files that each stack has of its own, so they are not linked from the checkout. */
const NOT_LINKED: ReadonlySet<string> = new Set([".git", ".cache", "Pulumi.lab.yaml"]);

export const IDENTITY_SECRET = "identity-secret-of-a-test-0123456789abcdef";

export interface StackState {
  readonly deployment: {
    readonly resources?: readonly { readonly urn: string; readonly id?: string }[];
    readonly pending_operations?: readonly unknown[];
  };
}

export abstract class HostlessStack {
  /** Nodes of the inventory; `h1` and `h2` are voters. */
  hosts: Record<string, Record<string, unknown>> = { h1: {}, h2: {}, g1: {} };
  /** Keys of the stack, besides `base()`. */
  config: Record<string, unknown> = {};
  environment: Record<string, string> = {};
  /** The CLI's executable. */
  #cli = "";
  /** They serve the program once `simulateHosts` has been called. */
  readonly simulated = new SimulatedHosts();
  #bridge: Server | undefined;

  protected constructor(readonly folder: string) {}

  /** A folder with a project and its state. */
  protected static makeFolder(prefix: string): string {
    const folder = mkdtempSync(join(tmpdir(), prefix));
    const source = projectRoot();
    mkdirSync(join(folder, "project"));
    mkdirSync(join(folder, "state"));
    for (const name of readdirSync(source))
      if (!NOT_LINKED.has(name)) symlinkSync(join(source, name), join(folder, "project", name));
    return folder;
  }

  /** Creates the stack, and builds the CLI if it is missing (minutes, once per machine). */
  protected async init(): Promise<void> {
    this.#cli = await ensurePulumi(silent);
    await this.pulumi("stack", "init", ...CHEAP_SECRETS);
    await this.pulumi("config", "set", "--secret", "p2p:identitySecret", IDENTITY_SECRET);
  }

  /** The stack's configuration for its service. */
  protected abstract base(): Record<string, unknown>;

  /** Gives the program simulated hosts, with pinned keys, in place of SSH. */
  async simulateHosts(): Promise<void> {
    const socket = join(this.folder, "hosts.sock");
    this.#bridge = await serveConnector(this.simulated, socket);
    this.environment[SOCKET_VARIABLE] = socket;
    const manifest = join(this.folder, "project", "package.json");
    const own = JSON.parse(readFileSync(manifest, "utf8")) as object;
    rmSync(manifest);
    writeFileSync(manifest, JSON.stringify({ ...own, main: "lab/simulation/main.js" }));
  }

  /** Links a version's folders and its list of settings into the project. */
  useVersion(source: string): void {
    for (const entry of readdirSync(source, { withFileTypes: true })) {
      if (entry.isFile() ? entry.name !== "Pulumi.yaml" : entry.name.startsWith(".")) continue;
      rmSync(join(this.folder, "project", entry.name), { force: true });
      symlinkSync(join(source, entry.name), join(this.folder, "project", entry.name));
    }
  }

  close(): Promise<void> {
    this.#bridge?.close();
    rmSync(this.folder, { recursive: true, force: true });
    return Promise.resolve();
  }

  async up(...args: string[]): Promise<RunResult> {
    return this.pulumi("up", "--yes", "--skip-preview", "--suppress-outputs", ...args);
  }

  /** @returns the output @throws Error if the run fails */
  async mustUp(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.up(...args);
    if (code !== 0) throw new Error(`up ended with ${code}\n${stdout}\n${stderr}`);
    return stdout + stderr;
  }

  /** `fleet up` after a killed run, whose lock has to be removed by hand with the CLI. @returns the output */
  async mustUpAfterKill(): Promise<string> {
    // A program that is still running would continue to make changes.
    await eventually(() => (processesOf(this.folder, "program").length === 0 ? true : undefined));
    await this.pulumi("cancel", "--yes");
    const words = ["--stack", "lab", "--yes", "--skip-preview", "--non-interactive"];
    const { code, stdout, stderr } = await this.command("up", ...words);
    if (code !== 0) throw new Error(`fleet up ended with ${code}\n${stdout}\n${stderr}`);
    return stdout + stderr;
  }

  /** Runs `fleet` with the settings and the inventory of the last Pulumi command. */
  command(...args: string[]): Promise<RunResult> {
    return run([process.execPath, join(projectRoot(), "bin", "fleet.js"), ...args], {
      cwd: join(this.folder, "project"),
      env: { ...this.env(), FLEET_PULUMI: this.#cli },
    });
  }

  /** Starts `fleet` like `command`, on a terminal or with pipes, and lets the test press Ctrl-C. */
  startCommand(hasTerminal: boolean, ...args: string[]) {
    const words = [process.execPath, join(projectRoot(), "bin", "fleet.js"), ...args];
    const line = `stty cols 200 rows 50; exec ${words.map(singleQuoted).join(" ")}`;
    const [program = "", ...rest] = hasTerminal ? ["script", "-qec", line, "/dev/null"] : words;
    // With CI set, Pulumi takes no terminal for one.
    const env = { ...this.env(), FLEET_PULUMI: this.#cli, CI: undefined, TERM: "xterm" };
    const child = spawn(program, rest, { cwd: join(this.folder, "project"), env });
    let said = "";
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (text: Buffer) => (said += text.toString()));
    return {
      // The progress in the last row is drawn between a saved and a restored cursor, and erased at the end.
      said: () => clean(said.replace(/\u001b7.*?\u001b8/g, "")),
      pressCtrlC: () => void (hasTerminal ? child.stdin.write("\x03") : child.kill("SIGINT")),
      code: once(child, "close").then(([code]) => code as number),
    };
  }

  /** Runs a Pulumi command with the current settings and inventory. */
  async pulumi(...args: string[]): Promise<RunResult> {
    this.write();
    this.simulated.beginRun();
    return run([this.#cli, ...args, "--stack", "lab", "--non-interactive"], {
      cwd: join(this.folder, "project"),
      env: this.env(),
    });
  }

  async state(): Promise<StackState> {
    return JSON.parse((await this.pulumi("stack", "export")).stdout) as StackState;
  }

  async outputs(): Promise<Record<string, unknown>> {
    const { stdout } = await this.pulumi("stack", "output", "--json");
    return JSON.parse(stdout) as Record<string, unknown>;
  }

  protected env(): NodeJS.ProcessEnv {
    const PATH = `${OWN_FOLDER}:${process.env.PATH ?? ""}`;
    const environment = { ...process.env, PATH };
    const places = { environment, folder: projectRoot(), ownFolder: OWN_FOLDER };
    return {
      ...process.env,
      PATH: pathForRealCli(places),
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
      PULUMI_BACKEND_URL: `file://${join(this.folder, "state")}`,
      // This is for further stacks that a test makes.
      PULUMI_CONFIG_PASSPHRASE: "passphrase of a test",
      ...CHEAP_NODE,
      FLEET_LAB: this.folder,
      ...this.environment,
    };
  }

  private write(): void {
    const hosts = Object.entries(this.hosts).map(([name, more], index) => [
      name,
      {
        ssh_host: `192.0.2.${index + 1}`,
        ringrift_path: "/opt/ringrift/ai-service",
        p2p_enabled: true,
        status: "ready",
        ...(this.#bridge && entryOf(name)),
        ...(name === "h1" ? { role: "coordinator" } : {}),
        ...more,
      },
    ]);
    const inventory = { p2p_voters: ["h1", "h2"], hosts: Object.fromEntries(hosts) as object };
    const file = join(this.folder, "project", "Pulumi.lab.yaml");
    // The engine stores the stack's key and the encrypted secret in this file.
    const stored = (existsSync(file) ? parse(readFileSync(file, "utf8")) : {}) as {
      config?: Record<string, unknown>;
    };
    const config = {
      "p2p:identitySecret": stored.config?.["p2p:identitySecret"],
      "p2p:inventory": join(this.folder, "hosts.yaml"),
      // Hosts without a pinned key cannot be logged in to, which is not a failure here.
      "p2p:policy": { maxUnreachable: "100%" },
      ...this.base(),
      ...this.config,
    };
    writeFileSync(join(this.folder, "hosts.yaml"), stringify(inventory));
    writeFileSync(file, stringify({ ...stored, config }));
  }
}
