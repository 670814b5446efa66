/** The steps that the changelog tells the users of a project to take before its next run. The fixtures stay as recorded. */

import { type Project } from "./releases";
import { type Workspace } from "./workspace";

/** Each step is a script for the projects whose ID matches. */
const STEPS: readonly (readonly [RegExp, string])[] = [
  // Since 0.14.0, forwarders are the default. This project goes on without them.
  [/^0\.1\.0\/checkout$/, "pulumi config set --stack prod --path p2p:paths.enabled false"],
  // Certificates replace the shared secret.
  [
    /^0\.2\.0\/wrapper$/,
    "pulumi config rm --stack prod p2p:fleetSecret; fleet secrets --stack prod",
  ],
  // The default preset adds a variable, for which every daemon would restart.
  [/^0\.3\.0\/init$/, "pulumi config set --stack prod p2p:ringrift false"],
];

/** @throws Error if a step fails */
export async function takeUpgradeSteps(
  project: Project,
  workspace: Workspace,
  variables?: NodeJS.ProcessEnv,
): Promise<void> {
  for (const [, run] of STEPS.filter(([pattern]) => pattern.test(project.id))) {
    const script = { name: "upgrade-step", run, code: 0, says: [] };
    const { code, stderr } = await workspace.run(script, variables);
    if (code !== 0) throw new Error(`${run}\n${stderr}`);
  }
}
