/**
 * Writes the entry for this package in a new project's package.json, and says whether other machines can install it.
 */

import { isAbsolute, relative, resolve, sep } from "node:path";

export interface PackageLocation {
  /** Folder of the running package. */
  readonly root: string;
  /** The project in which it is installed; undefined for a checkout. */
  readonly project?: {
    readonly folder: string;
    /** The entry in that project's package.json. */
    readonly dependency?: string;
  };
}

/** Returns the project whose node_modules contains the package. pnpm keeps it in node_modules/.pnpm/…/node_modules. */
export function projectAround(root: string): string | undefined {
  return /^(.*?)\/node_modules(\/\.pnpm\/[^/]+\/node_modules)?\/[^/]+$/.exec(root)?.[1];
}

/** Returns the package specifier with which `npm install` finds this package from the new project's folder. */
export function dependencyFor({ root, project }: PackageLocation, folder: string): string {
  // From a folder npm makes a link without dependencies; from a repository it makes a package.
  if (project === undefined) return `git+file://${root}`;
  const spec = project.dependency ?? `file:${root}`;
  const path = /^file:(.*)$/.exec(spec)?.[1];
  if (path === undefined || isAbsolute(path)) return spec;
  return `file:${relative(folder, resolve(project.folder, path))}`;
}

/**
 * Returns what keeps a CI runner from installing the package, or undefined if nothing does.
 * @param spec the entry in package.json
 * @param folder the project's folder
 */
export function whyNotInCi(spec: string, folder: string): string | undefined {
  if (/^(git\+ssh:|ssh:|[\w.-]+@[\w.-]+:)/.test(spec))
    return `CI can install p2p-fleet from ${spec} only with an SSH key for that repository. A tarball in this project needs none.`;
  const path = /^(?:(?:git\+)?file:(?:\/\/)?|link:|(?=[./]|~\/))([^#]*)/.exec(spec)?.[1];
  if (path === undefined) return undefined;
  const inProject = relative(folder, resolve(folder, path));
  const isCommittable =
    !/^(git\+|~)/.test(spec) &&
    !isAbsolute(path) &&
    !["..", "node_modules"].includes(inProject.split(sep)[0] ?? "");
  return isCommittable
    ? `Commit ${inProject} too, or CI cannot install p2p-fleet.`
    : `CI cannot install p2p-fleet: ${spec} exists on this machine only. Install it from a Git URL, or from a tarball (npm pack) that you commit in this project.`;
}
