/** Whatever points into the manual or out of it leads somewhere, and the manual keeps its shape. */

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { exemptFiles } from "../lint/files";
import { itUnless } from "../skip";
import {
  filesIn,
  leadsSomewhere,
  linksOf,
  pagesNamedIn,
  parsePage,
  PARTS,
  pathsInComments,
  pathsOf,
  read,
  ROOT,
} from "./pages";

const manual = filesIn("docs", ".md").filter((page) => !page.startsWith("docs/decisions/"));
const pages = [
  "README.md",
  "ARCHITECTURE.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "lab/README.md",
  "lab/daemon/README.md",
  "test/compat/README.md",
  ...["cli", "components", "docs", "hosts", "lab/engine", "payload", "test/bench"].flatMap(
    (folder) => filesIn(folder, ".md"),
  ),
];

/** Comments name these files of Pulumi's repository, and this placeholder. */
const NOT_OURS = ["pulumi/resource.ts", "sdk/nodejs/runtime/rpc.ts", "NAME.soak.test.ts"];

/** @returns `file: mistake` for each */
const mistakesIn = (files: readonly string[], find: (file: string) => readonly string[]) =>
  files.flatMap((file) => find(file).map((mistake) => `${file}: ${mistake}`));
const broken = (targets: readonly string[]) => targets.filter((one) => !leadsSomewhere(one));

describe("the checks", () => {
  it("find a fence that is too long, or not closed", () => {
    const mistakes = (...lines: string[]) => parsePage(lines.join("\n")).fenceMistakes;
    expect(mistakes("```sh", "a", "```")).toEqual([]);
    expect(mistakes("````text", "```")).toEqual(["line 1: the fence is ````"]);
    expect(mistakes("```sh", "```sh", "```")).toEqual([
      "line 2: the block of line 1 is still open",
    ]);
    expect(mistakes("a", "```")).toEqual(["line 2: the block is never closed"]);
  });

  it("find links to missing files and headings", () => {
    const text = '[a](#start) [b](#end) [c](gone.md) [d](https://example.com) <img src="x.png">';
    expect(broken(linksOf("docs/README.md", text))).toEqual([
      "docs/README.md#end",
      "docs/gone.md",
      "docs/x.png",
    ]);
  });

  it("find paths in code, but no patterns and no paths on hosts", () => {
    const text = "`cli/a.ts`, `node test/b.js 5`, `cli/*.ts`, `/opt/x/bin/ssh`, cli/prose";
    expect(pathsOf(text)).toEqual(["cli/a.ts", "test/b.js"]);
  });
});

describe("a comment", () => {
  it("names paths and TypeScript files, which code, patterns and addresses do not", () => {
    const text = `/** See cli/a.ts. */ read("cli/code.ts"); // b.test.ts, cli/*.ts, https://example.com/c.ts
      """As in payload/d.py, and /opt/bin/e.""" # lab/f/`;
    expect(pathsInComments(text).sort()).toEqual([
      "b.test.ts",
      "cli/a.ts",
      "lab/f/",
      "payload/d.py",
    ]);
  });
});

describe("the pages", () => {
  it("close their code fences", () => {
    expect(mistakesIn(pages, (page) => parsePage(read(page)).fenceMistakes)).toEqual([]);
  });

  it("link to existing files and headings", () => {
    expect(mistakesIn(pages, (page) => broken(linksOf(page)))).toEqual([]);
  });

  it("name existing files and folders of the repository", () => {
    // The changelog names the files of earlier versions.
    const current = pages.filter((page) => page !== "CHANGELOG.md");
    expect(mistakesIn(current, (page) => broken(pathsOf(read(page))))).toEqual([]);
  });
});

describe("messages, comments and templates", () => {
  const git = (...args: string[]) => execFileSync("git", args, { cwd: ROOT, encoding: "utf8" });
  // An unpacked archive has no list of its files.
  const inCheckout = itUnless(!existsSync(join(ROOT, ".git")) && "needs a clone");

  inCheckout("name existing pages and headings", () => {
    // Fixtures are as earlier versions wrote them, and this file has broken examples.
    const except = [":!test/compat/fixtures", ":!test/docs/links.test.ts", ":!*.md"];
    const files = git("grep", "-lI", "docs/", "--", ".", ...except)
      .trimEnd()
      .split("\n");
    expect(files.length).toBeGreaterThan(50);
    expect(mistakesIn(files, (file) => broken(pagesNamedIn(read(file))))).toEqual([]);
  });

  inCheckout("name existing files and folders", () => {
    const tracked = git("ls-files", "--", ".", ":!test/compat/fixtures").trimEnd().split("\n");
    // A released join client never changes, because start scripts pin its digest.
    const isFrozen = (file: string) => /^payload\/start\/join_client_\d+\.py$/.test(file);
    // The comments of `payload/` lead to the other side of a shared value, so they are checked in all files.
    const exempt = [...exemptFiles()].filter((file) => !file.startsWith("payload/"));
    const except = new Set([...exempt, "test/docs/links.test.ts"]);
    const sources = tracked.filter(
      (file) =>
        /\.(ts|m?js|py|sh|ya?ml|go)$/.test(file) &&
        !except.has(file) &&
        !isFrozen(file) &&
        leadsSomewhere(file),
    );
    // A comment may leave out the first folders of a TypeScript file, unless the rest looks like a path from the root.
    const isShortened = (path: string) =>
      path.endsWith(".ts") &&
      pathsOf(`\`${path}\``).length === 0 &&
      tracked.some((one) => one.endsWith(`/${path}`));
    const missing = (file: string) =>
      broken(pathsInComments(read(file))).filter(
        (path) => !isShortened(path) && !NOT_OURS.includes(path),
      );
    expect(sources.length).toBeGreaterThan(1000);
    expect(mistakesIn(sources, missing)).toEqual([]);
  });
});

describe("the manual", () => {
  it("has every page in its index", () => {
    const listed = linksOf("docs/README.md");
    const unlisted = manual.filter((page) => !listed.includes(page) && page !== "docs/README.md");
    expect(unlisted).toEqual([]);
  });

  it("has every page in one of its parts, except the runbook, which alerts link to", () => {
    const outside = manual.filter((page) => !PARTS.includes(page.split("/")[1] ?? ""));
    expect(outside).toEqual(["docs/README.md", "docs/runbook.md"]);
  });
});
