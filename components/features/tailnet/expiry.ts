/** Finds out when the hosts' node keys expire. After that a host is disconnected until it logs in again. Pure. */

import { type Facts } from "../../host/facts";
import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { type ExpiringCredential } from "../credentials/renewals/notice";
import { type Device } from "./api";

const SHOWN_HOSTS = 5;

type FactsByHost = ReadonlyMap<string, Facts | undefined>;

/** Has the tailnet address of each host, by which its device is found if no probe has asked its Tailscale. */
type Addresses = ReadonlyMap<string, string | undefined>;

/** Returns the time at which a host's key expires, null if it never does, or undefined if that cannot be read. */
export function nodeKeyExpiry(
  facts: Facts | undefined,
  address: string | undefined,
  devices: readonly Device[],
): string | null | undefined {
  const reported = facts?.tailnet;
  const isLoggedIn = Boolean(reported?.addresses?.length);
  const device =
    devices.find(({ id, nodeId }) => reported?.nodeId && [id, nodeId].includes(reported.nodeId)) ??
    (isLoggedIn ? undefined : devices.find(({ addresses }) => addresses.includes(address ?? "")));
  if (device?.keyExpiryDisabled) return null;
  return device?.expires ?? (isLoggedIn ? reported?.keyExpiry : undefined);
}

/** Returns the node keys that expire, with one entry for the hosts of each day. */
export function expiringNodeKeys(
  hosts: FactsByHost,
  devices: readonly Device[],
  addresses: Addresses = new Map(),
): ExpiringCredential[] {
  const expiring = [...hosts].flatMap(([host, facts]) => {
    const end = nodeKeyExpiry(facts, addresses.get(host), devices);
    return end ? [{ host, end }] : [];
  });
  return groupBy(
    expiring,
    ({ end }) => end.slice(0, 10),
    ([{ end }], members) => {
      const names = members.map(({ host }) => host);
      const remedy = "turn key expiry off in Tailscale's admin console (Machines)";
      return { name: `the tailnet's node key of ${hostList(names, SHOWN_HOSTS)}`, end, remedy };
    },
  );
}
