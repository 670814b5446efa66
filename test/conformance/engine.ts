import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { cheapEngine } from "../e2e/cheapRuns";

/** The engine that a program runs on. */
export type EngineName = "embedded" | "real";

export const passphrase = "planted-passphrase";

/** Salt of the passphrase above and two secrets under it, made by the real CLI. */
const stackFile = `encryptionsalt: v1:HCNI1WpkhXs=:v1:7m6Xg4Mw49X2jLHp:nsPtbd1ZE90OuE9BNPryTHC1WbCehw==
config:
  conformance:token:
    secure: v1:6ov4fVqhC6CkbSth:t1Qtijvg8w8m97aEVWP8yz3P6jshq1/V/mssX7bQPQ23OjD2aA==
`;

/** The secret of the stack file in plain text: only a provider may receive it. */
export const configSecret = "planted-secret-config";

const here = __dirname;
const root = path.join(here, "..", "..");
export const embeddedCli = path.join(root, "lab", "bin", "pulumi");

let realCli: string | undefined;

/** The real CLI: from the folder `PULUMI_REAL`, else an installed one, else built from source (minutes, once). */
export async function findRealCli(): Promise<void> {
  const named = process.env["PULUMI_REAL"];
  realCli ??= named ? path.join(named, "pulumi") : await ensurePulumi(silent);
}

function cliOf(engine: EngineName): string {
  if (engine === "embedded") return embeddedCli;
  if (realCli === undefined) throw new Error("findRealCli has not been called");
  return realCli;
}

/** Result of a finished process. */
export interface Finished {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A temporary project with one program, one stack `test`, and its own state and fake cloud. */
export class Project {
  readonly directory: string;
  readonly cloud: string;
  readonly backend: string;
  /** The folder of test/e2e/keptKey.js. */
  readonly keys: string;

  /**
   * @param program file of the program, relative to programs/
   * @param extraPlugins folders with further provider executables
   */
  constructor(
    readonly engine: EngineName,
    program: string,
    private readonly extraPlugins: readonly string[] = [],
  ) {
    this.directory = fs.mkdtempSync(path.join(os.tmpdir(), "conformance-"));
    this.cloud = path.join(this.directory, "cloud");
    this.backend = path.join(this.directory, "backend");
    this.keys = path.join(this.directory, "keys");
    for (const folder of [this.backend, this.cloud, this.keys]) fs.mkdirSync(folder);
    this.write(program);
  }

  private get stateFile(): string {
    return path.join(this.backend, ".pulumi", "stacks", "conformance", "test.json");
  }

  private write(program: string): void {
    const file = (name: string, text: string) =>
      fs.writeFileSync(path.join(this.directory, name), text);
    const isTypeScript = program.endsWith(".ts");
    const late = `, nodeargs: ${JSON.stringify(`--require ${path.join(here, "late.js")}`)}`;
    const options = `typescript: ${isTypeScript}${isTypeScript ? "" : late}`;
    const runtime = `{ name: nodejs, options: { ${options} } }`;
    file("Pulumi.yaml", `name: conformance\nruntime: ${runtime}\n`);
    file("package.json", `{ "name": "conformance", "version": "1.0.0", "private": true }\n`);
    const target = JSON.stringify(path.join(here, "programs", program.replace(/\.ts$/, "")));
    if (isTypeScript) {
      fs.copyFileSync(path.join(here, "programs", program), path.join(this.directory, "index.ts"));
      file(
        "tsconfig.json",
        `{ "compilerOptions": { "target": "es2022", "module": "nodenext", "strict": true, "skipLibCheck": true } }`,
      );
    } else {
      file(
        "index.js",
        `module.exports = require(${JSON.stringify(path.join(here, "entry.js"))})(${target});\n`,
      );
    }
    fs.symlinkSync(path.join(root, "node_modules"), path.join(this.directory, "node_modules"));
    this.configure({});
  }

  /** Writes the stack's configuration: the secret `token` and these plain values. */
  configure(config: Readonly<Record<string, string>>): void {
    const lines = Object.entries(config).map(([key, value]) => {
      const name = key.includes(":") ? key : `conformance:${key}`;
      return `  ${name}: ${JSON.stringify(value)}\n`;
    });
    fs.writeFileSync(path.join(this.directory, "Pulumi.test.yaml"), stackFile + lines.join(""));
  }

  environment(extra: Readonly<Record<string, string>> = {}): NodeJS.ProcessEnv {
    const folders = [
      path.join(here, "provider", "bin"),
      ...this.extraPlugins,
      path.dirname(cliOf(this.engine)),
      path.dirname(process.execPath),
      "/usr/local/bin",
      "/usr/bin",
      "/bin",
      // Used if there is no official one beside the real CLI.
      path.join(path.dirname(embeddedCli), "alone", "command"),
    ];
    return {
      PATH: folders.join(path.delimiter),
      HOME: this.directory,
      PULUMI_HOME: path.join(this.directory, "home"),
      PULUMI_BACKEND_URL: `file://${this.backend}`,
      PULUMI_CONFIG_PASSPHRASE: passphrase,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
      PULUMI_NODEJS_TRANSPILE_ONLY: "true",
      PULUMI_ENGINE: this.engine === "real" ? "pulumi" : "embedded",
      CONF_CLOUD: this.cloud,
      ...cheapEngine(this.keys),
      ...extra,
    };
  }

  /** Starts the engine's CLI without waiting for it. */
  start(argv: readonly string[], extra: Readonly<Record<string, string>> = {}) {
    return spawn(cliOf(this.engine), [...argv], {
      cwd: this.directory,
      env: this.environment(extra),
      stdio: ["ignore", "pipe", "pipe"],
    });
  }

  /** Runs one command of the engine's CLI and waits for it. */
  async run(
    argv: readonly string[],
    extra: Readonly<Record<string, string>> = {},
  ): Promise<Finished> {
    const child = this.start(argv, extra);
    let stdout = "";
    let stderr = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
    return await new Promise((resolve, reject) => {
      child.on("error", reject);
      child.on("close", (code) => resolve({ exitCode: code ?? -1, stdout, stderr }));
    });
  }

  /** Creates the stack. */
  async createStack(): Promise<void> {
    const made = await this.run(["stack", "init", "test", "--non-interactive"]);
    if (made.exitCode !== 0) throw new Error(`stack init: ${made.stdout}${made.stderr}`);
  }

  /** Creates the stack by writing its file, without starting the engine. */
  writeStack(): void {
    const folder = path.dirname(this.stateFile);
    fs.mkdirSync(folder, { recursive: true });
    fs.writeFileSync(path.join(this.backend, ".pulumi", "meta.yaml"), "version: 1\n");
    const checkpoint = { stack: "organization/conformance/test", latest: null };
    fs.writeFileSync(this.stateFile, JSON.stringify({ version: 3, checkpoint }));
  }

  /** The state from its file, in the format of `stack export`, without starting the engine. */
  readState(): string {
    const { checkpoint, ...format } = JSON.parse(fs.readFileSync(this.stateFile, "utf8")) as {
      checkpoint: { latest?: unknown };
    };
    return JSON.stringify({ ...format, deployment: checkpoint.latest ?? null });
  }

  remove(): void {
    // A process that is exiting may still write to this folder.
    fs.rmSync(this.directory, { recursive: true, force: true, maxRetries: 20 });
  }
}
