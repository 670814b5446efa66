import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fleetCommand } from "../cli/main";
import { importedNames } from "../components/host/packPython";
import { listPythonFiles, readSource } from "../components/host/sources";

const ROOT = join(__dirname, "..");
const SKIPPED = /^(\.|node_modules$|dist$|coverage$)/;

/** Paths of all TypeScript files in the project's folder. */
function sources(folder = ROOT): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return SKIPPED.test(entry.name) ? [] : sources(path);
    return /(?<!\.d)\.ts$/.test(entry.name) ? [relative(ROOT, path)] : [];
  });
}

/** Every import of another file, including type imports and `import()`. */
function importsOf(file: string, text: string, files: ReadonlySet<string>): string[] {
  const found = text.matchAll(/(?:\bfrom|\bimport)\s*\(?\s*"(\.{1,2}(?:\/[^"]*)?)"/g);
  return [...found].flatMap(([, name = ""]) => {
    const path = join(dirname(file), name);
    return [`${path}.ts`, join(path, "index.ts")].filter((one) => files.has(one));
  });
}

function projectImports(): Map<string, string[]> {
  const files = new Set(sources());
  return new Map(
    [...files].map((file) => [
      file,
      importsOf(file, readFileSync(join(ROOT, file), "utf8"), files),
    ]),
  );
}

/** The imports between folders. The pattern's first group is the folder of a file. */
function folderImports(pattern: RegExp): Map<string, string[]> {
  const folderOf = (file: string) => pattern.exec(file)?.slice(1) ?? [];
  const folders = new Map<string, string[]>();
  for (const [file, imported] of projectImports())
    for (const own of folderOf(file)) {
      const others = imported.flatMap(folderOf).filter((other) => other !== own);
      folders.set(own, [...new Set([...(folders.get(own) ?? []), ...others])]);
    }
  return folders;
}

/** A circular import, with its first file repeated at the end; undefined if there is none. */
function findCircle(imports: ReadonlyMap<string, readonly string[]>): string[] | undefined {
  const done = new Set<string>();
  const path: string[] = [];
  const visit = (file: string): string[] | undefined => {
    const start = path.indexOf(file);
    if (start >= 0) return [...path.slice(start), file];
    if (done.has(file)) return undefined;
    path.push(file);
    for (const next of imports.get(file) ?? []) {
      const circle = visit(next);
      if (circle) return circle;
    }
    path.pop();
    done.add(file);
    return undefined;
  };
  for (const file of imports.keys()) {
    const circle = visit(file);
    if (circle) return circle;
  }
  return undefined;
}

