/** Prepares the copy of the inventory that each host's daemon reads (`p2p:inventoryCopy`). */

import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  type Pair,
  parseDocument,
  Scalar,
  visit,
  type YAMLMap,
} from "yaml";
import { type FleetPlan } from "./plan/types";
import { PRICE_KEY } from "./price";
import { SCOPE_KEY } from "./providers";
import { removeSecrets } from "./removeSecrets";

const SSH_KEYS = ["ssh_host", "ssh_port", "ssh_user", "ssh_key", "ssh_host_key", "ssh_jump"];

/** With these keys, the daemon would bypass its forwarder and dial other nodes' ports, which are closed. */
const TAILNET_KEYS = ["tailscale_ip", "tailscale_ipv6"];

const LEADER_KEY = "preferred_leader";
const MERGE = "<<";
/** The daemon passes this to cloudflared when it logs in to a host behind Cloudflare Access. */
const SERVICE_TOKEN_KEY = "cloudflare_service_token_secret";

/** `fleet sync` records these keys, and only the machine that runs Pulumi needs them. */
const SYNC_KEYS: readonly string[] = [PRICE_KEY, SCOPE_KEY];

export interface CopyOptions {
  readonly copy: "whole" | "without-ssh" | "none";
  /** Whether nodes reach each other through the path forwarders. */
  readonly isForwarded: boolean;
  /** Whether the forwarders also carry the daemon's rsync calls. */
  readonly hasTransfers: boolean;
  /** The service tokens stay, unlike all other secrets. @default false */
  readonly keepsServiceTokens?: boolean;
}

type Plan = Pick<FleetPlan, "hosts" | "coordinator" | "failover">;

/**
 * Returns the daemon's copy of the inventory, with comments and order kept, but no secrets; null if it gets no file.
 * @param text a valid inventory
 */
export function inventoryCopy(text: string, plan: Plan, options: CopyOptions): string | null {
  if (options.copy === "none") return null;
  const document = parseDocument(text, { merge: true });
  const isEdited = setPreferredLeader(document, plan.coordinator) || plan.failover !== undefined;
  if (plan.failover) promote(document, plan.failover.to);
  const hadSyncKeys = SYNC_KEYS.some((key) => text.includes(key)) && removeSyncKeys(document);
  const hadSecrets = removeSecrets(
    document,
    options.keepsServiceTokens ? SERVICE_TOKEN_KEY : undefined,
  );
  if (options.copy === "whole" && !isEdited && !hadSyncKeys && !hadSecrets) return text;
  if (options.copy === "without-ssh")
    removeKeys(document, options.isForwarded ? [...SSH_KEYS, ...TAILNET_KEYS] : SSH_KEYS);
  if (options.hasTransfers) addAddresses(document, plan);
  return document.toString({ lineWidth: 0 });
}

/**
 * Writes the leader into `preferred_leader`. The daemon named there makes itself leader, so it must be the one that is
 * started as the coordinator.
 * @returns whether the document was changed
 */
function setPreferredLeader(document: Document, leader: string | null): boolean {
  if (leader === null) return document.delete(LEADER_KEY);
  if (document.get(LEADER_KEY) === leader) return false;
  document.set(LEADER_KEY, quoted(leader));
  return true;
}

/**
 * Makes the new leader the coordinator and the collector of Elo ratings after a failover, as an operator would by hand.
 */
function promote(document: Document, leader: string): void {
  const body = hostBodies(document).find(([name]) => name === leader)?.[1];
  // Other hosts would inherit the role through an anchor.
  if (body && !body.anchor) body.set("role", new Scalar("coordinator"));
  const elo = document.get("elo_sync");
  if (isMap(elo) && elo.has("coordinator")) elo.set("coordinator", quoted(leader));
}

/** Removes the keys from every mapping, because a host may inherit them through an anchor or a merge. */
function removeKeys(document: Document, keys: readonly string[]): void {
  visit(document, {
    Map: (_, map) => {
      for (const key of keys) map.delete(key);
    },
  });
}

/**
 * Removes the keys of `fleet sync`: the daemon does not read them, and a new value should change no host. A value with
 * an anchor stays for its aliases.
 * @returns whether the document was changed
 */
function removeSyncKeys(document: Document): boolean {
  let isChanged = false;
  visit(document, {
    Pair: (_, pair) => {
      if (!SYNC_KEYS.includes(keyOf(pair)) || (isNode(pair.value) && pair.value.anchor))
        return undefined;
      isChanged = true;
      return visit.REMOVE;
    },
  });
  return isChanged;
}

/**
 * Adds the keys from which the daemon builds its rsync calls. It omits `ssh_host`, because the daemon would use that to
 * log in to other nodes and restart them.
 */
function addAddresses(document: Document, plan: Plan): void {
  for (const [name, body] of hostBodies(document)) {
    const host = plan.hosts.get(name);
    if (host?.action === "deploy") {
      body.set("tailscale_ip", host.loopback);
      body.set("ssh_user", quoted(host.connection.user));
      body.set("ringrift_path", quoted(host.aiServicePath));
    } else if (body.items.some((item) => keyOf(item) === MERGE)) {
      // This host is not deployed, but it would inherit another node's address through its YAML merge key.
      body.set("tailscale_ip", null);
    }
  }
}

/**
 * Returns each host's name with its editable YAML mapping. An entry that is only an alias (`*a`) is first rewritten as
 * `<<: *a`, so that editing it does not change the original.
 */
export function hostBodies(document: Document): [string, YAMLMap][] {
  return entriesOf(document, document.get("hosts", true)).flatMap((entry): [string, YAMLMap][] => {
    if (isAlias(entry.value)) entry.value = document.createNode(new Map([[MERGE, entry.value]]));
    return isMap(entry.value) ? [[keyOf(entry), entry.value]] : [];
  });
}

/** Returns the entries of a mapping, with those that it merges from others. */
function entriesOf(document: Document, node: unknown): Pair[] {
  if (isAlias(node)) return entriesOf(document, node.resolve(document));
  if (isSeq(node)) return node.items.flatMap((item) => entriesOf(document, item));
  if (!isMap(node)) return [];
  return node.items.flatMap((entry) =>
    keyOf(entry) === MERGE ? entriesOf(document, entry.value) : [entry],
  );
}

function keyOf({ key }: Pair): string {
  if (!isScalar(key)) return "";
  return typeof key.value === "symbol" ? MERGE : (key.source ?? String(key.value));
}

/** Puts a text in quotes, because the daemon reads YAML 1.1, in which a plain `no` or `1_000` is not text. */
function quoted(text: string): Scalar {
  return Object.assign(new Scalar(text), { type: Scalar.QUOTE_DOUBLE });
}
