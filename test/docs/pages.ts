/** Reads the manual's pages: their code fences, headings, links, and the paths that they name. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

export const ROOT = join(__dirname, "..", "..");

/** The folders of docs/, in a reader's order. */
export const PARTS = ["start", "operate", "network", "security", "troubleshoot", "reference"];

export const read = (file: string): string => readFileSync(join(ROOT, file), "utf8");

/** Also those in subfolders; sorted, with paths from the repository's root. */
export const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(ending))
    .map((name) => `${folder}/${name}`)
    .sort();

interface Parsed {
  /** The page without its code blocks. */
  readonly prose: string;
  readonly fenceMistakes: readonly string[];
}

/** Every fence has to be three backticks: a longer one hides the blocks that follow, up to its own end. */
export function parsePage(markdown: string): Parsed {
  const prose: string[] = [];
  const fenceMistakes: string[] = [];
  let openedAt: number | undefined;
  for (const [index, line] of markdown.split("\n").entries()) {
    const [, fence, language] = /^ *(`{3,}|~{3,})(.*)$/.exec(line) ?? [];
    if (fence === undefined) {
      if (openedAt === undefined) prose.push(line);
      continue;
    }
    if (fence !== "```") fenceMistakes.push(`line ${index + 1}: the fence is ${fence}`);
    if (openedAt === undefined) openedAt = index + 1;
    else if (language === "") openedAt = undefined;
    else fenceMistakes.push(`line ${index + 1}: the block of line ${openedAt} is still open`);
  }
  if (openedAt !== undefined) fenceMistakes.push(`line ${openedAt}: the block is never closed`);
  return { prose: prose.join("\n"), fenceMistakes };
}

/** As GitHub derives them from headings. */
function anchorsOf(markdown: string): string[] {
  return [...parsePage(markdown).prose.matchAll(/^#+ (.*)$/gm)].map(([, title = ""]) =>
    title
      .toLowerCase()
      .replace(/[^\w -]/g, "")
      .replaceAll(" ", "-"),
  );
}

/** @param target a path from the repository's root, with or without `#anchor` */
export function leadsSomewhere(target: string): boolean {
  const [file = "", anchor] = target.split("#");
  if (!existsSync(join(ROOT, file))) return false;
  return anchor === undefined || anchorsOf(read(file)).includes(anchor);
}

/** The targets of a page's links and pictures within the repository, from its root. */
export function linksOf(page: string, markdown = read(page)): string[] {
  const links = parsePage(markdown).prose.matchAll(/(?:\]\(|(?:href|src)=")([^)"\s]+)/g);
  return [...links]
    .map(([, link = ""]) => link)
    .filter((link) => !/^\w+:/.test(link))
    .map((link) => (link.startsWith("#") ? page + link : join(dirname(page), link)));
}

const SOURCE_PATH =
  /(?<![\w./<>~-])(?:bin|cli|components|docs|examples|hosts|lab|payload|policy|test)\/[\w./-]*(?![\w./*<…{-])/g;

/** The repository's files and folders that a page names as code. Patterns and placeholders are left out. */
export function pathsOf(markdown: string): string[] {
  const code = markdown.match(/^ *```[\s\S]*?^ *```$|`[^`]+`/gm) ?? [];
  return code.flatMap((text) => text.match(SOURCE_PATH) ?? []);
}

/** The pages that a message or a comment names, with their anchors. Addresses of other sites are left out. */
export function pagesNamedIn(source: string): string[] {
  const text = source.replace(/https?:\/\/\S+/g, "");
  return text.match(/\bdocs\/[\w/-]+\.(?:md|png|svg)(?:#[\w-]+)?/g) ?? [];
}

const COMMENT = /\/\*\*[^]*?\*\/|"""[^]*?"""|(?:^|\s)(?:\/\/|#) .*/gm;
const TYPESCRIPT_FILE = /(?<![\w./<>*…${}-])\w[\w./-]*\.ts\b/g;

/**
 * Returns the files and folders that a source's comments name: paths from the repository's root, and names of TypeScript
 * files. Other short names may be those of files on a host, or of the team's programs.
 */
export function pathsInComments(source: string): string[] {
  const comments = (source.match(COMMENT) ?? []).join("\n").replace(/https?:\/\/\S+/g, "");
  const paths = [SOURCE_PATH, TYPESCRIPT_FILE].flatMap((pattern) => comments.match(pattern) ?? []);
  return [...new Set(paths.map((path) => path.replace(/\.$/, "")))];
}
