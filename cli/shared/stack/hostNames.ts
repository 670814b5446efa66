/** Finds the host names that a shell offers. It reads only files, so that a key press never starts Pulumi. */

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { loadInventory } from "../../../hosts/inventory";
import { DEFAULT_INVENTORY, readInventory } from "../inventory/inventoryFile";
import { UsageError } from "../terminal/usageError";
import { chosenStack } from "./choice";
import { readOwnFiles } from "./files";

/** Only such names are offered: bash inserts a candidate without quotes, so Enter would run a name like `$(command)`. */
const PLAIN_NAME = /^\w[\w.-]*$/;

/**
 * Returns the inventory's host names, or none if it cannot be read.
 * @param words the command line, which may name a stack or an inventory
 */
export function hostNames(words: readonly string[]): string[] {
  try {
    const file = inventoryOf(words);
    if (file === "-") return [];
    const names = loadInventory(readInventory(file), file).fleet?.names ?? [];
    return names.filter((name) => PLAIN_NAME.test(name));
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}

function inventoryOf(words: readonly string[]): string {
  const options = { file: { type: "string" }, stack: { type: "string", short: "s" } } as const;
  const { file, stack: named } = parseArgs({ args: [...words], options, strict: false }).values;
  if (typeof file === "string") return file;
  const stack = typeof named === "string" ? named : chosenStack();
  if (stack === undefined) return DEFAULT_INVENTORY;
  const { folder, values } = readOwnFiles(stack);
  // As in the commands, a folder below the project can have its own inventory.
  if (named === undefined && folder !== "" && existsSync(DEFAULT_INVENTORY))
    return DEFAULT_INVENTORY;
  return resolve(folder, values.get("inventory") || DEFAULT_INVENTORY);
}
