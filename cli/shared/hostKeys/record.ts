/** Writes host keys into the inventory's text. */

import { editHosts } from "../fileEdits/hostField";
import { type HostField } from "../fileEdits/setKey";

export interface KeyToRecord {
  /** Has the form `ssh-ed25519 AAAA…`. */
  readonly key: string;
  /** True to replace a different value. */
  readonly replace: boolean;
}

export interface Recorded {
  readonly text: string;
  /** Says for each refused host why its key was not written. */
  readonly refused: ReadonlyMap<string, string>;
}

const FIELD: HostField = {
  name: "ssh_host_key",
  neighbours: ["ssh_host", "ssh_port", "ssh_user", "ssh_key", "ssh_jump"],
  // Entries that share a key through an anchor may be one machine, so such a change is refused.
  shields: false,
};

export function recordHostKeys(text: string, keys: ReadonlyMap<string, KeyToRecord>): Recorded {
  const wanted = [...keys].map(
    ([host, { key, replace }]) => [host, { value: key, replace }] as const,
  );
  const edited = editHosts(text, FIELD, new Map(wanted));
  const refused = [...edited.refused].map(([host, why]) => [host, reasonFor(host, why)] as const);
  return { text: edited.text, refused: new Map(refused) };
}

function reasonFor(host: string, why: "occupied" | "unsafe"): string {
  return why === "occupied"
    ? `ssh_host_key holds something else, which --replace ${host} overwrites`
    : "is written in a way that cannot be edited safely; add ssh_host_key by hand";
}
