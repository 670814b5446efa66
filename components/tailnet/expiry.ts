/** Finds the fleet's devices whose node key expires. After that the host is disconnected until it logs in again. Pure. */

import { groupBy } from "../fleet/report/groupBy";
import { hostList } from "../fleet/report/hostList";
import { type Facts } from "../host/facts";
import { type Credential } from "../renewals/notice";
import { type Device } from "./api";

const SHOWN_HOSTS = 5;

/**
 * Returns the node keys that expire, with one entry for the hosts of each day.
 * @param hosts the hosts' facts by name
 */
export function expiringNodeKeys(
  hosts: ReadonlyMap<string, Facts | undefined>,
  devices: readonly Device[],
): Credential[] {
  const ends = new Map(
    devices.flatMap(({ id, nodeId, expires, keyExpiryDisabled }) =>
      keyExpiryDisabled === false ? [id, nodeId].map((one) => [one, expires] as const) : [],
    ),
  );
  const expiring = [...hosts].flatMap(([host, facts]) => {
    const end = ends.get(facts?.tailnet?.nodeId ?? "");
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
