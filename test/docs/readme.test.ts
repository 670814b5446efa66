/** The README's example works, and its figures and links agree with the manual. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fleet } from "../cli/run";
import { PARTS, read } from "./pages";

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

  it("links to each part of the manual", () => {
    const parts = [...readme.matchAll(/^- \[\w+\]\(docs\/README\.md#(\w+)\)/gm)];
    expect(parts.map(([, name]) => name)).toEqual(PARTS);
  });

  it("has the figures of the benchmark", () => {
    const speed = readme.split("\n## Speed\n")[1]?.split("\n## ")[0] ?? "";
    const figures = speed.match(/\d+\.\d s/g) ?? [];
    const measured = read("docs/internals/performance.md");
    expect(figures.length).toBeGreaterThan(10);
    expect(figures.filter((figure) => !measured.includes(` ${figure} |`))).toEqual([]);
  });
});
