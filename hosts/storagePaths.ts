/** Reads `storage_paths`, with which the team's programs keep kinds of data outside their usual folders. */

import { posix } from "node:path";
import { parseDocument } from "yaml";
import { type DeployHostPlan } from "./plan/types";

interface Written {
  readonly hosts?: Record<string, { readonly storage_paths?: unknown } | null>;
}

let last: { readonly text: string; readonly written: Written } | undefined;

/** Parses an inventory that has been checked. A run asks once for each host, so the result is kept. */
function read(text: string): Written {
  if (last?.text === text) return last.written;
  const document = parseDocument(text, { merge: true, stringKeys: true, uniqueKeys: false });
  last = { text, written: document.toJS({ maxAliasCount: -1 }) as Written };
  return last.written;
}

/** Returns a host's absolute folders by kind of data. The key is the team's, so other values are passed over. */
export function storagePathsOf(
  inventory: string,
  { name, home, aiServicePath }: Pick<DeployHostPlan, "name" | "home" | "aiServicePath">,
): Record<string, string> {
  if (!inventory.includes("storage_paths")) return {};
  const written = read(inventory).hosts?.[name]?.storage_paths;
  const entries = typeof written === "object" && written ? Object.entries(written) : [];
  return Object.fromEntries(
    entries.flatMap(([kind, path]) =>
      typeof path === "string" && path !== ""
        ? [[kind, posix.resolve(aiServicePath, path.replace(/^~(?=\/|$)/, home))]]
        : [],
    ),
  );
}
