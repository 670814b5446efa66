import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { outgoingAddresses } from "../../fleet/network";
import { type LabHandle } from "../boot";
import { type Machine } from "../machine";
import { type Fault } from "./fault";

function flags(lab: LabHandle, { nat, address }: Machine): string[] {
  const sources = nat ? outgoingAddresses(address) : [address];
  return sources.map((source) => join(lab.directory.file("index-gone"), source));
}

/** The package server resets every connection of this host. */
export const indexDown: Fault = {
  cutsOff: false,
  endsWithRestart: false,
  make: async (lab, machine) => flags(lab, machine).forEach((flag) => writeFileSync(flag, "")),
  undo: async (lab, machine) =>
    flags(lab, machine).forEach((flag) => rmSync(flag, { force: true })),
};
