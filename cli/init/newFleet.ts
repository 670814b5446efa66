/** Decides whether a new stack is the project's first fleet, or one beside it. */

import { existsSync, readdirSync } from "node:fs";
import { basename } from "node:path";
import { sha256 } from "../../components/host/digest";
import { FLEET_ID } from "../../hosts/plan/fleetId";
import { DEFAULT_INVENTORY } from "../inventoryFile";

export interface NewFleet {
  readonly inventoryFile: string;
  /** Only a further fleet has an ID. */
  readonly fleetId?: string;
}

/** A further stack gets an ID and an inventory of its own, so that it cannot change the hosts of the first. */
export function newFleet(folder: string, stack: string): NewFleet {
  const name = basename(stack);
  const entries = existsSync(folder) ? readdirSync(folder) : [];
  const stacks = entries.flatMap((entry) => /^Pulumi\.(.+)\.yaml$/.exec(entry)?.[1] ?? []);
  if (stacks.length === 0 || stacks.includes(name)) return { inventoryFile: DEFAULT_INVENTORY };
  return { inventoryFile: DEFAULT_INVENTORY.replace(/yaml$/, `${name}.yaml`), fleetId: idOf(name) };
}

/** A name that is no valid ID gets a digest, so that two stacks never have the same one. */
function idOf(name: string): string {
  if (FLEET_ID.test(name)) return name;
  const letters = name.toLowerCase().replace(/^[^a-z]+|[^a-z0-9]/g, "") || "fleet";
  return `${letters.slice(0, 12)}-${sha256(name).slice(0, 4)}`;
}
