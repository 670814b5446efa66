/** Defines what a stack remembers about identities, in its output `identity`. Nothing in it is secret. */

import { type NodeEntry } from "../nodes/list";
import { type IdentityMode } from "../settings/features/identity";

export type ActiveMode = Exclude<IdentityMode, "off">;

export interface IdentityState {
  readonly mode: ActiveMode;
  /** Fingerprints of the trusted roots; the first one issues. */
  readonly roots: readonly string[];
  readonly serial: number;
  /** The digest of the list of nodes without its serial. */
  readonly digest: string;
  /** The list's entries. A host that a later run leaves alone keeps its entry. */
  readonly nodes: Readonly<Record<string, NodeEntry>>;
  /** The list's `guests`, for the fleet's other stacks. */
  readonly guests?: object;
}
