/** Places the workflow for GitHub, which runs only those at the root of a repository. */

import { existsSync, readFileSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, relative } from "node:path";
import { textIfReadable } from "../../components/features/repair/programDigest";
import { projectRoot } from "../../components/shared/projectRoot";
import { git } from "../shared/comparison/commit";

const WORKFLOW = ".github/workflows/fleet.yml";
const ACTION = ".github/actions/fleet/action.yml";

/** Matches the paths that need no escaping in a workflow's expressions and patterns. */
const PLAIN_PATH = /^[\w.][\w./ -]*$/;

export interface Workflow {
  /** Has each file's text, by its path from the project's folder. */
  readonly files: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

/** @param folder the project's, which need not exist yet */
export function workflowFor(folder: string, stack: string): Workflow {
  const template = (name: string): string =>
    readFileSync(join(projectRoot(), "cli", "init", "github", name), "utf8");
  const files = new Map([
    [WORKFLOW, template("fleet.yml").replaceAll("STACK_NAME", stack)],
    [ACTION, template("action.yml")],
  ]);
  const place = placeOf(folder);
  if (!place) return { files, warnings: [] };
  const advice = whyNotAtRoot(place);
  if (advice !== undefined)
    return {
      files,
      warnings: [
        `GitHub runs only the workflows at the root of a repository, and this project is in the subfolder ${place.path}. ${advice}`,
      ],
    };
  const toRoot = relative(join(place.root, place.path), place.root);
  const moved = [...files].map(
    ([file, text]) => [join(toRoot, file), inFolder(text, place.path)] as const,
  );
  return { files: new Map(moved), warnings: [] };
}

interface Place {
  readonly root: string;
  /** The project's path from the root. */
  readonly path: string;
}

/** Returns undefined unless the folder is below the root of a repository that does not ignore it. */
function placeOf(folder: string): Place | undefined {
  let existing = folder;
  while (!existsSync(existing)) existing = dirname(existing);
  const root = git("-C", existing, "rev-parse", "--show-toplevel");
  if (root === undefined) return undefined;
  const path = relative(root, join(realpathSync(existing), relative(existing, folder)));
  const isIgnored = git("-C", root, "check-ignore", "--", join(path, "Pulumi.yaml")) !== undefined;
  return path === "" || isIgnored ? undefined : { root, path };
}

/** Returns what the user has to do if the files cannot be written at the root. */
function whyNotAtRoot({ root, path }: Place): string | undefined {
  if ([homedir(), projectRoot()].includes(root))
    return "Make it a repository of its own with git init.";
  const texts = [WORKFLOW, ACTION].flatMap((file) => textIfReadable(join(root, file)) ?? []);
  const isOurs = (text: string): boolean => text.includes(workingDirectory(path));
  if (texts.length > 0 && texts.every(isOurs)) return undefined;
  if (texts.length > 0 || !PLAIN_PATH.test(path))
    return "Unless a workflow there covers it, move the files of its .github there under unused names, and give their commands this working-directory.";
  return existsSync(join(root, path, WORKFLOW))
    ? "Delete the two files of its .github, and run fleet init again to write them at the root."
    : undefined;
}

const workingDirectory = (path: string): string => `working-directory: ${JSON.stringify(path)}`;

/** Makes all commands run in the folder. A workflow's defaults do not apply to the steps of a composite action. */
function inFolder(text: string, path: string): string {
  const line = workingDirectory(path);
  return text
    .replace(/^jobs:$/m, `defaults:\n  run:\n    ${line}\n\n$&`)
    .replace(/^( +)shell: bash$/gm, `$&\n$1${line}`)
    .replaceAll("hashFiles('", `$&${path}/`);
}
