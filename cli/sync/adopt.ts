/** Makes inventory entries for devices that joined the tailnet by themselves. Pure. */

import { newEntry, type ProviderKeys } from "../../components/features/rentals/newEntry";
import { type CheckedInventory } from "../../hosts/checkedInventory";
import { isTailnetIPv4 } from "../../hosts/fields";
import { deviceName } from "../../hosts/plan/deviceName";
import { type FleetId, inFleet } from "../../hosts/plan/fleetId";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";
import { type SeenDevice } from "../shared/providerLists/tailnetDevices";
import { type HostEntry } from "./newHosts";

/**
 * Returns a disabled entry for each connected device, which has the device's name and is reached over the tailnet.
 * @param unclaimed devices with the fleet's tags that no host has
 */
export function adoptDevices(
  unclaimed: readonly SeenDevice[],
  fleet: Pick<CheckedInventory, "hosts" | "names">,
  fleetId?: FleetId,
  providerKeys?: ProviderKeys,
): Map<string, HostEntry> {
  const taken = new Set(fleet.names.map((name) => deviceName(name)));
  const added = new Map<string, HostEntry>();
  for (const { hostname, addresses, isConnected } of unclaimed) {
    const name = deviceName(hostname).replace(new RegExp(`^${inFleet("", fleetId)}`), "");
    const address = addresses.find(isTailnetIPv4);
    if (!isConnected || address === undefined || name === "" || taken.has(name)) continue;
    taken.add(name);
    added.set(name, entryOf(name, address, fleet, providerKeys));
  }
  return added;
}

function entryOf(
  name: string,
  address: string,
  fleet: Pick<CheckedInventory, "hosts">,
  providerKeys?: ProviderKeys,
): HostEntry {
  const providers = Object.keys(PROVIDERS) as ProviderName[];
  const provider = providers.find((one) => name.startsWith(`${one}-`));
  if (provider === undefined) return { ssh_host: address, status: "ready", p2p_enabled: "false" };
  const instance = { id: name.slice(provider.length + 1), state: "up", word: "" } as const;
  const endpoints = [{ host: address, port: null }];
  return newEntry(
    provider,
    fleet,
    { ...instance, endpoints, user: undefined },
    false,
    providerKeys,
  );
}
