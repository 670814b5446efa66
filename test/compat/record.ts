/** Adds a release to test/compat/, or records it again: runs its projects on the release itself. */

import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { Command } from "commander";
import { projectRoot } from "../../components/shared/projectRoot";
import { runChecked, type RunResult } from "../../lab/fleet/run";
import { unpackCommit } from "../history";
import { faultsOf } from "./faults";
import {
  bootLab,
  emptyHosts,
  hostToStore,
  restoreHosts,
  waitForStatus,
  watchingDaemons,
} from "./hosts";
import {
  digestOf,
  filesIn,
  FIXTURES,
  outputFile,
  type Project,
  projectsOf,
  recordFile,
  recordOf,
  type ReleaseRecord,
  type Script,
  versions,
} from "./releases";
import { store } from "./stored";
import { surfaceFile, surfaceIn } from "./surface";
import { type OnLab, Workspace } from "./workspace";

const say = (line: string) => process.stderr.write(`${line}\n`);
const json = (value: object): string => `${JSON.stringify(value, null, 2)}\n`;

/** A checkout of the commit with its own dependencies, which is kept for the next recording. */
async function checkOut(commit: string): Promise<string> {
  const folder = join(projectRoot(), ".cache", "releases", commit);
  if (existsSync(join(folder, ".installed"))) return folder;
  say(`installing ${commit}`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(dirname(folder), { recursive: true });
  await unpackCommit(commit, folder);
  await runChecked("building", ["sh", "-c", "npm run prepare && touch .installed"], {
    cwd: folder,
  });
  return folder;
}

/** Runs a project on its release, and writes what that printed and stored into `project.recorded`. */
class Recording {
  /** How many scripts did not do what they expect. */
  failures = 0;

  constructor(
    private readonly project: Project,
    private readonly source: string,
  ) {}

  async deploy(onLab: OnLab): Promise<void> {
    await emptyHosts(onLab.lab, this.project);
    await this.inWorkspace(onLab, async (workspace) => {
      for (const script of this.project.deploy) this.judge(script, await workspace.run(script));
      if (this.failures > 0) throw new Error(`${this.project.id} was not deployed`);
      const hosts = this.project.hosts.map((host) => hostToStore(onLab.lab, host));
      await store(this.project, await Promise.all([workspace.toStore(), ...hosts]));
    });
  }

  async offline(): Promise<void> {
    for (const script of this.project.offline)
      await this.inWorkspace(undefined, async (workspace) => {
        await workspace.restore();
        this.judge(script, await workspace.run(script));
      });
  }

  /** From the stored files, as in the tests: so the release itself shows that nothing is missing in them. */
  async lab(onLab: OnLab): Promise<void> {
    await restoreHosts(onLab.lab, this.project);
    await this.inWorkspace(onLab, async (workspace) => {
      await workspace.restore();
      await waitForStatus(workspace, this.project);
      for (const script of this.project.lab)
        this.judge(
          script,
          ...(await watchingDaemons(onLab.lab, this.project, () => workspace.run(script))),
        );
    });
  }

  private async inWorkspace(
    onLab: OnLab | undefined,
    use: (workspace: Workspace) => Promise<void>,
  ): Promise<void> {
    const workspace = new Workspace(this.project, this.source, onLab);
    await use(workspace).finally(() => workspace.remove());
  }

  private judge(script: Script, ran: RunResult, others: readonly string[] = []): void {
    const faults = [...faultsOf(script, ran, ran.stdout), ...others];
    if (script.keeps) writeFileSync(outputFile(this.project, script), ran.stdout);
    say(`${faults.length === 0 ? "ok    " : "FAILED"} ${this.project.id} ${script.name}`);
    if (faults.length === 0) return;
    say([...faults, ran.stdout, ran.stderr].join("\n"));
    this.failures++;
  }
}

/** @returns whether all scripts have passed */
async function recordProject(
  project: Project,
  source: string,
  lab: () => Promise<OnLab>,
): Promise<boolean> {
  const recording = new Recording(project, source);
  // Another script needs no new archives, each of which would stay in the history.
  const stamp = join(project.recorded, "deployed.txt");
  const inputs = `${basename(source)} ${digestOf(join(project.folder, "files"), [project.layout, project.hosts, project.deploy])}\n`;
  const isDeployed = existsSync(stamp) && readFileSync(stamp, "utf8") === inputs;
  mkdirSync(project.recorded, { recursive: true });
  for (const name of filesIn(project.recorded))
    if (!isDeployed || name.endsWith(".out")) rmSync(join(project.recorded, name));
  if (project.deploy.length > 0 && !isDeployed) {
    await recording.deploy(await lab());
    writeFileSync(stamp, inputs);
  }
  await recording.offline();
  if (project.lab.length > 0) await recording.lab(await lab());
  return recording.failures === 0;
}

/** A new release starts with the projects of the newest one. */
function startRelease(version: string): void {
  for (const { folder, recorded } of projectsOf(versions().at(-1) ?? "")) {
    const copy = join(FIXTURES, version, basename(folder));
    cpSync(folder, copy, { recursive: true, filter: (path) => path !== recorded });
    say(
      `copied ${relative(projectRoot(), copy)}; add what is new in this release, and record it again`,
    );
  }
}

async function record(version: string, named: string | undefined): Promise<void> {
  if (!/^\d+\.\d+\.\d+$/.test(version)) throw new Error(`${version} is no version, such as 0.4.0`);
  const last = recordOf(version);
  const name = `${named ?? last?.commit ?? "HEAD"}^{commit}`;
  const commit = (
    await runChecked("git", ["git", "-C", projectRoot(), "rev-parse", "--verify", name])
  ).trim();
  const source = await checkOut(commit);
  if (!versions().includes(version)) startRelease(version);
  const page = join(source, "docs", "reference", "public.md");
  if (version === versions().at(-1))
    writeFileSync(surfaceFile(version), json(surfaceIn(readFileSync(page, "utf8"))));

  const projects: Record<string, string> = {};
  const failed: string[] = [];
  let onLab: OnLab | undefined;
  try {
    for (const project of projectsOf(version)) {
      const isRecorded =
        last?.commit === commit && last.projects[project.id] === digestOf(project.folder);
      if (isRecorded) say(`${project.id} has not changed since it was recorded`);
      if (
        isRecorded ||
        (await recordProject(project, source, async () => (onLab ??= await bootLab())))
      )
        projects[project.id] = digestOf(project.folder);
      else failed.push(project.id);
    }
  } finally {
    await onLab?.lab.down();
  }
  writeFileSync(recordFile(version), json({ commit, projects } satisfies ReleaseRecord));
  if (failed.length > 0)
    throw new Error(
      `not recorded, because scripts fail on ${version} itself: ${failed.join(", ")}`,
    );
}

new Command("npm run compat:record --")
  .description(
    "Run a release's projects on the release itself, and record what it prints and stores. Needs root, as the lab does.",
  )
  .argument(
    "<version>",
    "such as 0.4.0; a new one starts with a copy of the newest release's projects",
  )
  .argument("[commit]", "default: the one that was recorded before, else HEAD")
  .addHelpText("after", "\nExit codes: 0 all scripts passed and are recorded, 1 not.")
  .action(record)
  .parseAsync()
  .catch((error: Error) => {
    say(`error: ${error.message}`);
    process.exitCode = 1;
  });
