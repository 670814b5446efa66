/** The projects of every release run on today's code, with the stacks that it stored: the scripts that need no host. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { type RunResult } from "../../lab/fleet/run";
import { cheapEngine } from "../e2e/cheapRuns";
import { digestOf, projectsOf, recordOf, versions } from "./releases";
import { SharedRuns } from "./sharedRuns";
import { expectAsReleased } from "./today";
import { Workspace } from "./workspace";

// The scripts of a project open copies of one stack, so they can share its key.
const keys = mkdtempSync(join(tmpdir(), "compat-keys-"));
afterAll(() => rmSync(keys, { recursive: true }));

const runs = new SharedRuns<RunResult>();

describe.each(versions().flatMap(projectsOf))("$id", (project) => {
  it("is as it was seen to pass on its release (npm run compat:record)", () => {
    const [version = ""] = project.id.split("/");
    expect(digestOf(project.folder)).toBe(recordOf(version)?.projects[project.id]);
  });

  it.each(project.offline)("$name", async (script) => {
    const workspace = new Workspace(project, projectRoot());
    try {
      await workspace.restore();
      const run = () => workspace.run(script, cheapEngine(keys));
      expectAsReleased(project, script, await runs.resultOf(script.run, workspace.folder, run));
    } finally {
      workspace.remove();
    }
  });
});
