/** What a release left behind, as one archive: `project/` with the stack's state, and a folder for each host. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { runChecked } from "../../lab/fleet/run";
import { type Project } from "./releases";

export interface Part {
  readonly name: string;
  readonly root: string;
  /** Relative to the root; a folder's contents are listed too. */
  readonly paths: readonly string[];
}

/** Hosts have nearly the same files, and gzip's window is too small to notice. */
const COMPRESSION = { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 9 };

const archiveOf = (project: Project): string => join(project.recorded, "stored.tar.br");

export async function store(project: Project, parts: readonly Part[]): Promise<void> {
  await withTar(async (tar) => {
    for (const { name, root, paths } of parts) {
      const options = ["--numeric-owner", "--no-recursion", `--transform=s,^,${name}/,S`];
      await runChecked("tar", ["tar", "-rf", tar, "-C", root, ...options, "-T", "-"], {
        input: paths.join("\n"),
      });
    }
    writeFileSync(
      archiveOf(project),
      brotliCompressSync(readFileSync(tar), { params: COMPRESSION }),
    );
  });
}

/** Unpacks one part; as root, with its owners. */
export async function restore(project: Project, name: string, root: string): Promise<void> {
  await withTar(async (tar) => {
    writeFileSync(tar, brotliDecompressSync(readFileSync(archiveOf(project))));
    await runChecked("tar", [
      "tar",
      "-xpf",
      tar,
      "-C",
      root,
      "--numeric-owner",
      "--strip-components=1",
      name,
    ]);
  });
}

async function withTar(use: (file: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "compat-tar-"));
  await use(join(folder, "stored.tar")).finally(() => rmSync(folder, { recursive: true }));
}

/** Runs `find` in a folder. @param without patterns of paths that are left out with their contents */
export async function find(
  root: string,
  without: readonly string[],
  ...tests: string[]
): Promise<string[]> {
  const prune = without.flatMap((pattern) => ["-path", pattern, "-prune", "-o"]);
  const found = await runChecked(
    "find",
    ["find", ".", "-xdev", ...prune, ...tests, "-printf", "%P\\n"],
    { cwd: root },
  );
  return found.split("\n").filter(Boolean).sort();
}
