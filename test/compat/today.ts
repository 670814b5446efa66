/** Judges a release's script that ran on today's code. */

import { readFileSync } from "node:fs";
import { type RunResult } from "../../lab/fleet/run";
import { titleOf, unexcused } from "./exceptions";
import { faultsOf } from "./faults";
import { outputFile, type Project, type Script } from "./releases";

/** @param others faults that its output does not show @throws Error with the script and what it printed */
export function expectAsReleased(
  project: Project,
  script: Script,
  ran: RunResult,
  others: readonly string[] = [],
): void {
  const released = script.keeps ? readFileSync(outputFile(project, script), "utf8") : "";
  const faults = unexcused(titleOf(project, script), [
    ...faultsOf(script, ran, released),
    ...others,
  ]);
  if (faults.length === 0) return;
  const printed = [ran.stdout, ran.stderr].map((text) => text.slice(-3000));
  throw new Error([...faults, "", script.run, "", ...printed].join("\n"));
}
