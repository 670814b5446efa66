import * as fs from "node:fs";
import * as path from "node:path";
import { type EngineName, findRealCli, Project } from "./engine";
import { existingObjects, readJournal } from "./provider/cloud";
import { type Json, normaliseState } from "./state";

const timeout = 300_000;
const stack = ["--stack", "test"];

/** An exported state and its fake cloud. */
interface Handover {
  readonly state: Json;
  readonly objects: Record<string, unknown>;
}

function newProject(engine: EngineName): Project {
  const project = new Project(engine, "../shared/mixed.js");
  project.configure({ step: "1" });
  return project;
}

function changes(project: Project): string[] {
  const ends = readJournal(project.cloud).filter((entry) => entry.phase !== "begin");
  return ends.map((entry) => `${entry.call} ${entry.name} ${entry.phase}`).sort();
}

async function succeed(project: Project, argv: string[], exitCode = 0): Promise<string> {
  const done = await project.run(argv);
  if (done.exitCode !== exitCode) {
    throw new Error(`${argv.join(" ")}: exit code ${done.exitCode}\n${done.stdout}${done.stderr}`);
  }
  return done.stdout;
}

/** Deploys the program on one engine and exports state and fake cloud. */
async function makeWith(engine: EngineName): Promise<Handover> {
  const project = newProject(engine);
  try {
    await project.createStack();
    await succeed(project, ["up", "--yes", "--skip-preview", ...stack]);
    // The stack's reference to itself reads the outputs of the previous run, so it needs two runs to settle.
    await succeed(project, ["up", "--yes", "--skip-preview", ...stack]);
    const exported = await succeed(project, ["stack", "export", ...stack]);
    expect(exported).not.toContain("planted-");
    return { state: JSON.parse(exported) as Json, objects: readObjects(project) };
  } finally {
    project.remove();
  }
}

function readObjects(project: Project): Record<string, unknown> {
  const folder = path.join(project.cloud, "objects");
  const entries = fs.readdirSync(folder).map((file) => {
    const text = fs.readFileSync(path.join(folder, file), "utf8");
    return [file, text === "" ? "" : (JSON.parse(text) as unknown)];
  });
  return Object.fromEntries(entries) as Record<string, unknown>;
}

function writeObjects(project: Project, objects: Record<string, unknown>): void {
  const folder = path.join(project.cloud, "objects");
  fs.mkdirSync(folder, { recursive: true });
  for (const [file, object] of Object.entries(objects)) {
    fs.writeFileSync(path.join(folder, file), object === "" ? "" : JSON.stringify(object));
  }
}

/** Imports a state into another engine: no changes, then an update, then down. */
async function continueWith(engine: EngineName, handover: Handover): Promise<void> {
  const project = newProject(engine);
  try {
    await project.createStack();
    writeObjects(project, handover.objects);
    const file = path.join(project.directory, "state.json");
    fs.writeFileSync(file, JSON.stringify(handover.state));
    await succeed(project, ["stack", "import", "--file", file, ...stack]);
    await succeed(project, ["preview", "--expect-no-changes", "--non-interactive", ...stack]);
    await succeed(project, ["up", "--yes", "--skip-preview", "--expect-no-changes", ...stack]);
    expect(changes(project)).toEqual([]);
    const taken = normaliseState(await succeed(project, ["stack", "export", ...stack]));
    expect(essence(taken.resources)).toEqual(
      essence(normaliseState(JSON.stringify(handover.state)).resources),
    );
    project.configure({ step: "2" });
    await succeed(project, ["up", "--yes", "--skip-preview", ...stack]);
    expect(changes(project)).toEqual(["update first done", "update second done"]);
    await succeed(project, ["destroy", "--yes", "--skip-preview", ...stack]);
    expect(existingObjects(project.cloud)).toEqual(["kept-1"]);
  } finally {
    project.remove();
  }
}

/** The parts of the state that must survive the move: all except metadata that only one engine writes. */
function essence(resources: Json[]): Json[] {
  return resources.map(({ urn, id, type, inputs, outputs, parent, dependencies, protect }) => ({
    urn,
    id,
    type,
    inputs: inputs ?? {},
    outputs: outputs ?? {},
    parent,
    dependencies,
    protect,
  }));
}

describe("a state that moves between the engines", () => {
  let real: Handover;
  let embedded: Handover;

  beforeAll(async () => {
    await findRealCli();
    [real, embedded] = await Promise.all([makeWith("real"), makeWith("embedded")]);
  }, timeout);

  it("is the same from either engine", () => {
    const resources = ({ state }: Handover) =>
      essence(normaliseState(JSON.stringify(state)).resources);
    expect(resources(embedded)).toEqual(resources(real));
  });

  it("from the real CLI to the embedded engine", () => continueWith("embedded", real), timeout);
  it("from the embedded engine to the real CLI", () => continueWith("real", embedded), timeout);
});
