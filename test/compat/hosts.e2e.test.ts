/** Today's code continues the stack and the hosts that each release stored, on the real CLI. */

import { projectRoot } from "../../components/shared/projectRoot";
import { isSoak } from "../e2e/soak";
import { onLab } from "../onLab";
import { remediesFor, titleOf } from "./exceptions";
import { bootLab, restoreHosts, waitForStatus, watchingDaemons } from "./hosts";
import { projectsOf, versions } from "./releases";
import { expectAsReleased } from "./today";
import { takeUpgradeSteps } from "./upgradeSteps";
import { type OnLab, Workspace } from "./workspace";

// CI tries the hosts of the newest release. projects.slow.test.ts opens the stacks of all releases.
const projects = versions()
  .slice(isSoak ? 0 : -1)
  .flatMap(projectsOf)
  .filter(({ lab }) => lab.length > 0);

onLab("the hosts of a release", () => {
  let onLab: OnLab;
  beforeAll(async () => {
    onLab = await bootLab();
  });
  afterAll(() => (onLab as OnLab | undefined)?.lab.down());

  describe.each(projects)("$id", (project) => {
    let workspace: Workspace;
    beforeAll(async () => {
      workspace = new Workspace(project, projectRoot(), onLab);
      await Promise.all([workspace.restore(), restoreHosts(onLab.lab, project)]);
      await waitForStatus(workspace, project);
      await takeUpgradeSteps(project, workspace);
    });
    afterAll(() => workspace.remove());

    it.each(project.lab)("$name", async (script) => {
      const [ran, restarts] = await watchingDaemons(onLab.lab, project, () =>
        workspace.run(script, remediesFor(titleOf(project, script))),
      );
      expectAsReleased(project, script, ran, restarts);
    });
  });
});
