/**
 * Warnings about the fleet's devices whose node key expires soon. After that the host is disconnected until it logs in
 * again. Pure.
 */

import { type Facts } from "../host/facts";
import { type Device } from "./api";

const DAY_MS = 86_400_000;
/** Days before the expiry from which there is a warning. */
const NOTICE_DAYS = 14;

/**
 * @param hosts the hosts' facts by name
 */
export function expiryWarnings(
  hosts: ReadonlyMap<string, Facts | undefined>,
  devices: readonly Device[],
  now: Date,
): string[] {
  const latest = now.getTime() + NOTICE_DAYS * DAY_MS;
  const ends = new Map(
    devices.flatMap(({ id, nodeId, expires, keyExpiryDisabled }) => {
      const end = keyExpiryDisabled === false ? Date.parse(expires ?? "") : NaN;
      return end <= latest ? [id, nodeId].map((one) => [one, end] as const) : [];
    }),
  );
  const lapsing = [...hosts].flatMap(([host, facts]) => {
    const end = ends.get(facts?.tailnet?.nodeId ?? "");
    return end === undefined ? [] : [`${host} (${new Date(end).toISOString().slice(0, 10)})`];
  });
  if (lapsing.length === 0) return [];
  return [
    `tailnet: the node key of ${lapsing.join(", ")} expires, and the host is then out of the tailnet until an up joins it again: turn key expiry off for it in the admin console (Machines)`,
  ];
}
