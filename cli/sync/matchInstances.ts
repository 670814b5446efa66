/** Matches hosts of the inventory with machines of a provider's list. Pure. */

import { type CheckedInventory, type Host } from "../../hosts/checkedInventory";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";
import { addressInName, type Instance } from "../../hosts/providers/instance";
import { isAt } from "./movedTo";

export interface MatchedInstances {
  readonly matched: ReadonlyMap<Host, Instance>;
  /** Hosts with an ID that is not in the list. */
  readonly missing: readonly Host[];
  /** Hosts in use that have no ID, and whose address is not in the list. */
  readonly unknown: readonly Host[];
  /** Machines that match no host. */
  readonly unclaimed: readonly Instance[];
}

/** Matches by instance ID, which may only be in the name (`vast-4711003`), and hosts without one by their address. */
export function matchInstances(
  provider: ProviderName,
  { hosts }: Pick<CheckedInventory, "hosts">,
  instances: readonly Instance[],
): MatchedInstances {
  const { idKey } = PROVIDERS[provider];
  const byId = new Map([
    ...instances.flatMap((instance) =>
      instance.name ? [[instance.name.toLowerCase(), instance] as const] : [],
    ),
    ...instances.map((instance) => [instance.id.toLowerCase(), instance] as const),
  ]);
  const own = [...hosts.values()].filter(
    (host) => host.provider === provider || recordedId(host, idKey) !== undefined,
  );
  // A Lambda machine without an address has no name, so it may be any host that is named after one.
  const hasAllNames = instances.every(({ name, state }) => name !== undefined || state === "gone");
  const matched = new Map<Host, Instance>();
  const missing: Host[] = [];
  const nameless: Host[] = [];
  const unknown: Host[] = [];
  for (const host of own) {
    const recorded = recordedId(host, idKey);
    const id = recorded ?? host.name.slice(provider.length + 1);
    const instance = byId.get(id.toLowerCase());
    if (instance) matched.set(host, instance);
    else if (isIdOf(provider, id, recorded !== undefined, hasAllNames)) missing.push(host);
    else nameless.push(host);
  }
  const claimed = new Set(matched.values());
  for (const host of nameless) {
    const found = instances.filter(
      (instance) =>
        !claimed.has(instance) && instance.endpoints.some((endpoint) => isAt(host, endpoint)),
    );
    if (found.length !== 1 || !found[0]) {
      if (host.status.kind === "active") unknown.push(host);
      continue;
    }
    matched.set(host, found[0]);
    claimed.add(found[0]);
  }
  return {
    matched,
    missing,
    unknown,
    unclaimed: instances.filter((instance) => !claimed.has(instance)),
  };
}

function recordedId(host: Host, idKey: string | null): string | undefined {
  return idKey === null ? undefined : host.instanceIds[idKey];
}

/**
 * Returns whether an ID proves that its machine no longer exists if the list lacks it. A machine's name does not,
 * because somebody may have changed it. An ID that is only part of the host's name counts if the provider has no key
 * for IDs, and its form is unambiguous.
 */
function isIdOf(
  provider: ProviderName,
  id: string,
  isRecorded: boolean,
  hasAllNames: boolean,
): boolean {
  const { idKey, idPattern, isNamedAfterAddress } = PROVIDERS[provider];
  if (isNamedAfterAddress && addressInName(id) !== null) return hasAllNames;
  if (idPattern === null) return isRecorded;
  return idPattern.test(id) && (isRecorded || idKey === null);
}
