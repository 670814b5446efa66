import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const { filesOf } = jest.requireActual<{ filesOf(group: string, folder: string): string[] }>(
  "./groups",
);

const folder = mkdtempSync(join(tmpdir(), "groups-"));
const IMPORTS = {
  "pure.test.ts": "node:path",
  "command.test.ts": "node:child_process",
  "server.test.ts": "./helper",
  "helper.ts": "ssh2",
};

beforeAll(() => {
  for (const [file, name] of Object.entries(IMPORTS))
    writeFileSync(join(folder, file), `import * as used from "${name}";\n`);
});
afterAll(() => rmSync(folder, { recursive: true }));

describe("groups of test files", () => {
  it("count a test as quick unless it or a helper starts programs", () => {
    expect(filesOf("quick", folder)).toEqual(["pure.test.ts"]);
  });

  it("put each file into exactly one phase of a full run", () => {
    expect(filesOf("servers", folder)).toEqual(["server.test.ts"]);
    expect(filesOf("compute", folder).sort()).toEqual(["command.test.ts", "pure.test.ts"]);
  });

  it("reject an unknown name", () => {
    expect(() => filesOf("fast", folder)).toThrow("use quick, servers, soak, compute");
  });
});
