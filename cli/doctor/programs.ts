/** Checks the programs on the operator's machine: the Pulumi CLI, its plugins, and the project's packages. */

import { existsSync, readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";
import * as z from "zod";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { parseJson } from "../../components/shared/json";
import { projectRoot } from "../../components/shared/projectRoot";
import { findExecutable } from "../../components/shared/pulumiFiles/executables";
import { parseYaml } from "../../components/shared/pulumiFiles/projectFile";
import { compareVersions } from "../../components/shared/version";
import { dependencies } from "../../package.json";
import { pulumiHome } from "../shared/stack/login";
import { choosePulumi, type PulumiCommand } from "../shared/stack/pulumi";
import { type Check, failed, ok, reasonOf, warning } from "./check";
import { pulumiCall } from "./pulumiCall";

const versionIn = (text: string): string => /\d+(\.\d+)+/.exec(text)?.[0] ?? "";
const INSTALL = "https://www.pulumi.com/docs/install/";

/** Returns whether this is the lab's launcher, which brings its own language host and plugins. */
const isLab = ({ command }: PulumiCommand): boolean =>
  command === join(projectRoot(), "lab", "bin", "pulumi");

/** Checks the Pulumi CLI, and returns it too if it runs. */
export async function checkPulumi(
  env: NodeJS.ProcessEnv,
): Promise<{ check: Check; pulumi?: PulumiCommand }> {
  const own = join(projectRoot(), "Pulumi.yaml");
  const oldest = versionIn(
    String(parseYaml(own, readFileSync(own, "utf8"))["requiredPulumiVersion"]),
  );
  const install = `install the Pulumi CLI ${oldest} or newer: ${INSTALL}`;
  try {
    const pulumi = choosePulumi(env);
    const version = versionIn(await pulumiCall(pulumi)("version"));
    if (isLab(pulumi)) return { check: ok("pulumi", `${version}, the lab's`), pulumi };
    if (compareVersions(version, oldest) < 0)
      return { check: failed("pulumi", `${version || "its version"} is too old`, install), pulumi };
    if (!findPlugin("pulumi-language-nodejs", pulumi))
      return { check: failed("pulumi", "pulumi-language-nodejs is missing", install), pulumi };
    return { check: ok("pulumi", `${version} at ${pulumi.command}`), pulumi };
  } catch (error) {
    return { check: failed("pulumi", reasonOf(error), install) };
  }
}

/** Finds a plugin where the CLI looks for it: on PATH and beside itself. */
function findPlugin(name: string, { command, env }: PulumiCommand): string | undefined {
  const file = command.includes("/") ? command : findExecutable(command, env["PATH"]);
  return (
    findExecutable(name, env["PATH"]) ?? findExecutable(name, file && dirname(realpathSync(file)))
  );
}

/** Checks the plugins of all installed provider packages, because the CLI downloads unused ones too. */
export function checkPlugins(
  pulumi: PulumiCommand,
  settings: FleetSettings | undefined,
  projectFile?: string,
): Check {
  if (isLab(pulumi)) return ok("plugins", "the lab's stand-ins");
  const ours = (["command", "tailscale", "cloudflare"] as const).map((name) => ({
    name,
    version: dependencies[`@pulumi/${name}`],
  }));
  const unused = [
    settings?.tailnet ? [] : ["tailscale"],
    settings?.cloudflare ? [] : ["cloudflare"],
  ].flat();
  const others = projectFile === undefined ? [] : pluginsOfPackages(dirname(projectFile));
  const plugins = [...ours, ...others].map(({ name, version }) => {
    const folder = join(pulumiHome(pulumi.env), "plugins", `resource-${name}-v${version}`);
    // The marker of an interrupted download lies beside the folder.
    const isInstalled = existsSync(folder) && !existsSync(`${folder}.partial`);
    const ambient = findExecutable(`pulumi-resource-${name}`, pulumi.env["PATH"]);
    const label = ambient ? `${name} at ${ambient}` : `${name} ${version}`;
    return { name, label, isMissing: !isInstalled && !ambient };
  });
  const labelsOf = (some: typeof plugins): string[] => [...new Set(some.map(({ label }) => label))];
  const missing = plugins.filter(({ isMissing }) => isMissing);
  if (missing.length === 0) return ok("plugins", labelsOf(plugins).join(", "));
  const list = labelsOf(missing).join(", ");
  const fix = labelsOf(missing)
    .map((label) => `pulumi plugin install resource ${label}`)
    .join(" && ");
  if (!/^(1|true)$/i.test(pulumi.env["PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION"] ?? ""))
    return warning("plugins", `not installed; the first run downloads: ${list}`, fix);
  return missing.every(({ name }) => unused.includes(name))
    ? warning("plugins", `not installed, and not used by this stack: ${list}`, fix)
    : failed("plugins", `not installed, and downloads are disabled: ${list}`, fix);
}

const manifestSchema = z.object({
  version: z.string().optional(),
  dependencies: z.record(z.string(), z.string()).default({}),
  pulumi: z
    .object({ resource: z.boolean(), name: z.string(), version: z.string() })
    .partial()
    .optional(),
});

/** Returns the plugins of the provider packages that the project itself depends on. */
function pluginsOfPackages(root: string): { name: string; version: string }[] {
  const manifestIn = (folder: string) => {
    const file = join(folder, "package.json");
    return manifestSchema.safeParse(existsSync(file) && parseJson(readFileSync(file, "utf8"))).data;
  };
  return Object.keys(manifestIn(root)?.dependencies ?? {}).flatMap((dependency) => {
    const { pulumi, version = "" } = manifestIn(join(root, "node_modules", dependency)) ?? {};
    if (!pulumi?.resource) return [];
    const name = pulumi.name ?? basename(dependency);
    return [{ name, version: (pulumi.version ?? version).replace(/^v/, "") }];
  });
}

/** Checks that the project's own folder has the SDK, because Pulumi's language host loads it from there. */
export function checkPackages(projectFile: string): Check {
  try {
    createRequire(projectFile).resolve("@pulumi/pulumi");
    return ok("packages", "installed");
  } catch {
    return failed("packages", "the project does not find @pulumi/pulumi", "npm install");
  }
}
