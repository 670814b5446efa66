/**
 * State of the last finished run at Cloudflare, from the stack's outputs. It saves requests, keeps names in their
 * Access application, and lists what to clean up. A run also works without it.
 */

export interface TunnelState {
  readonly accountId: string;
  readonly zoneId: string;
  /** By key: `node:<name>` or `entry`. */
  readonly tunnels: Readonly<Record<string, RememberedTunnel>>;
  /** null without Access. */
  readonly access: {
    readonly groups: Groups;
    /** Generations of valid service tokens. */
    readonly tokens: readonly number[];
  } | null;
}

export interface RememberedTunnel {
  readonly id: string;
  readonly record: string | null;
  readonly hostname: string;
  readonly port: number;
  /** Requests that its rules allow; missing in outputs of older versions. */
  readonly paths?: "p2p" | "all";
  /** Keyed digest of its secret, once no connector with another secret can be connected. */
  readonly secret?: string;
}

export const ENTRY_KEY = "entry";

export function nodeKey(node: string): string {
  return `node:${node}`;
}

/** The node of a key; undefined for the entry's. */
export function nodeOfKey(key: string): string | undefined {
  return key.startsWith("node:") ? key.slice("node:".length) : undefined;
}

/** Number of an application → its names. */
export type Groups = Readonly<Record<string, readonly string[]>>;
