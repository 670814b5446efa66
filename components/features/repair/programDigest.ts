/**
 * A pass of `fleet repair` must not run a Pulumi program that no person has confirmed. This computes the digest by
 * which it notices a change: of the manifests, the main file, and what that imports by relative paths.
 * Example: A colleague edits a file that index.ts imports. The digest changes, and passes refuse until an `up`.
 * Rules: components/features/repair/README.md
 */

import { readFileSync, statSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { parse } from "yaml";
import { withoutSecrets } from "../../../hosts/removeSecrets";
import { sha256, shortDigest } from "../../host/digest";

/** The names of three of the inputs. */
export const PROGRAM = "the program";
export const INVENTORY = "the inventory";
export const SECRET_SETTINGS = "the secrets";

/** Returns undefined for a file that cannot be read. Whoever needs its content reports that. */
export function textIfReadable(file: string): string | undefined {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return undefined;
  }
}

/** Returns the digest of a stack file or an inventory, whatever its line ends. */
export const fileDigest = (text: string): string => shortDigest(text.replaceAll("\r\n", "\n"));

/** Leaves the inventory's secrets out, because the state has this digest. Those in use count among `SECRET_SETTINGS`. */
export const inventoryDigest = (text: string): string => fileDigest(withoutSecrets(text));

const PROJECT_FILES = ["Pulumi.yaml", "Pulumi.yml"];
const MANIFESTS = [
  "package.json",
  "package-lock.json",
  "pnpm-lock.yaml",
  "yarn.lock",
  "tsconfig.json",
];
const EXTENSIONS = [".ts", ".js", ".cjs", ".mjs", ".cts", ".mts", ".json"];
const IMPORT = /\b(?:require|import|from)\s*\(?\s*["'`](\.\.?(?:\/[^"'`]*)?)["'`]/g;

const isFile = (path: string): boolean => {
  try {
    return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
  } catch {
    // A part of the path is a file.
    return false;
  }
};

/** Every file that an import may mean, because Node and TypeScript prefer different ones. */
function filesFor(path: string): string[] {
  const stems = [...new Set([path, path.replace(/\.[cm]?js$/, ""), join(path, "index")])];
  return [path, ...stems.flatMap((stem) => EXTENSIONS.map((end) => stem + end))].filter(isFile);
}

/** `main` of a project file or a package.json, as a path. */
function mainOf(file: string): string[] {
  const { main } = Object(parse(textIfReadable(file) ?? "", { logLevel: "silent" })) as {
    main?: unknown;
  };
  return typeof main === "string" ? [resolve(dirname(file), main)] : [];
}

/** Returns the files of these modules, and of all that they import. Each module is resolved once. */
function filesImportedBy(entries: readonly string[]): Set<string> {
  const modules = new Set(entries);
  const files = new Set<string>();
  // The loop also visits what it adds.
  for (const module of modules)
    for (const file of filesFor(module)) {
      files.add(file);
      for (const [, path = ""] of (textIfReadable(file) ?? "").matchAll(IMPORT))
        modules.add(resolve(dirname(file), path));
    }
  return files;
}

/** Returns the files of the user's program, with those that name its packages. @param root folder of Pulumi.yaml */
export function programFiles(root: string): string[] {
  const projectFiles = PROJECT_FILES.map((name) => join(root, name));
  const [main = root] = projectFiles.flatMap(mainOf);
  const files = filesImportedBy([main, ...mainOf(join(main, "package.json"))]);
  const manifests = [root, main].flatMap((folder) => MANIFESTS.map((name) => join(folder, name)));
  return [...new Set([...files, ...projectFiles, ...manifests])].filter(isFile);
}

export function programDigest(root: string): string {
  return shortDigest(
    Object.fromEntries(programFiles(root).map((file) => [relative(root, file), textDigest(file)])),
  );
}

/** Git may change the line ends of a checkout. */
function textDigest(file: string): string {
  return sha256((textIfReadable(file) ?? "").replaceAll("\r\n", "\n"));
}
