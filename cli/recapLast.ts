/** Runs the Pulumi program without its list of outputs, and returns the recap to be printed last. */

import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { recapVariable } from "../components/fleet/report/recapFile";
import { type Recap } from "../components/fleet/report/report";
import { renderText, type RetryWith } from "../components/fleet/report/text";
import { tableWidth } from "./terminal";

const DEBUG = /^(--debug(=true)?|-[a-z]*d[a-z]*)$/;

export interface ProgramRun {
  readonly code: number;
  /** Text to print last; empty if the program did not finish. */
  readonly recap: string;
}

/**
 * @param args `up` or `preview`, with arguments
 * @param retry commands for the recap's advice
 * @param run starts Pulumi with these arguments and additional environment variables
 */
export async function recapLast(
  args: readonly string[],
  retry: RetryWith,
  run: (args: readonly string[], environment: Record<string, string>) => Promise<number>,
): Promise<ProgramRun> {
  const [kind = "up", ...others] = args;
  // The SDK sends four debug messages for each resource, which Pulumi drops without --debug.
  const skipDebug = { FLEET_SKIP_SDK_DEBUG: others.some((word) => DEBUG.test(word)) ? "" : "1" };
  // If Pulumi asks for confirmation, the preview's recap is printed above the question.
  const { code, recap } = await recapOf(isAsked(args) ? "up" : "both", (environment) =>
    run([kind, "--suppress-outputs", ...others], { ...environment, ...skipDebug }),
  );
  return { code, recap: recap === null ? "" : renderText(recap, tableWidth(), retry) };
}

/**
 * Runs a command that runs the program, and reads the program's recap.
 * @returns null for `recap` if the program did not finish
 */
export async function recapOf(
  of: "preview" | "up" | "both",
  run: (environment: Record<string, string>) => Promise<number>,
): Promise<{ readonly code: number; readonly recap: Recap | null }> {
  const folder = mkdtempSync(join(tmpdir(), "fleet-run-"));
  const file = join(folder, "recap.json");
  const kinds = of === "both" ? (["preview", "up"] as const) : [of];
  try {
    const code = await run(Object.fromEntries(kinds.map((kind) => [recapVariable(kind), file])));
    const recap = existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Recap) : null;
    return { code, recap };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function isAsked([kind, ...args]: readonly string[]): boolean {
  const isAnswered = args.some((arg) =>
    /^(-y|-f|--yes|--skip-preview|--non-interactive)$/.test(arg),
  );
  return kind === "up" && process.stdin.isTTY && process.stdout.isTTY && !isAnswered;
}
