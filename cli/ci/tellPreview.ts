/** Sends the result of a scheduled preview to the monitors as an alert, because exporters cannot see changes at an API. */

import { tellMonitors } from "../shared/monitors/tell";

const PREVIEW_DRIFT = {
  name: "PreviewDrift",
  severity: "info",
  summary: "the scheduled preview finds changes",
  // Previews run daily; the alert must not end because one is late.
  milliseconds: 30 * 3_600_000,
};

/**
 * Raises or ends the alert about a scheduled preview.
 * @param found what `up` would change, in a few words; null if nothing
 * @returns why a monitor could not be told, a line each; none where the stack has no monitors
 */
export function tellOfPreview(stack: string, found: string | null): Promise<string[]> {
  return tellMonitors(stack, PREVIEW_DRIFT, found);
}
