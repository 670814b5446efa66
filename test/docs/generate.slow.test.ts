/** The generated pages are up to date with the code. */

import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { CODES } from "../../hosts/codes";
import { FOREIGN_FLEET_KEYS, FOREIGN_HOST_KEYS, HOST_SCHEMA } from "../../hosts/schema";
import { INACTIVE_WORDS } from "../../hosts/status";

const ROOT = join(__dirname, "..", "..");
const page = (name: string): string => readFileSync(join(ROOT, "docs", name), "utf8");
const generate = (...options: string[]) => {
  const { status, stderr } = spawnSync("npm", ["run", "--silent", "docs", "--", ...options], {
    cwd: ROOT,
    encoding: "utf8",
  });
  return { status, stderr };
};

describe("docs", () => {
  it("are current", () => {
    expect(generate("--check")).toEqual({ status: 0, stderr: "" });
  });

  it("list no unknown option", () => {
    expect(generate("--chekc")).toEqual({
      status: 2,
      stderr: "usage: npm run docs [-- --check]\n",
    });
  });

  it("have a row for every key and every code", () => {
    const rows = (text: string): string[] =>
      [...text.matchAll(/^\| `([\w-]+)` /gm)].map((m) => m[1] ?? "");
    expect(rows(page("reference/findings.md")).sort()).toEqual(Object.keys(CODES).sort());
    expect(rows(page("reference/inventory.md"))).toEqual(
      expect.arrayContaining(Object.keys(HOST_SCHEMA)),
    );
  });

  it("name every key of other readers, and every status word", () => {
    const text = page("reference/inventory.md");
    const missing = [...FOREIGN_FLEET_KEYS, ...FOREIGN_HOST_KEYS, ...INACTIVE_WORDS].filter(
      (word) => !text.includes(`\`${word}\``),
    );
    expect(missing).toEqual([]);
  });

  it("have a JSON Schema that describes every key of a host, and rejects nothing", () => {
    type Schema = {
      properties?: Record<string, Schema>;
      additionalProperties?: Schema;
      items?: Schema;
    };
    const keywordsOf = ({
      properties = {},
      additionalProperties,
      items,
      ...rest
    }: Schema): string[] => [
      ...Object.keys(rest),
      ...[...Object.values(properties), additionalProperties ?? {}, items ?? {}]
        .filter((part) => Object.keys(part).length > 0)
        .flatMap(keywordsOf),
    ];
    const text = page("reference/inventory.schema.json");
    const schema = JSON.parse(text) as Schema;
    const host = schema.properties?.["hosts"]?.additionalProperties;
    expect(Object.keys(host?.properties ?? {})).toEqual(Object.keys(HOST_SCHEMA));
    expect(new Set(keywordsOf(schema))).toEqual(
      new Set(["$schema", "$comment", "title", "description", "examples"]),
    );
    expect(text).not.toMatch(/": false|\]\(|\*\*/);
  });

  it("print no default as an object", () => {
    expect(page("reference/settings.md")).not.toContain("[object Object]");
  });

  it("index every decision by its title", () => {
    const files = readdirSync(join(ROOT, "docs", "decisions")).filter((file) => /^\d/.test(file));
    const titles = files.map((file) => {
      const [, title = ""] = /^# (.*)$/m.exec(page(`decisions/${file}`)) ?? [];
      return `[${file.slice(0, 4)}](${file}) ${title}\n`;
    });
    const index = page("decisions/README.md");
    expect(titles.filter((title) => !index.includes(title))).toEqual([]);
  });
});
