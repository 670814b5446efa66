/** Starts the fleet of a `monitoringLab`, and tells when its monitors have nothing to report. */

import { until } from "../../lab/fleet/until";
import { type LabFleet } from "./labFleet";
import { MONITORS, queryOn } from "./monitoringLab";
import { preferLab } from "./preferLab";
import { type Receiver } from "./receiver";

export const [FIRST, SECOND] = MONITORS;
export const PSUTIL = /No module named 'psutil'/;

export const asOver = (title: string): string => title.replace(/^\d+ ×/, "OK:");

/** These alerts say that daemons have not started yet. */
const NOT_STARTED = "QuorumLost|QuorumMarginZero|NoLeader|DaemonNotRunning";

export async function firingAlerts(fleet: LabFleet, monitor: string): Promise<string[]> {
  const found = await queryOn(fleet, monitor, 'ALERTS{alertstate="firing"}');
  return found.map(({ metric }) => metric["alertname"] ?? "").sort();
}

export async function isQuiet(fleet: LabFleet, monitor: string): Promise<boolean> {
  const always = monitor === FIRST ? "Watchdog" : "StandBy,Watchdog";
  return (await firingAlerts(fleet, monitor)).join() === always;
}

export function hasReportedEveryEnd(receiver: Receiver): boolean {
  return ["/slack", "/discord"].every((path) => {
    const last = new Map(receiver.told(path).map(({ title }) => [asOver(title), title]));
    return [...last].every(([over, title]) => title === over);
  });
}

/**
 * Runs the first `up`. It starts the monitors before the daemons, so on a busy machine they rightly report a lost
 * quorum. This waits until such alerts are over, and then empties the receiver. Any other alert fails the test.
 */
export async function startMonitored(
  fleet: LabFleet,
  receiver: Receiver,
  hosts: readonly string[],
): Promise<void> {
  preferLab(fleet.lab.id);
  await fleet.stopQuickly(hosts);
  await fleet.mustUp();
  // Pending alerts count too, because they may still fire.
  const started = `p2p:quorum_margin > 0 unless on () ALERTS{alertname=~"${NOT_STARTED}"}`;
  for (const monitor of MONITORS) {
    const hasSettled = async () => (await queryOn(fleet, monitor, started)).length > 0;
    expect([monitor, await until(hasSettled, 300_000, 2_000)]).toEqual([monitor, true]);
  }
  // Alertmanager reports an end within a minute, unless the other monitor has taken over.
  await until(() => hasReportedEveryEnd(receiver), 90_000, 500);
  const told = receiver.messages.splice(0).filter(({ path }) => path !== "/watchdog");
  expect(told.filter(({ title }) => !new RegExp(NOT_STARTED).test(title))).toEqual([]);
}
