/** Writes the decisions about rented machines into the inventory's text. A host gets all of its new values, or none. */

import { PRICE_KEY } from "../../hosts/price";
import { INSTANCE_ID_KEYS, SCOPE_KEY } from "../../hosts/providers";
import { editHosts } from "../shared/fileEdits/hostField";
import { type HostField } from "../shared/fileEdits/setKey";
import { type EntryUpdate } from "./decideInstances";

const SSH = ["ssh_host", "ssh_port", "ssh_user", "ssh_key", "ssh_jump", "ssh_host_key"];
const field = (name: string, neighbours: readonly string[]): HostField => ({
  name,
  neighbours,
  // Each machine is one host.
  shields: true,
  keepsQuotes: true,
});
/** The keys are written in this order, because each may be inserted below an earlier one. */
const FIELDS: readonly HostField[] = [
  field("ssh_host", []),
  field("ssh_port", ["ssh_host"]),
  field("p2p_public_host", SSH),
  ...INSTANCE_ID_KEYS.map((key) => field(key, SSH)),
  field(SCOPE_KEY, [...SSH, ...INSTANCE_ID_KEYS]),
  field(PRICE_KEY, [...SSH, ...INSTANCE_ID_KEYS]),
  field("gpu", [...SSH, ...INSTANCE_ID_KEYS]),
  field("status", [...SSH, ...INSTANCE_ID_KEYS]),
  field("note", ["status"]),
  field("p2p_key_generation", SSH),
];

export interface EditedEntries {
  readonly text: string;
  /** Hosts whose entries should be edited by hand. */
  readonly refused: readonly string[];
}

export function editEntries(text: string, changes: readonly EntryUpdate[]): EditedEntries {
  // The form of a note with several lines would be lost.
  const isLong = ({ values }: EntryUpdate) => values["note"]?.includes("\n") === true;
  const refused = new Set(changes.filter(isLong).map(({ host }) => host));
  for (;;) {
    const open = changes.filter(({ host }) => !refused.has(host));
    const before = refused.size;
    let edited = text;
    for (const one of FIELDS) {
      const wanted = open.flatMap(({ host, values }) => {
        const value = values[one.name];
        return value === undefined ? [] : [[host, { value, replace: true }] as const];
      });
      if (wanted.length === 0) continue;
      const result = editHosts(edited, one, new Map(wanted));
      edited = result.text;
      for (const host of result.refused.keys()) refused.add(host);
    }
    if (refused.size === before) return { text: edited, refused: [...refused] };
  }
}