describe("imports", () => {
  it("detects cycles, also through types and import()", () => {
    const files = new Set(["a/b.ts", "a/c/index.ts", "d.ts"]);
    const texts = {
      "a/b.ts": 'import { type C } from "./c";',
      "a/c/index.ts": 'import {\n  d,\n} from "../../d";',
      "d.ts": 'const b = await import("./a/b");',
    };
    const imports = Object.entries(texts).map(
      ([file, text]) => [file, importsOf(file, text, files)] as const,
    );
    expect(findCircle(new Map(imports))).toEqual(["a/b.ts", "a/c/index.ts", "d.ts", "a/b.ts"]);
    expect(findCircle(new Map(imports.slice(0, 2)))).toBeUndefined();
  });

  it("has no cycle in the project", () => {
    const imports = projectImports();
    expect([...imports.values()].flat().length).toBeGreaterThan(imports.size);
    expect(findCircle(imports)).toBeUndefined();
  });

  it("has no cycle in payload/, also through types and imports inside functions", () => {
    const imports = new Map(
      listPythonFiles("payload").map((path) => [
        path.slice(0, -".py".length).replaceAll("/", "."),
        // A name is a module, or a member of one.
        importedNames(readSource(`payload/${path}`)).flatMap((name) => [
          name,
          name.replace(/\.\w+$/, ""),
        ]),
      ]),
    );
    expect(imports.get("forwarder.fleet")).toContain("forwarder.admin");
    expect(findCircle(imports)).toBeUndefined();
  });

  it("keeps the order of the agent's folders that its README lists, with at most 30 files in each", () => {
    const page = readFileSync(join(ROOT, "payload/agent/README.md"), "utf8");
    const folders = [...page.matchAll(/^\| `(\w+)\/`/gm)].map(([, folder = ""]) => folder);
    const fromTop = ["boot", "resident", "main", ...folders, "state", "journal", "paths"];
    const paths = listPythonFiles("payload/agent").filter((path) => path !== "__init__.py");
    const layerOf = (path: string) => path.replace(/[/.].*/, "");
    const layers = Map.groupBy(paths, layerOf);
    expect([...layers.keys()].sort()).toEqual(fromTop.toSorted());
    expect([...layers].filter(([, files]) => files.length > 30)).toEqual([]);

    const imports = paths.flatMap((path) =>
      importedNames(readSource(`payload/agent/${path}`))
        .filter((name) => name.startsWith("agent."))
        .map((name) => ({ path, layer: layerOf(name.slice("agent.".length)) })),
    );
    expect(imports).toContainEqual({ path: "switch/switching.py", layer: "canary" });
    const upward = imports.filter(
      ({ path, layer }) => fromTop.indexOf(layer) < fromTop.indexOf(layerOf(path)),
    );
    expect(upward).toEqual([]);
  });

  it("has none from lab/ to cli/, which imports the lab", () => {
    const ofLab = [...projectImports()].flatMap(([file, all]) =>
      file.startsWith("lab/") ? all : [],
    );
    expect(ofLab).toContain("components/shared/projectRoot.ts");
    expect(ofLab.filter((file) => file.startsWith("cli/"))).toEqual([]);
  });

  it("has no cycle between layers, or between features", () => {
    const folders = folderImports(/^components\/((?:features\/)?[^/]+)/);
    expect(folders.get("fleet")).toContain("host");
    expect(findCircle(folders)).toBeUndefined();
  });

  it("keeps the order of the core's folders that ARCHITECTURE.md lists", () => {
    const page = readFileSync(join(ROOT, "ARCHITECTURE.md"), "utf8");
    const [table = ""] = /^\| folder in `components\/fleet\/`.*?\n\n/ms.exec(page) ?? [];
    const fromTop = [...table.matchAll(/^\| `(\w+)\/`/gm)].map(([, folder]) => folder);
    const entries = readdirSync(join(ROOT, "components/fleet"));
    expect([...entries].sort()).toEqual(["README.md", ...fromTop].sort());
    expect(entries.length).toBeLessThanOrEqual(20);

    const folders = folderImports(/^components\/fleet\/([^/]+)/);
    expect(folders.get("converge")).toContain("rollout");
    const upward = [...folders].flatMap(([own, imported]) =>
      imported
        .filter((other) => fromTop.indexOf(other) < fromTop.indexOf(own))
        .map((other) => `${own} imports ${other}`),
    );
    expect(upward).toEqual([]);
  });

  it("gives each command one entry of cli/, which imports no other command", () => {
    // Shells call the hidden command `complete`, which belongs to `completion`.
    const commands = fleetCommand().commands.map((command) => command.name());
    const entries = readdirSync(join(ROOT, "cli")).map((name) => name.replace(/\.ts$/, ""));
    expect([...entries, "complete"].sort()).toEqual(
      [...commands, "README.md", "main", "shared"].sort(),
    );

    // Like main.ts, the tour is an entry point that runs commands.
    const folders = folderImports(/^cli\/(?!main\.ts|lab\/tour\/)([^/]+)/);
    expect(folders.get("deploy")).toEqual(["shared"]);
    const sideways = [...folders].flatMap(([own, imported]) =>
      imported.filter((other) => other !== "shared").map((other) => `${own} imports ${other}`),
    );
    expect(sideways).toEqual([]);
  });

  it("has no cycle between the folders that commands share, which cli/README.md lists", () => {
    const folders = folderImports(/^cli\/shared\/([^/]+)/);
    expect(folders.get("stack")).toContain("terminal");
    expect(findCircle(folders)).toBeUndefined();
    const page = readFileSync(join(ROOT, "cli/README.md"), "utf8");
    const listed = [...page.matchAll(/^\| `(\w+)\/`/gm)].map(([, folder]) => folder);
    expect(listed.sort()).toEqual(readdirSync(join(ROOT, "cli/shared")).sort());
  });
});

