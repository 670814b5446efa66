/** Nodes that joined the mesh by themselves and are not in the inventory. Pure. */

import { type CheckedInventory } from "../../../hosts/checkedInventory";
import { type ProviderName, PROVIDERS } from "../../../hosts/providers";
import { addressInName } from "../../../hosts/providers/instance";
import { factsOf } from "../../fleet/conditions/commandDecision";
import { type Facts } from "../../host/facts";
import { type ProbeResult } from "../../host/probe/types";
import { newEntry, type ProviderKeys } from "./newEntry";

export interface UnmanagedNode {
  readonly node: string;
  /** Its inventory entry, to be added below `hosts`. */
  readonly entry: string;
}

/** Node names that are safe to paste. */
const NODE = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
/** Matches values that need no quotes. Others get them, because YAML reads some words as other types. */
const PLAIN =
  /^(true|false|\d{1,15}|\d+(?:\.\d+){3}|(?!(?:y|n|yes|no|on|off|null)$)[A-Za-z/][\w./-]*)$/i;

/** @param seen facts by host @returns sorted by name */
export function unmanagedNodes(
  seen: ReadonlyMap<string, Pick<Facts, "unmanaged"> | undefined>,
  fleet: Pick<CheckedInventory, "hosts" | "names">,
  providerKeys?: ProviderKeys,
): UnmanagedNode[] {
  const found = new Map<string, string | null>();
  for (const { name, address } of [...seen.values()].flatMap((facts) => facts?.unmanaged ?? []))
    if (NODE.test(name) && !fleet.names.includes(name))
      found.set(name, address ?? found.get(name) ?? null);
  return [...found]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([node, address]) => ({ node, entry: entryOf(node, address, fleet, providerKeys) }));
}

/**
 * Finds the unmanaged nodes in the results of a probe.
 * @param fleet undefined if the inventory cannot be used
 */
export function unmanagedIn(
  probes: ReadonlyMap<string, ProbeResult>,
  fleet: CheckedInventory | undefined,
  providerKeys?: ProviderKeys,
): { readonly unmanaged: readonly UnmanagedNode[] } {
  const seen = new Map([...probes].map(([name, probe]) => [name, factsOf(probe)]));
  return { unmanaged: fleet ? unmanagedNodes(seen, fleet, providerKeys) : [] };
}

/** Returns a sentence about an unmanaged node, with what to do. */
export function describeUnmanaged({ node, entry }: UnmanagedNode): string {
  const provider = providerOf(node);
  const sync = provider ? `, or run fleet sync ${provider} --write --enable` : "";
  return `${node} is unmanaged: it joined by itself. Add it to the inventory below hosts${sync}, then run fleet trust ${node}: ${entry}`;
}

function providerOf(node: string): ProviderName | undefined {
  return (Object.keys(PROVIDERS) as ProviderName[]).find((one) => node.startsWith(`${one}-`));
}

function entryOf(
  node: string,
  address: string | null,
  fleet: Pick<CheckedInventory, "hosts">,
  providerKeys?: ProviderKeys,
): string {
  const provider = providerOf(node);
  const id = node.slice((provider?.length ?? 0) + 1);
  const inName = provider && PROVIDERS[provider].isNamedAfterAddress ? addressInName(id) : null;
  const host = inName ?? address ?? "ADDRESS";
  const values = provider
    ? newEntry(
        provider,
        fleet,
        { id, endpoints: [{ host, port: null }], user: undefined },
        true,
        providerKeys,
      )
    : { ssh_host: host, status: "ready", p2p_enabled: "true" };
  const pairs = Object.entries(values).map(
    ([key, value]) => `${key}: ${PLAIN.test(value) ? value : JSON.stringify(value)}`,
  );
  return `${node}: { ${pairs.join(", ")} }`;
}
