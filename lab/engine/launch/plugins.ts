import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { findExecutable } from "../../../components/shared/pulumiFiles/executables";

/** A provider plugin that the program requires. */
export interface NeededPlugin {
  name: string;
  version: string;
}

/** The folders that decide where plugins are found. */
export interface PluginFolders {
  environment: NodeJS.ProcessEnv;
  /** The folder that the command runs in: the program's, or one below it. */
  folder: string;
  /** Folder of our own `pulumi` and stand-in providers. */
  ownFolder: string;
}

interface PackageManifest {
  version?: string;
  pulumi?: { resource?: boolean; name?: string; version?: string };
}

/** The @pulumi packages among the program's dependencies that need a plugin. */
export function neededPlugins(folder: string): NeededPlugin[] {
  const manifest = findUp(folder, "package.json");
  if (!manifest) return [];
  const { dependencies = {} } = readJson(manifest) as { dependencies?: Record<string, string> };
  const names = Object.keys(dependencies).filter(
    (name) => name.startsWith("@pulumi/") && name !== "@pulumi/pulumi" && name !== "@pulumi/policy",
  );
  return names.flatMap((name) => {
    const file = findUp(path.dirname(manifest), path.join("node_modules", name, "package.json"));
    const own = file ? (readJson(file) as PackageManifest) : {};
    if (file && !own.pulumi?.resource) return [];
    const plugin = own.pulumi?.name ?? name.slice("@pulumi/".length);
    return [
      { name: plugin, version: own.pulumi?.version ?? own.version ?? dependencies[name] ?? "" },
    ];
  });
}

/** Whether the real CLI finds an official plugin, in its plugin folder or on PATH. */
export function isInstalled(
  { name, version }: NeededPlugin,
  { environment, ownFolder }: PluginFolders,
): boolean {
  const home = environment["PULUMI_HOME"] ?? path.join(os.homedir(), ".pulumi");
  const folder = `resource-${name}-v${version.replace(/^[v^~]*/, "")}`;
  if (fs.existsSync(path.join(home, "plugins", folder))) return true;
  const others = foldersOf(environment).filter((item) => !isWithin(ownFolder, item));
  return findExecutable(`pulumi-resource-${name}`, others.join(path.delimiter)) !== undefined;
}

/**
 * PATH for the real CLI, which prefers a plugin on PATH to one in its plugin folder. Our own folder is therefore
 * replaced by folders with one provider each, for providers that have no official plugin installed.
 */
export function pathForRealCli(places: PluginFolders): string {
  const { environment, folder, ownFolder } = places;
  // A program that installs this package gets the providers as its dependencies.
  const official = [...neededPlugins(folder), ...neededPlugins(ownFolder)]
    .filter((plugin) => isInstalled(plugin, places))
    .map(({ name }) => name);
  const alone = path.join(ownFolder, "alone");
  const standIns = fs.readdirSync(alone).filter((name) => !official.includes(name));
  return foldersOf(environment)
    .flatMap((item) =>
      isWithin(ownFolder, item) ? standIns.map((name) => path.join(alone, name)) : [item],
    )
    .join(path.delimiter);
}

function foldersOf(environment: NodeJS.ProcessEnv): string[] {
  return (environment["PATH"] ?? "").split(path.delimiter);
}

function isWithin(folder: string, item: string): boolean {
  return `${path.resolve(item)}${path.sep}`.startsWith(`${path.resolve(folder)}${path.sep}`);
}

function findUp(folder: string, name: string): string | undefined {
  for (let at = path.resolve(folder); ; at = path.dirname(at)) {
    const file = path.join(at, name);
    if (fs.existsSync(file)) return file;
    if (at === path.dirname(at)) return undefined;
  }
}

function readJson(file: string): unknown {
  return JSON.parse(fs.readFileSync(file, "utf8"));
}
