import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { build, cacheDirectory, keyed, script } from "./cache";
import { ensureGo } from "./goToolchain";
import { type Progress } from "./progress";

/** Programs of a Go module of the project, built once per machine. */
export interface GoBuild {
  /** Name in the cache and in messages. */
  readonly name: string;
  /** File name of the build script in lab/scripts/. */
  readonly script: string;
  /** Folder of the module, or of a package in it, below lab/. */
  readonly module: string;
}

export function moduleFolder(module: string): string {
  return join(projectRoot(), "lab", module);
}

/**
 * The version of a module that go.mod pins: v1.102.2.
 * @throws Error if it pins none
 */
export function pinnedVersion(goMod: string, module: string): string {
  const pins = goMod.split("\n").map((line) =>
    line
      .trim()
      .split(/\s+/)
      .filter((word) => word !== "require"),
  );
  const version = pins.find(([name]) => name === module)?.[1];
  if (version === undefined) throw new Error(`go.mod: no version of ${module}`);
  return version;
}

// The sources that the build depends on: the module's pins and its own files, without tests.
function sources(folder: string): string[] {
  const names = readdirSync(folder).filter(
    (name) => /\.go$|^go\.(mod|sum)$/.test(name) && !name.endsWith("_test.go"),
  );
  const texts = names.map((name) => `${name}\n${readFileSync(join(folder, name), "utf8")}`);
  return names.includes("go.mod") ? texts : [...texts, ...sources(dirname(folder))];
}

/** Directory of the programs in the cache, whether built or not. */
export function goBuildFolder({ name, script: file, module }: GoBuild): string {
  const shared = readFileSync(script("lab-go-build.sh"), "utf8");
  const texts = [...sources(moduleFolder(module)), shared];
  return join(cacheDirectory(process.env), keyed(name, file, texts, [process.arch]));
}

/**
 * Builds the programs if they are missing.
 * @param args of the script, after its directory, the Go command and the module
 */
export async function ensureGoBuild(
  what: GoBuild,
  args: () => readonly string[],
  progress: Progress,
  signal?: AbortSignal,
): Promise<string> {
  const target = goBuildFolder(what);
  if (existsSync(target)) return target;
  mkdirSync(cacheDirectory(process.env), { recursive: true });
  const go = await ensureGo(progress, signal);
  const argv = [script(what.script), target, go, moduleFolder(what.module), ...args()];
  await build(what.name, target, argv, progress, signal);
  return target;
}
