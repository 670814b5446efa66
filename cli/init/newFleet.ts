/** Decides whether a new stack is the project's first fleet, or one beside it. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { sha256 } from "../../components/host/digest";
import { FLEET_ID } from "../../hosts/plan/fleetId";
import { DEFAULT_INVENTORY } from "../shared/inventory/inventoryFile";

export interface NewFleet {
  readonly inventoryFile: string;
  /** Only a further fleet has an ID. */
  readonly fleetId?: string;
}

/** A further stack gets an ID and an inventory of its own, so that it cannot change the hosts of the first. */
export function newFleet(folder: string, stack: string, isTakeover = false): NewFleet {
  const name = basename(stack);
  const first = { inventoryFile: DEFAULT_INVENTORY };
  const further = {
    inventoryFile: DEFAULT_INVENTORY.replace(/yaml$/, `${name}.yaml`),
    fleetId: idOf(name),
  };
  const files = existsSync(folder) ? readdirSync(folder) : [];
  const mentions = (file: string, text: string): boolean =>
    readFileSync(join(folder, file), "utf8").includes(text);
  const stackFile = `Pulumi.${name}.yaml`;
  if (files.includes(stackFile))
    return mentions(stackFile, further.inventoryFile) && mentions(stackFile, "p2p:fleetId")
      ? further
      : first;
  // A takeover is for the hosts of an inventory that exists.
  if (isTakeover && !files.includes(further.inventoryFile)) return first;
  return files.some((file) => /^Pulumi\..+\.yaml$/.test(file) && mentions(file, "p2p:"))
    ? further
    : first;
}

/** A name that is no valid ID gets a digest, so that two stacks never have the same one. */
function idOf(name: string): string {
  if (FLEET_ID.test(name)) return name;
  const letters = name.toLowerCase().replace(/^[^a-z]+|[^a-z0-9]/g, "") || "fleet";
  return `${letters.slice(0, 12)}-${sha256(name).slice(0, 4)}`;
}
