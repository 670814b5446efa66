/** Says what the other hosts know of the code in a Mac's folder. Pure. */

import { commitOf } from "../../components/host/restart";
import { type ActivatePresent } from "../../components/host/spec";
import { MANIFEST, type NodeFolder } from "../../components/selfManaged/packedFolder";
import { type FleetFacts } from "./holds";

const specOf = ({ files }: NodeFolder): ActivatePresent =>
  (JSON.parse(files[MANIFEST]?.text ?? "") as { activate: ActivatePresent }).activate;

const isRunBy = (commit: string | null, facts: FleetFacts): boolean =>
  [...facts.values()].some(({ release }) => release.goodCommit === commit);

/** Returns why the folder's code must not be installed even by hand, or undefined. */
export function whyTakenBack(folder: NodeFolder, facts: FleetFacts): string | undefined {
  const commit = commitOf(specOf(folder).release);
  const [host] =
    [...facts].find(([, { release }]) => release.rolledBackFrom?.commit === commit) ?? [];
  if (commit === null || host === undefined || isRunBy(commit, facts)) return undefined;
  return `its folder has the commit ${commit.slice(0, 7)}, from which ${host} was rolled back`;
}

/** Returns why a deploy must not install the folder's code, or undefined. */
export function whyUnproven(folder: NodeFolder, facts: FleetFacts): string | undefined {
  return isRunBy(commitOf(specOf(folder).release), facts)
    ? undefined
    : "no worker has proven this code";
}
