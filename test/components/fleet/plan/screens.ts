/** Renders a simulated preview as the terminal and the pull request show it. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderPreview } from "../../../../cli/ci/markdown";
import { recapVariable } from "../../../../components/fleet/common/recapFile";
import { renderRun } from "../../../../components/fleet/plan/outlook";
import { type RunRecap } from "../../../../components/fleet/report/commits";
import { type SimulatedStack } from "../../../simulation/stack";

/** Makes a run, and returns what the program writes for the `fleet` command. */
export async function recapOf(
  stack: SimulatedStack,
  verb: "up" | "preview",
  variables: Record<string, string> = {},
): Promise<RunRecap> {
  const folder = mkdtempSync(join(tmpdir(), "plan-"));
  const file = join(folder, "recap.json");
  try {
    await stack[verb]({ ...variables, [recapVariable(verb)]: file });
    return JSON.parse(readFileSync(file, "utf8")) as RunRecap;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Returns the terminal's text, and the open part of the comment without its hidden lines. */
export function screensOf(recap: RunRecap): { terminal: string; comment: string } {
  const whole = renderPreview("preview", { stack: "prod", code: 0, recap, output: "" });
  return {
    terminal: renderRun({ ...recap, version: "X" }, 96),
    comment: whole.replace(/\n<details>[^]*/, "").replace(/^<!--.*\n/gm, ""),
  };
}
