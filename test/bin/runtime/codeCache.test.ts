import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../../../lab/fleet/run";

it("reads a bundle's letters outside ASCII, which esbuild leaves in regular expressions", async () => {
  const folder = mkdtempSync(join(tmpdir(), "code-cache-"));
  const file = join(folder, "letters.js");
  writeFileSync(file, 'exports.parts = "present \\u2192 absent".split(/ → /);\n');
  const loader = join(__dirname, "..", "..", "..", "bin", "runtime", "codeCache.js");
  const print = `console.log(require(${JSON.stringify(loader)}).loadBundle(${JSON.stringify(file)}).parts.join())`;
  const { stdout } = await run([process.execPath, "-e", print], { env: process.env });
  rmSync(folder, { recursive: true });
  expect(stdout).toBe("present,absent\n");
});
