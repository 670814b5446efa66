/** Reads a project's package.json, finds its package manager, and installs the packages that its program lacks. */

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { UsageError } from "../shared/terminal/usageError";

export interface Manifest {
  readonly name?: string;
  readonly type?: string;
  readonly packageManager?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

export type Manager = "npm" | "pnpm";

export const PACKAGE = "p2p-fleet";
export const SDK = "@pulumi/pulumi";

export function readManifest(folder: string): Manifest | undefined {
  const file = join(folder, "package.json");
  if (!existsSync(file)) return undefined;
  try {
    return JSON.parse(readFileSync(file, "utf8")) as Manifest;
  } catch (error) {
    throw new UsageError(
      `${file}: ${(error as Error).message}`,
      "correct it first: npm cannot read it",
    );
  }
}

export function specOf(manifest: Manifest | undefined, name: string): string | undefined {
  return manifest?.dependencies?.[name] ?? manifest?.devDependencies?.[name];
}

/** Returns the version of the SDK that the package loads. A project that names the same one has a single copy. */
export function sdkVersionOf(root: string): string {
  const load = createRequire(join(root, "package.json"));
  return (load(`${SDK}/package.json`) as { version: string }).version;
}

/**
 * Chooses the package manager by the project's lock file, or else takes the one that installed or started this command.
 */
export function managerOf(folder: string, root: string, env = process.env): Manager {
  if (existsSync(join(folder, "pnpm-lock.yaml"))) return "pnpm";
  if (existsSync(join(folder, "package-lock.json"))) return "npm";
  const named = readManifest(folder)?.packageManager ?? env["npm_config_user_agent"] ?? "";
  return named.startsWith("pnpm") || root.includes("/.pnpm/") ? "pnpm" : "npm";
}

/** Returns the command that adds packages to package.json. */
export function addCommand(manager: Manager, specs: readonly string[]): string[] {
  return [manager, manager === "pnpm" ? "add" : "install", "--save-exact", ...specs];
}

/**
 * Returns whether a program in the folder finds the package. NODE_PATH does not count: only pnpm's own commands set it.
 */
export function isInstalled(folder: string, name: string): boolean {
  for (let at = folder; ; at = dirname(at)) {
    if (existsSync(join(at, "node_modules", name, "package.json"))) return true;
    if (at === dirname(at)) return false;
  }
}

/** Runs the package manager with its output on standard error. @returns false if it fails */
export function install([command = "", ...args]: readonly string[], folder: string): boolean {
  process.stderr.write(
    `fleet: Pulumi needs its SDK in the project: ${command} ${args.join(" ")}\n`,
  );
  return spawnSync(command, args, { cwd: folder, stdio: ["ignore", 2, 2] }).status === 0;
}
