/**
 * Finds the stack that `pulumi stack select` has selected. It reads the CLI's file, because the CLI may need a login.
 */

import { createHash } from "node:crypto";
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import * as z from "zod";
import { pulumiHome, storedLogin } from "./login";

export interface ProjectIdentity {
  /** Absolute path of Pulumi.yaml. */
  readonly file: string;
  readonly name: string;
  /** `backend.url` in that file. */
  readonly backend: string | undefined;
}

/** Older versions of the CLI store one `stack`, newer ones a stack for each backend. */
const workspace = z.object({
  stack: z.string().optional(),
  stacks: z.record(z.string(), z.string()).default({}),
});

/**
 * Returns the selected stack, or several if different backends have different ones, and it is unknown which is in use.
 */
export function selectedStacks(project: ProjectIdentity, env: NodeJS.ProcessEnv): string[] {
  const named = env["PULUMI_OPTION_STACK"] || env["PULUMI_STACK"];
  if (named) return [named];
  const { stack, stacks } = readWorkspace(project, env);
  const current = Object.keys(stacks).find((url) => url === storedLogin(env).backend);
  const backend = env["PULUMI_BACKEND_URL"] || project.backend || current;
  const entries = Object.entries(stacks).filter(
    ([url]) => backend === undefined || withoutOptions(url) === withoutOptions(backend),
  );
  const names = entries.length > 0 ? entries.map(([, name]) => name) : [stack ?? ""];
  return [...new Set(names.filter(Boolean))];
}

const withoutOptions = (url: string): string => url.replace(/\/?(\?.*)?$/, "");

function readWorkspace(
  project: ProjectIdentity,
  env: NodeJS.ProcessEnv,
): z.infer<typeof workspace> {
  const folder = join(pulumiHome(env), "workspaces");
  for (const path of pathsOf(project.file, env["PWD"])) {
    const digest = createHash("sha1").update(path).digest("hex");
    try {
      const text = readFileSync(join(folder, `${project.name}-${digest}-workspace.json`), "utf8");
      return workspace.parse(JSON.parse(text));
    } catch {
      // A missing or damaged file selects nothing.
    }
  }
  return { stacks: {} };
}

/** Returns the paths by which the CLI may know a project. It uses the shell's, which may contain symbolic links. */
function pathsOf(file: string, shellFolder: string | undefined): string[] {
  const here = process.cwd();
  const isHere = shellFolder && existsSync(shellFolder) && realpathSync(shellFolder) === here;
  return isHere ? [resolve(shellFolder, relative(here, file)), file] : [file];
}
