/** Refuses a run if Pulumi ignores or changes a part of its settings. The hosts would get what nobody has written. */

import { getStack, RunError } from "@pulumi/pulumi";
import { formatFinding } from "../../../hosts/finding";
import { fileMistakesOf } from "../settings/fileMistakes";

/**
 * @param folder the folder that has Pulumi.yaml
 * @throws RunError with every such setting of the current stack
 */
export function refuseFileMistakes(folder: string): void {
  const lines = fileMistakesOf(folder, getStack()).map(
    (finding) => `${formatFinding(finding)}; ${finding.hint}`,
  );
  if (lines.length > 0) throw new RunError([...lines, "Nothing was changed."].join("\n"));
}
