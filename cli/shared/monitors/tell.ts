/** Sends an alert to the monitors, for what only a command can see. */

import { ALERTMANAGER_PORT } from "../../../components/features/monitoring/prometheus";
import { withMonitor } from "../../../components/features/monitoring/request";
import { readSettings } from "../../../components/fleet/settings/fleetSettings";
import { withSsh } from "../../../components/host/sshConnector";
import { clean } from "../../../components/shared/untrusted";
import { readStackFiles } from "../stack/files";
import { findMonitors } from "./find";

export interface CommandAlert {
  readonly name: string;
  readonly severity: string;
  readonly summary: string;
  /** How long it fires unless it is sent again. */
  readonly milliseconds: number;
}

/**
 * Raises or ends an alert on every monitor.
 * @param found the alert's description; null ends the alert
 * @returns why a monitor could not be told, a line each; none where the stack has no monitors
 */
export async function tellMonitors(
  stack: string,
  { name, severity, summary, milliseconds }: CommandAlert,
  found: string | null,
): Promise<string[]> {
  const { values, unopened } = readStackFiles(stack);
  if (unopened) return [unopened.error.message];
  const { settings } = readSettings({
    names: [...values.keys()],
    get: (name) => values.get(name),
  });
  const { monitoring } = settings;
  const fleet = monitoring && findMonitors({ stack });
  if (!fleet) return [];
  const now = new Date();
  const alert = {
    labels: { alertname: name, severity },
    annotations: {
      summary,
      ...(found === null ? {} : { description: found }),
      runbook_url: `${monitoring.runbook}#${name.toLowerCase()}`,
    },
    // Without a start, one that ends has that of the alert before.
    ...(found === null ? {} : { startsAt: now.toISOString() }),
    endsAt: new Date(now.getTime() + (found === null ? 0 : milliseconds)).toISOString(),
  };
  const request = { port: ALERTMANAGER_PORT, method: "POST", path: "/api/v2/alerts" } as const;
  const told = fleet.monitors.map((monitor) =>
    withSsh((connector) =>
      withMonitor(connector, monitor, (ask) => ask({ ...request, body: [alert] })),
    ).then(
      () => [],
      (error: Error) => [`${monitor.name}: ${clean(error.message)}`],
    ),
  );
  return (await Promise.all(told)).flat();
}
