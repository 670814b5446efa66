/** Handles the names of stacks: `NAME`, `ORGANIZATION/NAME` or `ORGANIZATION/PROJECT/NAME`. */

import { basename } from "node:path";

/** The organization of every stack outside Pulumi Cloud. */
const NO_ORGANIZATION = "organization";

function organizationOf(stack: string): string | undefined {
  const [first, ...others] = stack.split("/");
  return others.length === 0 || first === NO_ORGANIZATION ? undefined : first;
}

/** Returns the name of another stack of the same organization and project. */
export const siblingOf = (stack: string, name: string): string =>
  stack.slice(0, stack.lastIndexOf("/") + 1) + name;

/** Returns the shortest name that means the same stack to everybody in its project. */
export function shortName(stack: string): string {
  const organization = organizationOf(stack);
  return organization === undefined ? basename(stack) : `${organization}/${basename(stack)}`;
}

/**
 * Returns the arguments with which Pulumi lists the project's stacks, for `findStack`. Pulumi leaves out the
 * organization that a bare name means, which is wanted only if `stack` is a bare name too.
 */
export function listArguments(stack: string | undefined): string[] {
  const isQualified = stack !== undefined && organizationOf(stack) !== undefined;
  return ["stack", "ls", "--json", ...(isQualified ? ["--fully-qualify-stack-names"] : [])];
}

export function findStack<T extends { readonly name: string }>(
  listed: readonly T[],
  stack: string,
): T | undefined {
  return listed.find(({ name }) => shortName(name) === shortName(stack));
}

/** Returns the listed stacks that have the same last name, and so the same settings file. */
export function namesakesOf(listed: readonly { readonly name: string }[], stack: string): string[] {
  return listed.flatMap(({ name }) => (basename(name) === basename(stack) ? shortName(name) : []));
}
