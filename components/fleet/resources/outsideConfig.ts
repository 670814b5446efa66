/** Refuses a run whose settings Pulumi ignores in part. The run would undo whatever these settings have set up. */

import { getStack, RunError } from "@pulumi/pulumi";
import { formatFinding } from "../../../hosts/finding";
import { outsideConfigOf } from "../settings/outsideConfig";

/**
 * @param folder the folder that has Pulumi.yaml
 * @throws RunError with every such setting of the current stack
 */
export function refuseOutsideConfig(folder: string): void {
  const lines = outsideConfigOf(folder, getStack()).map(
    (finding) => `${formatFinding(finding)}; ${finding.hint}`,
  );
  if (lines.length > 0) throw new RunError([...lines, "Nothing was changed."].join("\n"));
}
