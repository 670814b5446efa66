import * as fs from "node:fs";
import * as path from "node:path";
import { findExecutable, findPulumiCli } from "../../../components/shared/pulumiFiles/executables";
import { isInstalled, neededPlugins, type PluginFolders } from "./plugins";

/** The engine that runs a command line, and why. */
export interface Choice {
  engine: "pulumi" | "embedded";
  reason: string;
  /** Path of the real CLI, if chosen. */
  executable?: string;
}

export interface LaunchContext extends PluginFolders {
  /** The version that an executable prints; undefined if it fails or times out. */
  versionOf(executable: string): Promise<string | undefined>;
}

/**
 * Reads `PULUMI_ENGINE`. `auto` (the default) takes the real CLI if it works and every plugin that the program needs is
 * installed.
 * @throws Error for any other value
 */
export async function chooseEngine(around: LaunchContext): Promise<Choice> {
  const setting = around.environment["PULUMI_ENGINE"] || "auto";
  if (setting === "embedded") return { engine: "embedded", reason: "PULUMI_ENGINE=embedded" };
  if (setting !== "pulumi" && setting !== "auto") {
    throw new Error(`PULUMI_ENGINE: expected auto, pulumi or embedded, got "${setting}"`);
  }
  const executable = findPulumiCli(around.environment["PATH"] ?? "");
  if (setting === "pulumi") {
    if (!executable)
      throw new Error(
        "there is no Pulumi CLI on PATH (PULUMI_ENGINE=pulumi); https://www.pulumi.com/docs/install/ has it",
      );
    return { engine: "pulumi", reason: "PULUMI_ENGINE=pulumi", executable };
  }
  if (!executable) return { engine: "embedded", reason: "there is no Pulumi CLI on PATH" };
  const missing = neededPlugins(around.folder).find((plugin) => !isInstalled(plugin, around));
  if (missing) {
    return {
      engine: "embedded",
      reason: `the plugin ${missing.name} ${missing.version} is not installed`,
    };
  }
  if (!hasLanguageHost(executable, around)) {
    return { engine: "embedded", reason: "pulumi-language-nodejs is not installed" };
  }
  const version = await around.versionOf(executable);
  if (!version) return { engine: "embedded", reason: `${executable} did not answer within 20 s` };
  return { engine: "pulumi", reason: `${executable} ${version} has every plugin`, executable };
}

function hasLanguageHost(executable: string, { environment }: LaunchContext): boolean {
  const beside = path.dirname(fs.realpathSync(executable));
  const search = `${beside}${path.delimiter}${environment["PATH"] ?? ""}`;
  return findExecutable("pulumi-language-nodejs", search) !== undefined;
}