describe("folders", () => {
  it("of components/ are the layers, with at most 24 features", () => {
    const layers = ["features", "fleet", "host", "program", "ringrift", "shared", "ssh"];
    expect(readdirSync(join(ROOT, "components")).sort()).toEqual(["README.md", ...layers]);
    expect(readdirSync(join(ROOT, "components/features")).length).toBeLessThanOrEqual(24);
  });

  it("named resources or converge hold only what needs Pulumi, itself or through its imports", () => {
    const imports = projectImports();
    const usesSdk = (file: string) =>
      /(from|import\() ?"@pulumi\//.test(readFileSync(join(ROOT, file), "utf8"));
    const found = [...imports.keys()].filter((file) => !/pulumiTypes/.test(file) && usesSdk(file));
    const needing = new Set(found);
    for (const one of needing)
      for (const [file, imported] of imports) if (imported.includes(one)) needing.add(file);
    const inside = [...imports.keys()].filter((file) =>
      /^components.*\/(resources|converge)\b/.test(file),
    );
    expect(inside.length).toBeGreaterThan(50);
    expect(inside.filter((file) => !needing.has(file))).toEqual([]);
  });

  it.each(["components", "payload", "cli", "hosts"])("in %s/ have at most 40 files", (top) => {
    const crowded = (folder: string): string[] => {
      // Each version of Python that a test has used leaves its own compiled files.
      if (folder.endsWith("__pycache__")) return [];
      const entries = readdirSync(join(ROOT, folder), { withFileTypes: true });
      const below = entries.filter((entry) => entry.isDirectory());
      return [
        ...(entries.length - below.length > 40 ? [folder] : []),
        ...below.flatMap(({ name }) => crowded(join(folder, name))),
      ];
    };
    expect(crowded(top)).toEqual([]);
  });
});

describe("the linter", () => {
  /** @returns the lines on which the rule reports an import */
  function reportedLines(
    file: string,
    lines: readonly string[],
    rule = "fleet/no-lab-imports",
  ): number[] {
    const eslint = join(ROOT, "node_modules", ".bin", "eslint");
    const { stdout } = spawnSync(eslint, ["--format=json", "--stdin", "--stdin-filename", file], {
      cwd: ROOT,
      input: lines.join("\n"),
      encoding: "utf8",
    });
    const [{ messages }] = JSON.parse(stdout) as [{ messages: { ruleId: string; line: number }[] }];
    return messages.filter(({ ruleId }) => ruleId === rule).map(({ line }) => line);
  }

  it("refuses every kind of import of the lab or the engine outside cli/lab/", () => {
    const refused = [
      'import { a } from "../lab/a";',
      'export * from "../lab/engine/a";',
      'export { b } from "./lab/../../lab/a";',
      'await import("../lab/a");',
      "await import(`../lab/${a}`);",
      'require("../lab/a");',
      'require.resolve("../lab/a");',
      'import c = require("../lab/a");',
      'type D = import("../lab/a").D;',
    ];
    const allowed = ['import "./lab/up";', 'import "../labels";'];
    // .mts files are linted without type information, which takes long to load.
    expect(reportedLines("cli/a.mts", [...refused, ...allowed])).toEqual(
      refused.map((_, index) => index + 1),
    );
    expect(reportedLines("cli/lab/a.mts", ['import "../../lab/a";'])).toEqual([]);
  });

  it.each([
    ["ssh", 3],
    ["host", 4],
    ["fleet", 5],
    ["features", 7],
  ])("refuses imports of higher layers in components/%s/, also of types", (folder, first) => {
    const targets = [
      "shared/http",
      "ssh/a",
      "host/a",
      "fleet/leader/a",
      "features/tailnet/a",
      "features/relay/a",
      "program/a",
      "../cli/a",
    ];
    const lines = targets.map((target) => `import type {} from "../${target}";`);
    expect(reportedLines(`components/${folder}/b.mts`, lines, "fleet/layers")).toEqual(
      lines.map((_, index) => index + 1).slice(first - 1),
    );
  });
});

it("gives no two exported types one name", () => {
  const names = sources()
    .filter((file) => /^(components|cli|hosts|policy)\//.test(file))
    .flatMap((file) => [
      ...readFileSync(join(ROOT, file), "utf8").matchAll(
        /^export (?:interface|type|class) (\w+)/gm,
      ),
    ])
    .map(([, name]) => name);
  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
});
