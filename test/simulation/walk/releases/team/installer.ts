/** Installs a folder on a simulated Mac, like payload/install/steps.py and payload/agent/release/installed_folder.py. */

import {
  MANIFEST,
  type NodeFolder,
} from "../../../../../components/features/selfManaged/packedFolder";
import { settingsOf } from "../../../../../components/host/carried";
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
  readonly hold?: { readonly why: string; readonly ofSettings?: true };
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
}

/** A folder's digest begins with that of all but its release. */
const fleetPartOf = (digest = ""): string => digest.slice(0, 8).padEnd(16, "0");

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
    const why = flags.includes("--force") ? undefined : await this.whyHeld(manifest);
    const staged = prepare.files
      .filter((file) => "staged" in file)
      .map((file) => [file.digest, packContent(textOf(`files${file.path}`))] as const);
    await this.agent.stage(manifest.agent, Object.fromEntries(staged));
    await this.perform("prepare", { ...prepare, ...(why && { keepsStaged: true }) });
    this.folder = undefined;
    const withContents = secrets.map((one) => ({ ...one, content: textOf(`secrets${one.path}`) }));
    await this.perform("secrets", { node, files: withContents });
    // The leader reads its inventory only when it starts.
    const hasNewHosts = hosts.some((name) => this.knownHosts?.includes(name) === false);
    const options = { endJobs: flags.includes("--end-jobs"), operator: "team", runStart, deploy };
    await this.perform("activate", {
      ...activate,
      ...options,
      ...(why && { keepsRelease: true }),
      ...(hasNewHosts && { restart: true }),
    });
    this.knownHosts = hosts;
    this.folder = why ? fleetPartOf(digest) : digest;
    if (why) return `note: ${node} keeps its release, because ${why}\n`;
    const older = this.installed.filter(({ release }) => release !== activate.digest);
    this.installed = [{ digest, release: activate.digest }, ...older].slice(0, 2);
    return `${node} is installed, and its daemon is healthy\n`;
  }

  /** Reports the previous folder if a rollback has restored all of it, and else only its part of the fleet. */
  async followRollback(): Promise<void> {
    const [, previous] = this.installed;
    const { current } = await this.agent.release();
    this.folder &&= fleetPartOf(this.folder);
    if (previous?.release !== current || fleetPartOf(previous.digest) !== this.folder) return;
    [this.installed, this.folder] = [[previous], previous.digest];
  }

  /** Is like payload/install/hold.py. */
  private async whyHeld({ node, digest, prepare, activate, hold }: Manifest) {
    const { rolledBackFrom: left, good, goodCommit, settings } = await this.agent.release();
    const [commit, wanted] = [prepare.source?.commit, settingsOf(activate.release)[0]];
    const isLeft =
      left?.commit === commit && (commit !== goodCommit || left?.settings?.[0] === wanted);
    if (left && isLeft) {
      const why = `this folder has the release from which ${node} was rolled back at ${left.at}`;
      if (fleetPartOf(this.folder) !== fleetPartOf(digest)) return why;
      throw new InstallError(
        `${why}\nMake a new folder with fleet deploy or fleet up, or add --force.\nNothing was changed.`,
      );
    }
    const isHeld = commit !== goodCommit || (hold?.ofSettings && settings?.[0] !== wanted);
    return good && isHeld ? hold?.why : undefined;
  }

  private async perform(phase: Phase, request: object): Promise<void> {
    const { ok, outcome, error } = await this.agent.run(phase, request);
    if (outcome === "deferred") throw new InstallError("training runs here");
    if (!ok) throw new InstallError(`${phase}: ${String(error)}`);
  }
}
