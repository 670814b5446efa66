/** Linters for GitHub workflows, installed from package registries once per machine. */

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { cacheDirectory } from "../../lab/fleet/cache";
import { ensureGo } from "../../lab/fleet/goToolchain";
import { silent } from "../../lab/fleet/progress";
import { runChecked } from "../../lab/fleet/run";
import { compilerFlags } from "../lab/goFlags";

const ACTIONLINT = "1.7.12";
const ZIZMOR = "1.34.0";

const LINTERS = {
  actionlint: {
    folder: `actionlint-${ACTIONLINT}`,
    program: "actionlint",
    install: async (GOBIN: string): Promise<void> => {
      const module = `github.com/rhysd/actionlint/cmd/actionlint@v${ACTIONLINT}`;
      const env = { ...process.env, GOBIN, GOFLAGS: "-trimpath", CGO_ENABLED: "0" };
      const quick = [...compilerFlags(), "-ldflags=-s -w"];
      await runChecked("actionlint", [await ensureGo(silent), "install", ...quick, module], {
        env,
      });
    },
  },
  zizmor: {
    folder: `zizmor-${ZIZMOR}`,
    program: "bin/zizmor",
    install: async (folder: string): Promise<void> => {
      // The wheel contains a single binary, which does not need Python at run time.
      await runChecked("venv", ["python3", "-m", "venv", folder]);
      const install = ["install", "--quiet", "--disable-pip-version-check", `zizmor==${ZIZMOR}`];
      await runChecked("zizmor", [join(folder, "bin", "python"), "-m", "pip", ...install]);
    },
  },
} as const;

export type LinterName = keyof typeof LINTERS;

const pathOf = (name: LinterName): string =>
  join(cacheDirectory(process.env), LINTERS[name].folder, LINTERS[name].program);

/**
 * Installs a linter if it is missing, which takes minutes. Runs in a separate process, because tests need the result
 * synchronously while they are declared.
 * @returns null if it cannot be installed, for example without access to a registry
 */
export function findLinter(name: LinterName): string | null {
  const path = pathOf(name);
  if (existsSync(path)) return path;
  const transpile = join(__dirname, "..", "..", "bin", "runtime", "transpile.js");
  spawnSync(process.execPath, ["--require", transpile, __filename, name], { stdio: "ignore" });
  return existsSync(path) ? path : null;
}

/** A cache folder is renamed into place once it is complete. */
async function install(name: LinterName): Promise<void> {
  const cache = cacheDirectory(process.env);
  const folder = join(cache, LINTERS[name].folder);
  mkdirSync(cache, { recursive: true });
  const unfinished = mkdtempSync(`${folder}.`);
  try {
    await LINTERS[name].install(unfinished);
    renameSync(unfinished, folder);
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
}

if (require.main === module) void install(process.argv[2] as LinterName);
