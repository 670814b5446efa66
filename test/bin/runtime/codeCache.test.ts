import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../../../lab/fleet/run";

const root = join(__dirname, "..", "..", "..");
const loader = join(root, "bin", "runtime", "codeCache.js");

it("keeps a bundle's code for each set of V8's flags, until the bundle changes", async () => {
  const folder = mkdtempSync(join(tmpdir(), "code-cache-"));
  const file = join(folder, "flags.js");
  const filesAfterStart = async (...options: string[]): Promise<number> => {
    const load = `require(${JSON.stringify(loader)}).loadBundle(${JSON.stringify(file)});
      console.log(require(${JSON.stringify(join(loader, "../cacheFolder.js"))}).cacheFolder("code"))`;
    const { stdout } = await run([process.execPath, ...options, "-e", load], { env: process.env });
    return readdirSync(stdout.trim()).filter((name) => name.startsWith("flags.js.")).length;
  };
  writeFileSync(file, "exports.version = 1;");
  expect(await filesAfterStart()).toBe(1);
  expect(await filesAfterStart("--no-opt")).toBe(2);
  writeFileSync(file, "exports.version = 2;");
  expect(await filesAfterStart()).toBe(1);
  rmSync(folder, { recursive: true });
});

it("reads a bundle's letters outside ASCII, which esbuild leaves in regular expressions", async () => {
  const folder = mkdtempSync(join(tmpdir(), "code-cache-"));
  const file = join(folder, "letters.js");
  writeFileSync(file, 'exports.parts = "present \\u2192 absent".split(/ → /);\n');
  const print = `console.log(require(${JSON.stringify(loader)}).loadBundle(${JSON.stringify(file)}).parts.join())`;
  const { stdout } = await run([process.execPath, "-e", print], { env: process.env });
  rmSync(folder, { recursive: true });
  expect(stdout).toBe("present,absent\n");
});
