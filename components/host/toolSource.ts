/** Selects a tool's archive for a machine type. */

import { type Facts } from "./facts";
import { programOf, settingOf } from "./pinnedPrograms";
import { type PrepareSpec, type Tool, type ToolSource } from "./spec";

/** Returns the settings' name for a machine type, or undefined for one that no vendor supports. */
function machineOf(arch: string): keyof Tool["sources"] | undefined {
  if (arch === "x86_64" || arch === "amd64") return "x86_64";
  return arch === "aarch64" || arch === "arm64" ? "aarch64" : undefined;
}

export function sourceFor(arch: string, sources: Tool["sources"]): ToolSource | undefined {
  const machine = machineOf(arch);
  return machine && sources[machine];
}

/** Returns why a tool is not available for a host, or undefined if all are. Such a host is not changed at all. */
export function whyNoTool(spec: PrepareSpec, { arch }: Pick<Facts, "arch">): string | undefined {
  if (spec.state === "absent" || spec.manager === "launchd") return undefined;
  const tool = spec.tools.find(({ sources, wheel }) => !wheel && !sourceFor(arch, sources));
  if (!tool) return undefined;
  const machine = machineOf(arch);
  if (machine === undefined) return `there is no ${tool.name} for its machine type, ${arch}`;
  const program = programOf(tool.name);
  const key = program ? `${settingOf(program)}.sha256` : `the checksum of ${tool.name}`;
  const advice = program ? `; to set it: npx fleet pin ${program}@${tool.version}` : "";
  return `${key}.${machine} is not set, and this host is ${arch}: it cannot get ${tool.name} ${tool.version}${advice}`;
}
