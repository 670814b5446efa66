import * as fs from "node:fs";
import * as path from "node:path";
import pLimit from "p-limit";
import { type Finished, findRealCli, Project } from "./engine";
import { processesOf, type RunProcess, waitUntilGone } from "./processes";
import { everyObject, existingObjects, readJournal } from "./provider/cloud";
import { randomNumbers } from "./random";
import { seed } from "./sample";
import { normaliseState } from "./state";

const timeout = 600_000;
/** Timeout in milliseconds for processes to exit after their engine has died. */
const noticed = 300_000;
const up = ["up", "--yes", "--skip-preview", "--non-interactive", "--stack", "test"];
const kills = Number(process.env["CASES"] ?? 21);

/** Where the engine kills itself: PULUMI_ENGINE_CRASH_AT=<boundary>:<n>[:<method>]. */
const boundaries = [
  "before-call:1:update",
  "after-call:1:update",
  "before-call:1:create",
  "after-call:1:create",
  "after-call:2:create",
  "after-call:3:create",
  "before-call:1:delete",
  "after-call:1:delete",
  "after-call:3:delete",
  "before-save:1",
  "after-save:1",
  "before-save:4",
  "after-save:4",
];

/** A project with the program's first step deployed, and its own state and fake cloud. */
async function prepare(): Promise<Project> {
  const project = new Project("embedded", "../shared/crash.js");
  project.configure({ step: "1" });
  await project.createStack();
  const done = await project.run(up);
  if (done.exitCode !== 0) throw new Error(done.stdout + done.stderr);
  return project;
}

function copyOf(prepared: Project): Project {
  const project = new Project("embedded", "../shared/crash.js");
  for (const folder of ["cloud", "backend", "keys"] as const)
    fs.cpSync(prepared[folder], project[folder], { recursive: true });
  project.configure({ step: "2" });
  return project;
}

/** Measures the milliseconds of the second step without a kill, on this machine at its current load. */
async function durationOfRun(prepared: Project): Promise<number> {
  const project = copyOf(prepared);
  try {
    const begun = Date.now();
    expect(await project.run(up)).toMatchObject({ exitCode: 0 });
    return Date.now() - begun;
  } finally {
    project.remove();
  }
}

/** The next run; if the killed run's lock is still there, it reports that, and `cancel` removes the lock. */
async function runAfterKill(project: Project): Promise<Finished> {
  const next = await project.run(up);
  if (!next.stderr.includes("the lock is stale")) return next;
  await project.run(["cancel", "--yes", "--stack", "test"]);
  return project.run(up);
}

/** All errors after a crash and the runs that followed it; empty if there are none. */
async function troubleAfter(project: Project, crashed: string): Promise<string[]> {
  const trouble: string[] = [];
  const left = await waitUntilGone(project.cloud, noticed);
  trouble.push(...left.map(({ kind, pid }) => `orphan: ${kind} ${pid}`));

  const next = await runAfterKill(project);
  if (next.exitCode !== 0) trouble.push(`next run: ${next.exitCode}\n${next.stdout}${next.stderr}`);
  const before = readJournal(project.cloud).length;
  const check = ["preview", "--expect-no-changes", "--non-interactive", "--stack", "test"];
  const settled = await project.run(check);
  if (settled.exitCode !== 0) trouble.push(`not settled: ${settled.stdout}${settled.stderr}`);
  const exported = await project.run(["stack", "export", "--stack", "test"]);
  if (exported.exitCode !== 0)
    return [...trouble, `no state: ${exported.stdout}${exported.stderr}`];

  const made = everyObject(project.cloud).join();
  if (made !== "dropped-1,first-1,made-1,second-1,second-2,third-1,third-2") {
    trouble.push(`ever made: ${made}`);
  }
  if (
    readJournal(project.cloud)
      .slice(before)
      .some((entry) => entry.phase === "done")
  ) {
    trouble.push("the settled run changed something");
  }
  const objects = existingObjects(project.cloud);
  if (objects.join() !== "first-1,made-1,second-2,third-2")
    trouble.push(`exist: ${objects.join()}`);
  const state = normaliseState(exported.stdout);
  const ids = state.resources.flatMap(({ type, id }) => (type === "conf:index:Thing" ? [id] : []));
  if (ids.sort().join() !== objects.join()) trouble.push(`state: ${ids.join()}`);
  if (state.pending.length > 0) trouble.push(`pending: ${JSON.stringify(state.pending)}`);
  const texts = [crashed, next.stdout, next.stderr, settled.stdout, exported.stdout].join("\n");
  if (texts.includes("planted-")) trouble.push("a secret was shown");
  const files = fs.readdirSync(project.backend, { recursive: true, encoding: "utf8" });
  for (const file of files) {
    const name = path.join(project.backend, file);
    if (fs.statSync(name).isDirectory()) continue;
    if (fs.readFileSync(name, "utf8").includes("planted-")) trouble.push(`a secret is in ${file}`);
    if ((fs.statSync(name).mode & 0o077) !== 0) trouble.push(`others may read ${file}`);
  }
  return trouble;
}

