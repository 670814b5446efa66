/** Chooses the Python files and shell scripts to check. */

import { execFileSync } from "node:child_process";
import { existsSync, lstatSync, readFileSync } from "node:fs";
import { dirname, extname, join } from "node:path";

export type Language = "python" | "shell";

const EXTENSIONS: Readonly<Record<string, Language>> = {
  ".py": "python",
  ".sh": "shell",
  ".bash": "shell",
};

/** Files that predate the checks. The list only gets shorter. */
export function exemptFiles(): string[] {
  return readFileSync(join(__dirname, "exempt.txt"), "utf8").split("\n").filter(Boolean);
}

/** Detects the language by the file's extension, or else by its shebang. */
export function languageOf(path: string): Language | undefined {
  const known = EXTENSIONS[extname(path)];
  if (known) return known;
  // Such a file is data, as are the scripts that earlier releases have left on hosts.
  if (extname(path) === ".txt") return undefined;
  const shebang = /^#!.*/.exec(readFileSync(path, "latin1"))?.[0] ?? "";
  if (/[/ ]python[\d.]*(\s|$)/.test(shebang)) return "python";
  return /[/ ](ba|da|k)?sh(\s|$)/.test(shebang) ? "shell" : undefined;
}

/** @returns paths relative to `root`, including files that are not committed yet */
export function filesToCheck(root: string): Record<Language, string[]> {
  const list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const paths = execFileSync("git", list, { cwd: root, encoding: "utf8" }).split("\0");
  const exempt = new Set(exemptFiles());
  const found: Record<Language, string[]> = { python: [], shell: [] };
  for (const path of new Set(paths)) {
    if (exempt.has(path)) continue;
    if (!lstatSync(join(root, path), { throwIfNoEntry: false })?.isFile()) continue;
    const language = languageOf(join(root, path));
    if (language) found[language].push(path);
  }
  return found;
}

/**
 * Groups Python files by the folder that their imports start from. Each group is a program of its
 * own, and module names repeat across programs.
 */
export function byImportRoot(root: string, files: readonly string[]): Map<string, string[]> {
  const groups = new Map<string, string[]>();
  for (const file of files) {
    let folder = dirname(file);
    while (folder !== "." && existsSync(join(root, folder, "__init__.py")))
      folder = dirname(folder);
    groups.set(folder, [...(groups.get(folder) ?? []), file]);
  }
  return groups;
}
