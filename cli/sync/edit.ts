/** Changes `tailscale_ip` in the inventory's text. */

import { editDiff } from "../../components/shared/diff";
import { type EditedHosts, editHosts, type HostEdit } from "../shared/fileEdits/hostField";
import { type HostField } from "../shared/fileEdits/setKey";
import { type HostAddress } from "../shared/providerLists/tailnetDevices";

const FIELD: HostField = {
  name: "tailscale_ip",
  neighbours: ["ssh_host", "ssh_port", "ssh_user", "ssh_key", "ssh_jump", "ssh_host_key"],
  // Each address belongs to one host.
  shields: true,
};

export class EditedAddresses {
  readonly text: string;
  /** Hosts that cannot be edited safely. */
  readonly refused: readonly string[];
  readonly #edits: readonly HostEdit[];
  readonly #before: string;

  constructor(before: string, { text, refused, edits }: EditedHosts) {
    this.text = text;
    this.refused = [...refused.keys()];
    this.#edits = edits;
    this.#before = before;
  }

  /** Renders the edits as a diff in which the file has this name. */
  diff(file: string): string {
    return editDiff(file, this.#before, this.#edits);
  }
}

export function editAddresses(text: string, changes: readonly HostAddress[]): EditedAddresses {
  const wanted = changes.map(({ host, after }) => [host, { value: after, replace: true }] as const);
  return new EditedAddresses(text, editHosts(text, FIELD, new Map(wanted)));
}
