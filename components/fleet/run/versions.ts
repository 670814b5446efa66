/** Puts commits into words, also those of checkouts that this stack does not manage (`p2p:source` unset). */

import { type Facts } from "../../host/facts";
import { OLD_DAEMON } from "../conditions/succession";

/** Returns a commit as people know it from git. */
export const shortCommit = (commit: string): string => commit.slice(0, 7);

/** Names what a failed release was rolled back to. Its ID would say nothing, and differs from host to host. */
export function describeFallback({
  to,
  commit,
}: {
  readonly to?: string;
  readonly commit?: string | undefined;
}): string {
  if (to === OLD_DAEMON) return "the old daemon";
  return commit === undefined ? "its previous release" : `commit ${shortCommit(commit)}`;
}

/** Returns a note for every host if the fleet runs more than one version. */
export function versionNotes(
  checkouts: ReadonlyMap<string, Facts["source"]>,
): ReadonlyMap<string, string> {
  const known = [...checkouts].flatMap(([host, source]) =>
    source ? [{ host, version: describe(source) }] : [],
  );
  const versions = new Set(known.map(({ version }) => version)).size;
  if (versions < 2) return new Map();
  return new Map(
    known.map(({ host, version }) => [host, `${version}, one of ${versions} versions`]),
  );
}

function describe({ commit, dirty }: NonNullable<Facts["source"]>): string {
  return `checkout at ${commit.slice(0, 12)}${dirty ? " with local changes" : ""}`;
}
