/**
 * The machine that runs passes has its own checkout, which falls behind with each deploy from elsewhere. So `fleet
 * repair --fetch` takes the stack file and the inventory of the last confirmed `up` from the project's branch.
 * Example: An operator deploys B and pushes, and a colleague pushes an edit that is not deployed yet. The pass takes
 * the files of B, because they have the confirmed digests.
 * Rules: components/features/repair/README.md
 */

import { existsSync, realpathSync } from "node:fs";
import { relative, resolve } from "node:path";
import {
  fileDigest,
  INVENTORY,
  inventoryDigest,
  PROGRAM,
  programDigest,
} from "../../components/features/repair/programDigest";
import { type Confirmation } from "../../components/features/repair/state";
import { whyUnreadable } from "../../hosts/unreadable";
import { DEFAULT_INVENTORY } from "../shared/inventory/inventoryFile";
import { peekStackFiles, readOwnFiles } from "../shared/stack/files";
import { UsageError } from "../shared/terminal/usageError";
import { Checkout, textIn } from "./checkout";

export interface Fetched {
  /** The files that were replaced, or would be in a dry run. */
  readonly taken: readonly string[];
  /** Why the checkout still lacks a confirmed file; null if it lacks none. */
  readonly problem: string | null;
}

/** Brings both files to their confirmed versions. If one cannot be taken, both stay as they are. */
export function takeConfirmedFiles(
  stack: string,
  confirmed: Confirmation,
  isDryRun: boolean,
): Fetched {
  const taken: string[] = [];
  try {
    const { checkout, texts } = findConfirmedFiles(stack, confirmed);
    for (const [path, text] of texts) {
      if (!isDryRun) checkout?.take(path, text);
      taken.push(path);
    }
    return { taken, problem: null };
  } catch (error) {
    // The pass goes on, because it decides by itself whether it may act on the files that it has.
    const problem = error instanceof UsageError ? error.message : whyUnreadable(error);
    return { taken, problem };
  }
}

/** Returns the confirmed text of each file that differs. The remote is asked only if there is such a file. */
function findConfirmedFiles(stack: string, { stackFile, inputs }: Confirmation) {
  const own = peekStackFiles(stack);
  const folder = resolve(own.folder);
  if (programDigest(folder) !== inputs[PROGRAM])
    throw new UsageError("a person has to update the program in the checkout, and run npm ci");
  if (stackFile === undefined) throw new UsageError("the last up has recorded no stack file");

  let checkout: Checkout | undefined;
  const texts = new Map<string, string>();
  const confirmedText = (file: string, digest = "", digestOf = fileDigest): string => {
    const path = relative(folder, existsSync(file) ? realpathSync(file) : file);
    const local = textIn(folder, path);
    if (local !== undefined && digestOf(local) === digest) return local;
    checkout ??= Checkout.fetch(folder);
    if (checkout.isEdited(path)) throw new UsageError(`${path} has a local edit`);
    const text = checkout.find(path, digest, digestOf);
    if (text === undefined)
      throw new UsageError(
        `no new commit of ${checkout.branch} has the confirmed ${path}, which may not be pushed yet`,
      );
    texts.set(path, text);
    return text;
  };

  const { values } = readOwnFiles(stack, confirmedText(own.file, stackFile));
  const inventory = (own.imported.includes("inventory") ? own.values : values).get("inventory");
  confirmedText(
    resolve(folder, inventory || DEFAULT_INVENTORY),
    inputs[INVENTORY],
    inventoryDigest,
  );
  return { checkout, texts };
}
