/** Tells whether two commits are the same code for the daemon, like payload/agent/git/daemon_code.py. Pure. */

import { sha256 } from "../digest";
import { type Facts } from "./index";

/** These files count wherever they are, because they decide what a checkout or a venv contains. */
const ALWAYS = /(^|\/)(\.gitattributes|[^/]*(requirements|constraints)[^/]*\.txt)$/;

const isBelow = (path: string, top: string): boolean =>
  top === "." || `${path}/`.startsWith(`${top}/`);

/**
 * Returns a digest of a commit's files in `p2p:daemonPaths`, or null if it lacks one of those paths.
 * @param listing the output of `git ls-tree -r -z`
 * @param named the paths that the requirements name, which count too
 */
export function daemonCodeOf(
  listing: string,
  paths: readonly string[],
  named: readonly string[] = [],
): string | null {
  const lines = listing.split("\0").filter(Boolean);
  const pathOf = (line: string): string => line.slice(line.indexOf("\t") + 1);
  const included = paths.filter((one) => !one.startsWith("!"));
  if (!included.every((top) => lines.some((line) => isBelow(pathOf(line), top)))) return null;
  const counts = (path: string): boolean => {
    const last = [...paths, ...named].filter((one) => isBelow(path, one.replace(/^!/, ""))).at(-1);
    return last?.startsWith("!") === false || ALWAYS.test(path);
  };
  return sha256(lines.filter((line) => counts(pathOf(line))).join("\0")).slice(0, 16);
}

/** Returns whether the wanted commit differs from the host's only in files that the daemon does not use. */
export function hasSameCode({ daemonCode }: Facts): boolean {
  return !!daemonCode?.running && !daemonCode.link && daemonCode.running === daemonCode.wanted;
}
