/** The README's example works, its table lists every page, and links in the docs lead somewhere. */

import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fleet, root } from "../cli/run";

const read = (file: string) => readFileSync(join(root, file), "utf8");
const pagesIn = (folder: string) =>
  readdirSync(join(root, folder))
    .filter((name) => name.endsWith(".md"))
    .map((name) => `${folder}/${name}`);

describe("the README", () => {
  const readme = read("README.md");

  it("has an inventory of ten lines that passes fleet check", () => {
    const [, inventory = ""] = /^```yaml\n([\s\S]*?)^```$/m.exec(readme) ?? [];
    expect(inventory.trimEnd().split("\n")).toHaveLength(10);
    const folder = mkdtempSync(join(tmpdir(), "readme-"));
    try {
      writeFileSync(join(folder, "distributed_hosts.yaml"), inventory);
      expect(fleet(["check"], "", folder)).toMatchObject({ code: 0 });
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it("has a row for every page", () => {
    const listed = [...readme.matchAll(/^\| \[[^\]]+\]\((docs\/[^)]+)\)/gm)].map((row) => row[1]);
    expect(listed.sort()).toEqual([...pagesIn("docs"), "docs/decisions/README.md"].sort());
  });
});

describe("links in the docs", () => {
  const anchorsOf = (file: string) =>
    [...read(file).matchAll(/^#+ (.*)$/gm)].map(([, title = ""]) =>
      title
        .toLowerCase()
        .replace(/[^\w -]/g, "")
        .replaceAll(" ", "-"),
    );

  it("lead to existing files and headings", () => {
    const pages = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md"];
    const broken = [...pages, ...pagesIn("docs"), ...pagesIn("docs/decisions")].flatMap((page) =>
      [...read(page).matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)]+))?\)/g)]
        .filter(([, path, anchor]) => {
          const target = path ? join(dirname(page), path) : page;
          if (!existsSync(join(root, target))) return true;
          return anchor !== undefined && !anchorsOf(target).includes(anchor);
        })
        .map(([link]) => `${page}: ${link}`),
    );
    expect(broken).toEqual([]);
  });
});
