/** The projects of every release run on today's code, with the stacks that it stored: the scripts that need no host. */

import { projectRoot } from "../../components/projectRoot";
import { digestOf, projectsOf, recordOf, versions } from "./releases";
import { expectAsReleased } from "./today";
import { Workspace } from "./workspace";

describe.each(versions().flatMap(projectsOf))("$id", (project) => {
  it("is as it was seen to pass on its release (npm run compat:record)", () => {
    const [version = ""] = project.id.split("/");
    expect(digestOf(project.folder)).toBe(recordOf(version)?.projects[project.id]);
  });

  it.each(project.offline)("$name", async (script) => {
    const workspace = new Workspace(project, projectRoot());
    try {
      await workspace.restore();
      expectAsReleased(project, script, await workspace.run(script));
    } finally {
      workspace.remove();
    }
  });
});
