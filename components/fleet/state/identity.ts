/** Defines what a stack remembers about identities, in its output `identity`. Nothing in it is secret. */

import * as z from "zod";
import { byName, number, type Stored, text, texts, trueOrAbsent } from "./fields";

const nodeEntry = z.object({
  number,
  port: number,
  /**
   * Is set for voters, relays, the leader and self-managed nodes, whose paths are probed all the time. Those of other
   * nodes are probed only after a failure.
   */
  watch: trueOrAbsent,
  methods: texts.optional(),
  /** Name and tag of the device in the tailnet; forwarders find it by them. */
  device: text.optional(),
  deviceTag: text.optional(),
  tailscale: text.optional(),
  cloudflare: text.optional(),
  /** The address has no port if that is the forwarders' own. */
  direct: text.optional(),
  /** Nodes over which this one is reached, preferred first. */
  relay: texts.optional(),
  /** The fingerprint of the node's certificate. */
  fingerprint: text.optional(),
  /** While the root is replaced, this has the fingerprint of the node's certificate under the other root. */
  fingerprints: texts.optional(),
  keyGeneration: number.optional(),
  role: z.enum(["voter", "worker"]).optional(),
  /** Only earlier releases have stored this. In the mode `both`, it means that the node has used its certificate. */
  tlsOnly: trueOrAbsent,
});
export type NodeEntry = Stored<typeof nodeEntry>;

export const identityState = z.object({
  /** Only releases up to 0.13.0 have stored `both`, while their forwarders also accepted the shared secret. */
  mode: z.enum(["both", "required"]),
  /** Fingerprints of the trusted roots; the first one issues. */
  roots: texts,
  serial: number,
  /** The digest of the list of nodes without its serial. */
  digest: text,
  /** The list's entries. A host that a later run leaves alone keeps its entry. */
  nodes: byName(nodeEntry),
  /** The list's `guests`, for the fleet's other stacks, which pass it on unread. */
  guests: z.custom<object>().optional(),
});
export type IdentityState = Stored<typeof identityState>;
