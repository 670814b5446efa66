import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { programDigest } from "../../../../components/features/repair/programDigest";

const FILES = {
  "Pulumi.yaml": "name: p2p\nmain: infra\n",
  "package-lock.json": "{}",
  "infra/index.ts": 'import { a } from "./parts/a.js";\nawait import("../shared");\n',
  "infra/parts/a.ts": 'require("./sizes.json"); import "..";\n',
  "infra/parts/sizes.json": "{}",
  "shared/index.mjs": "",
  "README.md": "",
  "app/unrelated.js": "",
};

const folder = mkdtempSync(join(tmpdir(), "program-"));
afterAll(() => rmSync(folder, { recursive: true }));

function project(name: string, lineEnd = "\n"): string {
  for (const [path, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(folder, name, path)), { recursive: true });
    writeFileSync(join(folder, name, path), text.replaceAll("\n", lineEnd));
  }
  return join(folder, name);
}

it("changes with the files of the program, and no others", () => {
  const root = project("edited");
  const counted = Object.keys(FILES).filter((path) => {
    const before = programDigest(root);
    appendFileSync(join(root, path), "\n");
    return programDigest(root) !== before;
  });
  expect(counted).toEqual(Object.keys(FILES).slice(0, -2));
});

it("is the same in another checkout", () => {
  expect(programDigest(project("one"))).toBe(programDigest(project("other", "\r\n")));
});
