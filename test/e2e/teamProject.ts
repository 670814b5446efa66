/** A team's project on a lab's hosts and the real CLI, as created by `npm install` and `fleet init`. */

import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseDocument } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";
import { labEngine } from "../../lab/fleet/labEngine";
import { pulumiEnv } from "../../lab/fleet/program";
import { type RunOptions, type RunResult } from "../../lab/fleet/run";
import { unpackCommit, hasCommit } from "../history";
import { installPackage } from "../package/installed";
import { type LabFleet } from "./labFleet";

const STACK = "prod";

/** A checkout of the released version. */
const RELEASED = "040e7e4cbc10101d950f7bb8121caeddf181b3b0";

/** False in a copy without the Git history. */
export function hasReleased(): boolean {
  return hasCommit(RELEASED);
}

export class TeamProject {
  /** Added to the environment of every command. */
  environment: Record<string, string> = {};

  private constructor(
    private readonly fleet: LabFleet,
    readonly folder: string,
  ) {}

  /**
   * @param folder an empty one
   * @param cli the command whose `init` writes the project. @default this version's
   */
  static async make(fleet: LabFleet, folder: string, cli = ["fleet"]): Promise<TeamProject> {
    const project = new TeamProject(fleet, folder);
    installPackage(folder);
    await project.must(...cli, "init", "--yes");
    cpSync(fleet.lab.inventory, join(folder, "distributed_hosts.yaml"));
    // Settings that only a lab needs: its package sources, and its additional access to hosts.
    const lab = readFileSync(join(projectRoot(), "lab", "Pulumi.lab.yaml"), "utf8");
    const { config } = parse(lab) as { config: Record<string, unknown> };
    for (const [key, value] of Object.entries(config))
      if (key !== "p2p:inventory") project.edit(`Pulumi.${STACK}.yaml`, ["config", key], value);
    // The released version finds its stacks under this name.
    project.edit("Pulumi.yaml", ["name"], "p2p");
    // It does not know this setting. The tutorial's test runs with it.
    project.edit(`Pulumi.${STACK}.yaml`, ["config", "p2p:ringrift"], undefined);
    mkdirSync(join(folder, "state"));
    await project.must("pulumi", "stack", "init", STACK);
    return project;
  }

  /**
   * Converges the hosts with the released version, on this project's stack.
   * @param folder to create for its checkout
   */
  async upWithReleased(folder: string): Promise<void> {
    await unpackCommit(RELEASED, folder);
    for (const name of [`Pulumi.${STACK}.yaml`, "distributed_hosts.yaml"])
      cpSync(join(this.folder, name), join(folder, name));
    const up = ["pulumi", "up", "--cwd", folder, "--yes", "--skip-preview", "--suppress-outputs"];
    // That version gives a busy host only seconds to answer, and fails then; the next run converges the rest.
    for (let attempts = 3; attempts > 1; attempts--)
      if ((await this.run(...up, "--stack", STACK)).code === 0) return;
    await this.must(...up, "--stack", STACK);
  }

  /** Runs a command as its user does, on a machine that reaches the hosts. */
  run(...words: readonly string[]): Promise<RunResult> {
    return this.runWith({}, ...words);
  }

  runWith(options: RunOptions, ...words: readonly string[]): Promise<RunResult> {
    const [program = "", ...args] = words;
    const { pulumi, env: engine } = labEngine(this.fleet.lab.directory);
    const bin = join(this.folder, "node_modules", "p2p-fleet", "bin", "fleet.js");
    const programs: Record<string, readonly string[]> = {
      fleet: [process.execPath, bin],
      pulumi: [pulumi],
    };
    return this.fleet.lab.exec([...(programs[program] ?? [program]), ...args], {
      ...options,
      cwd: this.folder,
      env: {
        ...pulumiEnv(this.folder, "passphrase of a test"),
        ...engine,
        FLEET_PULUMI: pulumi,
        ...this.environment,
      },
    });
  }

  /** @throws Error with the output, when the command fails */
  async must(...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(...words);
    if (code !== 0) throw new Error(`${words.join(" ")}: ${code}\n${stdout}\n${stderr}`);
    return stdout + stderr;
  }

  read(path: string): string {
    return readFileSync(join(this.folder, path), "utf8");
  }

  write(path: string, text: string): void {
    writeFileSync(join(this.folder, path), text);
  }

  /** Changes one key of a YAML file; undefined removes it. */
  edit(path: string, key: readonly string[], value: unknown): void {
    const document = parseDocument(this.read(path));
    if (value === undefined) document.deleteIn(key);
    else document.setIn(key, document.createNode(value));
    this.write(path, document.toString({ lineWidth: 0 }));
  }
}