/** Runs the second step; `during` may kill a process. */
async function crash(
  project: Project,
  environment: Record<string, string>,
  during: () => Promise<void> = async () => undefined,
): Promise<{ signal: NodeJS.Signals | null; text: string }> {
  const child = project.start(up, environment);
  let text = "";
  child.stdout.on("data", (data: Buffer) => (text += data.toString("utf8")));
  child.stderr.on("data", (data: Buffer) => (text += data.toString("utf8")));
  const ended = new Promise<NodeJS.Signals | null>((resolve) => {
    // Not "close": an orphan would keep the pipes open, and orphans are checked later.
    child.on("exit", (_code, signal) => resolve(signal));
  });
  await during();
  const signal = await ended;
  child.stdout.destroy();
  child.stderr.destroy();
  return { signal, text };
}

function killIfThere({ pid }: RunProcess): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // The process has already exited.
  }
}

describe("the embedded engine is killed", () => {
  let prepared: Project;
  const limit = pLimit(2);
  const runs = new Map<string, Promise<string[]>>();
  const random = randomNumbers(seed);
  const moments = Array.from(
    { length: kills },
    (_, index): [string, RunProcess["kind"], number] => {
      const kind = (["engine", "program", "provider"] as const)[index % 3] ?? "engine";
      const part = Math.floor(15 + random() * 85) / 100;
      return [`the ${kind} after ${part} of a run`, kind, part];
    },
  );

  function start(name: string, run: (project: Project) => Promise<string[]>): void {
    const running = limit(async () => {
      const project = copyOf(prepared);
      try {
        return await run(project);
      } finally {
        project.remove();
      }
    });
    running.catch(() => undefined);
    runs.set(name, running);
  }

  beforeAll(async () => {
    prepared = await prepare();
    const duration = await durationOfRun(prepared);
    for (const boundary of boundaries) {
      start(boundary, async (project) => {
        const { signal, text } = await crash(project, { PULUMI_ENGINE_CRASH_AT: boundary });
        const reached = signal === "SIGKILL" ? [] : ["the boundary was not reached"];
        return [...reached, ...(await troubleAfter(project, text))];
      });
    }
    for (const [name, kind, part] of moments) {
      start(name, async (project) => {
        const { text } = await crash(project, {}, async () => {
          await new Promise((resolve) => setTimeout(resolve, part * duration));
          processesOf(project.cloud)
            .filter((one) => one.kind === kind)
            .forEach(killIfThere);
        });
        return troubleAfter(project, text);
      });
    }
  }, timeout);

  afterAll(() => prepared.remove());

  it.each(boundaries)(
    "at %s, and the next run recovers",
    async (boundary) => {
      expect(await runs.get(boundary)).toEqual([]);
    },
    timeout,
  );

  it.each(moments)(
    `%s (seed ${seed}), and the next run recovers`,
    async (name) => {
      expect(await runs.get(name)).toEqual([]);
    },
    timeout,
  );
});
/**
 * Checks what the real CLI guarantees: its lock needs `pulumi cancel`, and an interrupted create is repeated, since the
 * CLI does not ask the provider. test/e2e/kills.soak.test.ts proves that the fleet's own resources tolerate this.
 */
describe("the real CLI is killed", () => {
  const random = randomNumbers(seed + 1);
  const kinds = ["engine", "language", "program", "provider"] as const;
  const count = Math.max(2, Math.floor(kills / 5));
  const moments = Array.from({ length: count }, (_, index): [RunProcess["kind"], number] => [
    kinds[(index + seed) % kinds.length] ?? "engine",
    Math.floor(20 + random() * 60) / 100,
  ]);

  beforeAll(findRealCli, timeout);

  it.each(moments)(
    `the %s after %s of a run (seed ${seed}): no process is left, nothing is lost, the next run converges`,
    async (kind, part) => {
      const project = new Project("real", "../shared/crash.js");
      try {
        project.configure({ step: "1" });
        project.writeStack();
        const begun = Date.now();
        expect(await project.run(up)).toMatchObject({ exitCode: 0 });
        const duration = Date.now() - begun;
        project.configure({ step: "2" });
        await crash(project, {}, async () => {
          await new Promise((resolve) => setTimeout(resolve, part * duration));
          processesOf(project.cloud)
            .filter((one) => one.kind === kind)
            .forEach(killIfThere);
        });
        expect(await waitUntilGone(project.cloud, noticed)).toEqual([]);
        await project.run(["cancel", "--yes", "--stack", "test"]);
        expect(await project.run(up)).toMatchObject({ exitCode: 0 });
        const check = ["preview", "--expect-no-changes", "--non-interactive", "--stack", "test"];
        expect(await project.run(check)).toMatchObject({ exitCode: 0 });
        const { resources } = normaliseState(project.readState());
        const ids = resources.flatMap(({ type, id }) => (type === "conf:index:Thing" ? [id] : []));
        expect(ids).toHaveLength(4);
        expect(existingObjects(project.cloud)).toEqual(expect.arrayContaining(ids));
      } finally {
        project.remove();
      }
    },
    timeout,
  );
});
