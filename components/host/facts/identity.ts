/** Describes what a forwarder reports about its identity. */

import * as z from "zod";
import { count, list, text } from "../../shared/untrusted";

export const identityFact = z.object({
  mode: text(16),
  /** It has its certificate, and can use mutual TLS. */
  ready: z.boolean(),
  problem: text(300).nullable().default(null),
  fingerprint: text(64).nullable().default(null),
  /** The serial of the list of nodes that the forwarder uses. */
  serial: count.nullable().default(null),
  /** Requests that it refused because of the sender's role. */
  refusals: list(
    z.object({ node: text(128), role: text(16), method: text(16), path: text(200), count }),
    16,
  ).default([]),
});

export type IdentityFact = z.infer<typeof identityFact>;
