/**
 * A node whose wanted release is held still needs the rest of its folder, the fleet's part: the leader, the voters, the list
 * of nodes and the secrets. This marks such a folder, so that its installer keeps the release (payload/install/hold.py). Pure.
 * Example: B waits for a canary, and w1 is revoked. The Mac lacks the fleet's part, so the run asks for `fleet install`.
 * Rules: components/features/selfManaged/README.md
 */

import { MANIFEST, type NodeFolder } from "./packedFolder";

/** A folder's digest begins with this many digits for the fleet's part. installed_folder.py has the same number. */
export const FLEET_DIGITS = 8;

export interface FolderHold {
  /** Completes the sentence "It keeps its release, because …". */
  readonly why: string;
  /** True if the folder's settings are held too, and not only its code and packages. */
  readonly ofSettings?: true;
}

/** @param installed the digest that the node reports */
export const hasFleetPart = (installed: string | undefined, digest: string): boolean =>
  installed?.slice(0, FLEET_DIGITS) === digest.slice(0, FLEET_DIGITS);

export const holdIn = ({ files }: NodeFolder): FolderHold | undefined =>
  (JSON.parse(files[MANIFEST]?.text ?? "{}") as { hold?: FolderHold }).hold;

/** Sets or lifts the hold. That is known only after the rollout, and is no part of the digest. */
export function withHold(folder: NodeFolder, hold: FolderHold | undefined): NodeFolder {
  const file = folder.files[MANIFEST];
  if (!file || !(hold ?? holdIn(folder))) return folder;
  const text = `${JSON.stringify({ ...(JSON.parse(file.text) as object), hold }, null, 2)}\n`;
  return { ...folder, files: { ...folder.files, [MANIFEST]: { ...file, text } } };
}
