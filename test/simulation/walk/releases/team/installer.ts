/** Installs a folder on a simulated Mac, like payload/install/steps.py and payload/agent/release/installed_folder.py. */

import {
  MANIFEST,
  type NodeFolder,
} from "../../../../../components/features/selfManaged/packedFolder";
import { type Facts } from "../../../../../components/host/facts";
import { packContent, type Phase } from "../../../../../components/host/remoteText";
import {
  type ActivatePresent,
  type PreparePresent,
  type SecretFile,
} from "../../../../../components/host/spec";
import { type Answer } from "../../../../../lab/simulation/host";

interface Manifest {
  readonly node: string;
  readonly digest: string;
  readonly agent: string;
  readonly prepare: PreparePresent;
  readonly activate: ActivatePresent;
  readonly secrets: readonly Omit<SecretFile, "content">[];
  readonly hosts: readonly string[];
  readonly runStart?: string;
  readonly deploy?: unknown;
}

/** The Mac's agent, as root reaches it. */
export interface Agent {
  release(): Promise<Facts["release"]>;
  stage(digest: string, contents: Record<string, string>): Promise<unknown>;
  run(phase: Phase, request: object): Promise<Answer>;
}

interface Installed {
  readonly digest: string;
  readonly release: string;
  /** Stands for all that a rollback leaves in place. */
  readonly rest: string;
}

export class InstallError extends Error {}

export class Installer {
  /** The digest that the Mac's forwarder reports to its peers. */
  folder: string | undefined;
  private installed: Installed[] = [];
  private knownHosts: readonly string[] | undefined;

  constructor(private readonly agent: Agent) {}

  /** Returns what the installer prints. @throws InstallError */
  async install({ files }: NodeFolder, flags: readonly string[]): Promise<string> {
    const unknown = flags.find((flag) => !["--force", "--end-jobs"].includes(flag));
    if (unknown) throw new Error(`install.sh ${unknown} is not simulated`);
    const textOf = (path: string): string => files[path]?.text ?? "";
    const manifest = JSON.parse(textOf(MANIFEST)) as Manifest;
    const { node, digest, prepare, activate, secrets, hosts, runStart, deploy } = manifest;
    if (!flags.includes("--force")) await this.refuseWithdrawn(manifest);
    const staged = prepare.files
      .filter((file) => "staged" in file)
      .map((file) => [file.digest, packContent(textOf(`files${file.path}`))] as const);
    await this.agent.stage(manifest.agent, Object.fromEntries(staged));
    await this.perform("prepare", prepare);
    this.folder = undefined;
    const withContents = secrets.map((one) => ({ ...one, content: textOf(`secrets${one.path}`) }));
    await this.perform("secrets", { node, files: withContents });
    // The leader reads its inventory only when it starts.
    const hasNewHosts = hosts.some((name) => this.knownHosts?.includes(name) === false);
    const options = { endJobs: flags.includes("--end-jobs"), operator: "team", runStart, deploy };
    await this.perform("activate", {
      ...activate,
      ...options,
      ...(hasNewHosts && { restart: true }),
    });
    this.knownHosts = hosts;
    const rest = JSON.stringify([{ ...prepare, source: null, python: null }, secrets]);
    const older = this.installed.filter(({ release }) => release !== activate.digest);
    this.installed = [{ digest, release: activate.digest, rest }, ...older].slice(0, 2);
    this.folder = digest;
    return `${node} is installed, and its daemon is healthy\n`;
  }

  /** Reports the previous folder if a rollback has restored all of it, and else none. */
  async followRollback(): Promise<void> {
    const [last, previous] = this.folder ? this.installed : [];
    const { current } = await this.agent.release();
    this.folder = undefined;
    if (previous?.release !== current || previous.rest !== last?.rest) return;
    [this.installed, this.folder] = [[previous], previous.digest];
  }

  private async refuseWithdrawn({ node, prepare, activate }: Manifest): Promise<void> {
    const { rolledBackFrom: left, good, goodCommit } = await this.agent.release();
    if (!left) return;
    const isLeftCommit = left.commit === prepare.source?.commit && left.commit !== goodCommit;
    if (isLeftCommit || (left.digest === activate.digest && left.digest !== good))
      throw new InstallError(
        `this folder has the release from which ${node} was rolled back at ${left.at}\nMake a new folder with fleet deploy or fleet up, or add --force.\nNothing was changed.`,
      );
  }

  private async perform(phase: Phase, request: object): Promise<void> {
    const { ok, outcome, error } = await this.agent.run(phase, request);
    if (outcome === "deferred") throw new InstallError("training runs here");
    if (!ok) throw new InstallError(`${phase}: ${String(error)}`);
  }
}
