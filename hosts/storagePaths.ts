/** Reads a host's `storage_paths`, which moves kinds of data, such as games or models, out of their default folders. */

import { posix } from "node:path";
import { parseDocument } from "yaml";
import { type DeployHostPlan } from "./plan/types";

interface ParsedInventory {
  readonly hosts?: Record<string, { readonly storage_paths?: unknown } | null>;
}

let cache: { readonly text: string; readonly parsed: ParsedInventory } | undefined;

/** Parses a valid inventory. The last result is cached, because this is called once for each host. */
function parseCached(text: string): ParsedInventory {
  if (cache?.text === text) return cache.parsed;
  const document = parseDocument(text, { merge: true, stringKeys: true, uniqueKeys: false });
  cache = { text, parsed: document.toJS({ maxAliasCount: -1 }) as ParsedInventory };
  return cache.parsed;
}

/**
 * Maps each kind of data to its absolute folder on the host. Values that are not paths are ignored without an error,
 * because the key belongs to the daemon and is not validated here.
 */
export function storagePathsOf(
  inventory: string,
  { name, home, aiServicePath }: Pick<DeployHostPlan, "name" | "home" | "aiServicePath">,
): Record<string, string> {
  if (!inventory.includes("storage_paths")) return {};
  const paths = parseCached(inventory).hosts?.[name]?.storage_paths;
  const entries = typeof paths === "object" && paths ? Object.entries(paths) : [];
  return Object.fromEntries(
    entries.flatMap(([kind, path]) =>
      typeof path === "string" && path !== ""
        ? [[kind, posix.resolve(aiServicePath, path.replace(/^~(?=\/|$)/, home))]]
        : [],
    ),
  );
}
