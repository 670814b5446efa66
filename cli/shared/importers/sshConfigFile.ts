/** Parses an ssh_config and the files that it includes. */

import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { quote } from "../../../hosts/finding";
import { readForeignText } from "../inventory/inventoryFile";
import { isFolder } from "./isFolder";
import { parseOption, type SshOption } from "./sshOptions";

export interface ConfigSection {
  /** The `Host` or `Match` line; undefined at the top of a file. */
  readonly header?: SshOption;
  /** An included file is a list of sections, which apply only if this section does. */
  readonly entries: (SshOption | ConfigSection[])[];
}

/** ssh itself nests includes at most this deep. */
const MAX_DEPTH = 16;

/**
 * Splits a text into its sections.
 * @param ignored gets the includes that do not exist
 * @throws Error naming the first invalid line
 */
export function parseSshConfig(text: string, ignored: Set<string>, depth = 0): ConfigSection[] {
  let section: ConfigSection = { entries: [] };
  const sections = [section];
  for (const [index, line] of text.split("\n").entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const option = parseOption(line);
    if (option === undefined) {
      // The arguments may have a password.
      const start = quote(line.trim().replace(/[\s=].+/, " …"));
      throw new Error(`line ${index + 1} is no option of an ssh_config: ${start}`);
    }
    if (option.keyword === "host" || option.keyword === "match") {
      section = { header: option, entries: [] };
      sections.push(section);
    } else if (option.keyword === "include") {
      for (const pattern of option.words)
        section.entries.push(...readIncluded(pattern, ignored, depth + 1));
    } else section.entries.push(option);
  }
  return sections;
}

class IncludeError extends Error {}

function readIncluded(pattern: string, ignored: Set<string>, depth: number): ConfigSection[][] {
  const path = pattern
    .replace(/^(~|%d)(?=\/)/, () => homedir())
    .replace(/\$\{(\w+)\}/g, (whole, name: string) => process.env[name] ?? whole);
  // A relative path starts at ~/.ssh, wherever the including file is.
  const files = filesMatching(resolve(homedir(), ".ssh", path));
  if (files.length === 0) ignored.add(`include ${pattern} (no such file)`);
  return files.map((file) => {
    if (depth > MAX_DEPTH) throw new IncludeError(`${file} includes itself, or is nested too deep`);
    const text = readForeignText(file);
    try {
      return parseSshConfig(text, ignored, depth);
    } catch (error) {
      if (error instanceof IncludeError) throw error;
      throw new IncludeError(`${file}: ${(error as Error).message}`);
    }
  });
}

/** Expands `*`, `?` and `[a-z]` in an absolute path like glob(3): sorted, and without hidden files. */
function filesMatching(pattern: string): string[] {
  let paths = ["/"];
  for (const part of pattern.split("/").filter(Boolean)) {
    if (!/[*?]|\[.+\]/.test(part)) {
      paths = paths.map((path) => join(path, part)).filter((path) => existsSync(path));
      continue;
    }
    const source = part.replace(/\[(!?)([\w-]+)\]|\W/g, (whole, not?: string, set?: string) => {
      if (set !== undefined) return `[${not ? "^" : ""}${set}]`;
      return whole === "*" ? ".*" : whole === "?" ? "." : `\\${whole}`;
    });
    const expression = new RegExp(`^${part.startsWith(".") ? "" : "(?!\\.)"}${source}$`);
    paths = paths.filter(isFolder).flatMap((path) =>
      readdirSync(path)
        .filter((name) => expression.test(name))
        .map((name) => join(path, name)),
    );
  }
  return paths.filter((path) => existsSync(path) && !isFolder(path)).sort();
}
