/** Sends the result of a scheduled preview to the monitors as an alert, because exporters cannot see changes at an API. */

import { ALERTMANAGER_PORT } from "../../components/monitoring/prometheus";
import { clean } from "../../components/untrusted";
import { readSettings } from "../../components/fleet/settings/fleetSettings";
import { readStackFiles } from "../stack/files";
import { findMonitors } from "./find";
import { withMonitor } from "../../components/monitoring/request";

/** Previews run daily; the alert must not end because one is late. */
const LASTS_MS = 30 * 3_600_000;

/**
 * @param found what `up` would change, in a few words; null: nothing
 * @returns why a monitor could not be told, a line each; none where the stack has no monitors
 */
export async function tellOfPreview(stack: string, found: string | null): Promise<string[]> {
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
    labels: { alertname: "PreviewDrift", severity: "info" },
    annotations: {
      summary: "the scheduled preview finds changes",
      ...(found === null ? {} : { description: found }),
      runbook_url: `${monitoring.runbook}#previewdrift`,
    },
    // Without a start, one that ends has that of the alert before.
    ...(found === null ? {} : { startsAt: now.toISOString() }),
    endsAt: new Date(now.getTime() + (found === null ? 0 : LASTS_MS)).toISOString(),
  };
  const request = { port: ALERTMANAGER_PORT, method: "POST", path: "/api/v2/alerts" } as const;
  const told = fleet.monitors.map((monitor) =>
    withMonitor(monitor, (ask) => ask({ ...request, body: [alert] })).then(
      () => [],
      (error: Error) => [`${monitor.name}: ${clean(error.message)}`],
    ),
  );
  return (await Promise.all(told)).flat();
}
