/** Warns of settings that Pulumi ignores. The run goes on, as it did in versions that did not notice them. */

import { getStack, log } from "@pulumi/pulumi";
import { formatFinding } from "../../../hosts/finding";
import { outsideConfigOf } from "../settings/outsideConfig";

/**
 * Logs a warning for each such setting of the current stack.
 * @param folder the folder that has Pulumi.yaml
 */
export function warnOfOutsideConfig(folder: string): void {
  for (const finding of outsideConfigOf(folder, getStack()))
    void log.warn(`${formatFinding(finding)}; ${finding.hint}`);
}
