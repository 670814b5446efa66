/** A host's identity: its key and certificate, and the roots that it trusts. */

import { BASE } from "../../host/names";

/** The node's key, then its certificate. */
export const IDENTITY_FILE = "/etc/ringrift/node-identity.pem";
export const ROOTS = `${BASE}/paths/roots.pem`;

export interface HostIdentity {
  /** The trusted roots in PEM. */
  readonly roots: string;
  /** Text of IDENTITY_FILE; null for a machine that is not in the inventory yet. */
  readonly own: { readonly text: string; readonly digest: string } | null;
}
