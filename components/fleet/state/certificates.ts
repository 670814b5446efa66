/** Defines what a stack remembers about certificates, in its output `certificates`. Nothing in it is secret. */

import * as z from "zod";
import { byName, number, type Stored, text } from "./fields";

const keySource = z.object({
  hostKey: text.describe("The pinned SSH key. It is empty for a self-managed node without one."),
  generation: number.describe("The value of `p2p_key_generation`."),
});
/** A node's key is derived from these, its name and the secret. */
export type KeySource = Stored<typeof keySource>;

export const certificatesState = z.object({
  issued: byName(keySource).describe("What each member's certificate is made from."),
  revoked: z
    .array(keySource.extend({ name: text }))
    .describe("These certificates, and their earlier generations, are never admitted again."),
});
export type CertificatesState = Stored<typeof certificatesState>;

/** Describes an entry of the inventory that would get a revoked certificate. */
export interface RevokedEntry {
  /** From this `p2p_key_generation` on, the entry gets a certificate that is not revoked. */
  readonly validFrom: number;
  /** If the host is still a member, it keeps the certificate that is made from this. */
  readonly kept: KeySource | undefined;
}
