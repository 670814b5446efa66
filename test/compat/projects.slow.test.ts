/** The last release's projects run on today's code, and every release's stored stack opens. No script here needs a host. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { cheapEngine } from "../e2e/cheapRuns";
import { digestOf, projectsOf, recordOf, versions } from "./releases";
import { expectAsReleased } from "./today";
import { takeUpgradeSteps } from "./upgradeSteps";
import { Workspace } from "./workspace";

// The scripts of a project open copies of one stack, so they can share its key.
const keys = mkdtempSync(join(tmpdir(), "compat-keys-"));
afterAll(() => rmSync(keys, { recursive: true }));

describe.each(versions().flatMap(projectsOf))("$id", (project) => {
  it("is as it was seen to pass on its release (npm run compat:record)", () => {
    const [version = ""] = project.id.split("/");
    expect(digestOf(project.folder)).toBe(recordOf(version)?.projects[project.id]);
  });

  it.each(project.offline)("$name", async (script) => {
    const workspace = new Workspace(project, projectRoot());
    try {
      await workspace.restore();
      // A command that makes no run has to work before the steps.
      if (/\b(fleet|pulumi) (up|preview)\b/.test(script.run))
        await takeUpgradeSteps(project, workspace, cheapEngine(keys));
      expectAsReleased(project, script, await workspace.run(script, cheapEngine(keys)));
    } finally {
      workspace.remove();
    }
  });
});
