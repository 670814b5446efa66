/** Chooses and runs the Pulumi executable for a stack. */

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { projectRoot } from "../../../components/shared/projectRoot";
import {
  findPulumiCli,
  withoutLabFolders,
} from "../../../components/shared/pulumiFiles/executables";
import { UsageError } from "../terminal/usageError";

export interface PulumiCommand {
  readonly command: string;
  readonly env: NodeJS.ProcessEnv;
}

/** Matches the backend of a lab's own stack. */
const LAB_BACKEND = /^file:\/\/\/run\/fleet-lab\/[a-z0-9]+\/state\/?$/;

/**
 * Returns the Pulumi CLI on PATH, unless FLEET_PULUMI names another executable. The lab's launcher, which can start the
 * embedded engine, is used only if PULUMI_ENGINE is set, or for a lab's own stack.
 * @throws UsageError if there is no CLI
 */
export function choosePulumi(env: NodeJS.ProcessEnv = process.env): PulumiCommand {
  if (env["FLEET_PULUMI"]) return { command: env["FLEET_PULUMI"], env };
  if (env["PULUMI_ENGINE"] || LAB_BACKEND.test(env["PULUMI_BACKEND_URL"] ?? ""))
    return { command: join(projectRoot(), "lab", "bin", "pulumi"), env };
  const searchPath = env["PATH"] ?? "";
  const command = findPulumiCli(searchPath);
  if (command === undefined)
    throw new UsageError(
      "there is no Pulumi CLI on PATH",
      "install it (https://www.pulumi.com/docs/install/), or set FLEET_PULUMI to its path",
    );
  return { command, env: { ...env, PATH: withoutLabFolders(searchPath) } };
}

/**
 * Runs a Pulumi command and returns its output.
 * @param failure text in front of Pulumi's error
 * @param deadline milliseconds
 * @throws UsageError
 */
export function runPulumi(
  args: readonly string[],
  stack: string | undefined,
  failure: string,
  deadline?: number,
): string {
  const words = [...args, ...(stack === undefined ? [] : ["--stack", stack])];
  const { command, env } = choosePulumi();
  const result = spawnSync(command, words, {
    encoding: "utf8",
    env,
    maxBuffer: 256 * 1024 * 1024,
    timeout: deadline,
    killSignal: "SIGKILL",
  });
  if (deadline && (result.error as NodeJS.ErrnoException | undefined)?.code === "ETIMEDOUT")
    throw new UsageError(`${failure}: no answer within ${deadline / 1000} s`);
  if (result.error) throw new UsageError(`cannot run ${command}: ${result.error.message}`);
  if (result.status !== 0) throw new UsageError(`${failure}: ${whyOf(result.stderr)}`);
  return result.stdout;
}

export function parsePulumi(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new UsageError("Pulumi's answer is not JSON");
  }
}

/** Extracts the error from stderr, where the launcher also prints which engine runs. */
function whyOf(stderr: string): string {
  const lines = stderr.split("\n").filter((line) => !line.startsWith("engine: "));
  return lines
    .join("\n")
    .trim()
    .replace(/^error: /, "");
}
