/** A copy of a team's project with one version of the package, in which its scripts run. */

import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { type Lab } from "../../lab/fleet/lab";
import { run, type RunResult } from "../../lab/fleet/run";
import { cheapEngine } from "../e2e/cheapRuns";
import { testKey } from "./keys";
import { type Project, type Script } from "./releases";
import { find, type Part, restore } from "./stored";

const LAB_BIN = join(projectRoot(), "lab", "bin");
const PASSPHRASE = "for tests only";
/** The backend's folder, and the stack in it. */
const BACKEND = "state";
const STACK = `${BACKEND}/.pulumi/stacks/p2p/prod.json`;
const NOT_STORED = ["./node_modules", "*/history", "*/backups", "*/locks", "*.attrs", "*.bak"];
/** Milliseconds; only a hang reaches it. */
const LIMIT = 600_000;

/** Where scripts reach hosts. */
export interface OnLab {
  readonly lab: Lab;
  /** The real Pulumi CLI. */
  readonly cli: string;
}

export class Workspace {
  private readonly home = realpathSync(mkdtempSync(join(tmpdir(), "compat-")));
  readonly folder = join(this.home, "project");

  /** @param source a checkout of the package, with its dependencies */
  constructor(
    private readonly project: Project,
    private readonly source: string,
    private readonly onLab?: OnLab,
  ) {
    cpSync(join(project.folder, "files"), this.folder, { recursive: true });
    mkdirSync(join(this.folder, BACKEND));
    mkdirSync(join(this.home, ".ssh"));
    writeFileSync(join(this.home, ".ssh", "operator"), testKey("operator").private, {
      mode: 0o600,
    });
    mkdirSync(join(this.home, "bin"));
    symlinkSync(join(source, "bin", "fleet.js"), join(this.home, "bin", "fleet"));
    if (project.layout === "installed") this.install();
    else this.checkOut();
  }

  /** Links, because packing and installing take minutes; test/package/ tests those. */
  private install(): void {
    const modules = join(this.folder, "node_modules");
    mkdirSync(modules);
    symlinkSync(this.source, join(modules, "p2p-fleet"));
    symlinkSync(join(this.source, "node_modules", "@pulumi"), join(modules, "@pulumi"));
  }

  private checkOut(): void {
    for (const name of readdirSync(this.source))
      if (!name.startsWith(".") && !existsSync(join(this.folder, name)))
        symlinkSync(join(this.source, name), join(this.folder, name));
  }

  /** The project's own files, with the stack's state and what scripts have written. */
  async toStore(): Promise<Part> {
    // The engine notes where in the sources each resource was made, which names folders of this machine.
    const stack = join(this.folder, STACK);
    const state: unknown = JSON.parse(readFileSync(stack, "utf8"), (key, value: unknown) =>
      key === "sourcePosition" || key === "stackTrace" ? undefined : value,
    );
    writeFileSync(stack, JSON.stringify(state));
    const paths = await find(this.folder, NOT_STORED, "-type", "f");
    return { name: "project", root: this.folder, paths };
  }

  /** Does nothing for a project that was never deployed. */
  async restore(): Promise<void> {
    if (this.project.deploy.length > 0) await restore(this.project, "project", this.folder);
  }

  /** In what it printed, the project's folder is `$PROJECT`, and the package's `$PACKAGE`. */
  async run(script: Script, variables: NodeJS.ProcessEnv = {}): Promise<RunResult> {
    const argv = ["bash", "-e", "-o", "pipefail", "-c", script.run];
    const { code, stdout, stderr } = await run(this.onLab?.lab.argv(argv) ?? argv, {
      cwd: this.folder,
      env: { ...this.environment(), ...variables },
      timeout: LIMIT,
    });
    const plain = stdout.replaceAll(this.folder, "$PROJECT").replaceAll(this.source, "$PACKAGE");
    return { code, stdout: plain, stderr };
  }

  /** Of the user's own it has only PATH, so no script finds a login, an agent or a token. */
  private environment(): NodeJS.ProcessEnv {
    const pulumi = this.onLab?.cli ?? join(LAB_BIN, "pulumi");
    const providers = readdirSync(join(LAB_BIN, "alone")).map((one) => join(LAB_BIN, "alone", one));
    const path = [join(this.home, "bin"), dirname(pulumi), ...providers, process.env["PATH"]];
    return {
      PATH: path.join(delimiter),
      HOME: this.home,
      NO_COLOR: "1",
      ...cheapEngine(this.home),
      ...(this.onLab ? {} : { PULUMI_ENGINE: "embedded" }),
      FLEET_PULUMI: pulumi,
      PULUMI_BACKEND_URL: `file://${join(this.folder, BACKEND)}`,
      PULUMI_CONFIG_PASSPHRASE: PASSPHRASE,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    };
  }

  remove(): void {
    rmSync(this.home, { recursive: true, force: true });
  }
}
