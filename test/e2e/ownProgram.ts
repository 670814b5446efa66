/** A project of another name with the installed package, on the real CLI, with Cloudflare and Tailscale on loopback. */

import { cpSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { run, type RunResult } from "../../lab/fleet/run";
import { withCheapSecrets } from "./cheapRuns";
import { HostlessStack } from "./hostlessStack";

export const example = (name: string): string => join(projectRoot(), "examples", name);

export class OwnProgram extends HostlessStack {
  readonly project = join(this.folder, "project");

  /** @param installed the folder in which the package is installed */
  static async start(installed: string): Promise<OwnProgram> {
    const stack = new OwnProgram(mkdtempSync(join(tmpdir(), "own-program-")));
    mkdirSync(join(stack.folder, "state"));
    cpSync(example("peers"), stack.project, { recursive: true });
    symlinkSync(join(installed, "node_modules"), join(stack.folder, "node_modules"));
    await stack.init();
    mkdirSync(join(stack.folder, "bin"));
    const script = `#!/bin/sh\n${withCheapSecrets(await ensurePulumi(silent))}\n`;
    writeFileSync(join(stack.folder, "bin", "pulumi"), script, { mode: 0o755 });
    return stack;
  }

  protected base(): Record<string, unknown> {
    return {};
  }

  /** Replaces the program; `pulumi` and `Fleet` are in scope. */
  program(text: string): void {
    const head = 'const pulumi = require("@pulumi/pulumi"), { Fleet } = require("p2p-fleet");';
    writeFileSync(join(this.project, "index.js"), `${head}\n${text}`);
  }

  /** The steps of a preview that change something, as `create TYPE NAME`. */
  async changes(...options: string[]): Promise<string[]> {
    const { code, stdout, stderr } = await this.pulumi("preview", "--json", ...options);
    if (code !== 0) throw new Error(`preview ended with ${code}\n${stdout}\n${stderr}`);
    const { steps } = JSON.parse(stdout) as { steps: { op: string; urn: string }[] };
    return steps
      .filter(({ op }) => op !== "same" && op !== "read")
      .map(({ op, urn }) => `${op} ${urn.replace(/^.*[$:](\w+)::/, "$1 ")}`);
  }

  async urns(): Promise<string[]> {
    return ((await this.state()).deployment.resources ?? []).map(({ urn }) => urn).sort();
  }

  /** Runs a command with the CLI on PATH. */
  async exec(argv: readonly string[], cwd = this.project, more = {}): Promise<RunResult> {
    const env = this.env();
    const cli = await ensurePulumi(silent);
    const PATH = `${join(this.folder, "bin")}${delimiter}${env.PATH ?? ""}`;
    return run(argv, { cwd, env: { ...env, PATH, FLEET_PULUMI: cli, ...more } });
  }

  fleet(args: readonly string[], more = {}): Promise<RunResult> {
    const bin = join(this.folder, "node_modules", "p2p-fleet", "bin", "fleet.js");
    return this.exec([process.execPath, bin, ...args, "--stack", "lab"], this.project, more);
  }
}
