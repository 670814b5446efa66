/** The package as users install it: packed by npm, and unpacked beside its dependencies. */

import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { run, type RunResult } from "../../lab/fleet/run";

const root = join(__dirname, "..", "..");
/** Prints a command's output, which it keeps in the file `$0`. The command runs only if that file is missing. */
const ONCE = '[ -e "$0" ] || { "$@" > "$0.new"; mv "$0.new" "$0"; }; cat "$0"';

/**
 * Installs the package into a folder. Dependencies are linked from this checkout, because downloading them takes minutes;
 * development dependencies are left out, so that an undeclared dependency causes an error.
 * @param source folder that npm packs. @default this checkout
 * @returns paths of the files in the package
 */
export function installPackage(folder: string, source = root): string[] {
  const modules = join(folder, "node_modules");
  const target = join(modules, "p2p-fleet");
  mkdirSync(target, { recursive: true });
  const { archive, files } = packInto(folder, source);
  command("tar", ["-xzf", archive, "-C", target, "--strip-components=1"], folder);
  rmSync(archive);
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8")) as {
    packages: Record<string, { dev?: boolean; devOptional?: boolean }>;
  };
  for (const [path, { dev, devOptional }] of Object.entries(packages)) {
    if (dev || devOptional || !/^node_modules\/(@[^/]+\/)?[^/]+$/.test(path)) continue;
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    symlinkSync(join(root, path), join(folder, path));
  }
  return files;
}

/** Packs the package into a folder, and returns the tarball's path and the paths in it. */
export function packInto(folder: string, source = root): { archive: string; files: string[] } {
  // Packing compiles every program, so the tests of one run share this checkout's tarball.
  const shared = source === root ? process.env["FLEET_TEST_RUN_FOLDER"] : undefined;
  const npm = ["npm", "pack", source, "--json", "--prefer-offline", "--pack-destination"];
  const pack = shared
    ? ["sh", "-ec", ONCE, join(shared, "pack"), ...npm, shared]
    : [...npm, folder];
  // Packing rebuilds dist/, so two tests must not do it at once. Only Linux, which has flock, runs several such tests.
  const [program = "", ...words] = process.platform === "linux" ? ["flock", root, ...pack] : pack;
  const packed = command(program, words, root);
  // npm prints the output of the `prepare` script before the JSON.
  const [{ filename, files }] = JSON.parse(packed.slice(packed.indexOf("[\n"))) as [
    { filename: string; files: { path: string }[] },
  ];
  if (shared) copyFileSync(join(shared, filename), join(folder, filename));
  return { archive: join(folder, filename), files: files.map(({ path }) => path) };
}

/** Runs a command of the installed package in the user's folder. */
export function installed(
  folder: string,
  bin: "bin/fleet.js" | "lab/bin/pulumi",
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<RunResult> {
  const argv = [process.execPath, join(folder, "node_modules", "p2p-fleet", bin), ...args];
  return run(argv, { cwd: folder, env: { ...process.env, NO_COLOR: "1", ...env } });
}

function command(name: string, args: readonly string[], cwd: string): string {
  const { status, stdout, stderr } = spawnSync(name, args, {
    cwd,
    encoding: "utf8",
    maxBuffer: 64 * 1024 * 1024,
  });
  if (status !== 0) throw new Error(`${name} ${args.join(" ")}: ${stderr}`);
  return stdout;
}
